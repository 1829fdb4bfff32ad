package io.conclave.node.directory;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.etcd.EtcdData;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class NestedLayoutTest {
  private static final LogPosition END = new LogPosition(1, 1);
  private static final String URL = "http://a:2380";
  private static final MoveNote NOTE =
      new MoveNote("", MoveNote.tokenOf("newer", URL, ""), END, "", List.of());

  @Test
  void aRestoreOfAnotherSnapshotIsNotTheSourceOfTheTakeover() {
    assertTrue(NestedLayout.isSourceOf(NOTE, restore("newer", URL), PeerUrls.NONE));
    assertFalse(NestedLayout.isSourceOf(NOTE, restore("older", URL), PeerUrls.NONE));
  }

  @Test
  void theFoundersMayHaveComeFromTheFlags() {
    var current = new PeerUrls(new TreeMap<>(Map.of(new MemberId(1), List.of(URL))));
    assertTrue(NestedLayout.isSourceOf(NOTE, restore("newer", "http://localhost:2380"), current));
  }

  private static EtcdData restore(String fingerprint, String peerUrl) {
    return new EtcdData(
        KeySpace.initial(10),
        END,
        END.term(),
        "3",
        1,
        1,
        List.of(new EtcdData.Member(1, "a", List.of(peerUrl), false)),
        new EtcdData.Counts(0, 0, 0, 0),
        true,
        false,
        fingerprint,
        List.of(),
        Optional.empty());
  }
}
