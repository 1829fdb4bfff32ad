package io.conclave.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.backup.Backup;
import io.conclave.raft.core.Membership;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EtcdShutdownCheckTest {
  private static final long JUMP = Jump.FIXED_DISTANCE;

  @TempDir Path scratch;
  private EtcdData data;

  @BeforeEach
  void read() throws Exception {
    Samples.unpack("v2.3-log", scratch);
    data =
        EtcdDirectory.at(scratch.resolve("m1"), Optional.empty())
            .orElseThrow()
            .read(Samples.options(scratch));
  }

  @Test
  void aFileRemembersThatItIsTheEndOfACluster() throws Exception {
    Path file = scratch.resolve("end");
    EtcdShutdownCheck.backup(data, true).write(file, _ -> {});
    Backup end = Backup.read(file);
    assertEquals(Optional.of(data.clusterId()), end.endedCluster());
    assertEquals(data.tree(), end.tree());
    assertFalse(EtcdShutdownCheck.continues(end), "the sample is old");
    end.asCopy().write(file, _ -> {});
    assertEquals(Optional.empty(), Backup.read(file).endedCluster());
  }

  @Test
  void aContinuedTreeKeepsItsIndexAndEventsAndARestoredOneJumps() {
    KeySpace continued = data.tree().restoredFor(Membership.EMPTY, Jump.NONE);
    assertEquals(data.tree().index(), continued.index());
    assertEquals(data.tree().history(), continued.history());
    KeySpace restored = data.tree().restoredFor(Membership.EMPTY, new Jump.By(JUMP));
    assertEquals(data.tree().index() + JUMP, restored.index());
    assertEquals(0, restored.history().size());
  }

  @Test
  void aMemberThatStillListensIsFound() throws Exception {
    try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String url = "http://127.0.0.1:" + socket.getLocalPort();
      var living = List.of(new EtcdData.Member(2, "m2", List.of(url), false));
      assertEquals(
          Optional.of("m2 at " + url), EtcdShutdownCheck.findRunningMember(living, found -> true));
      assertTrue(EtcdShutdownCheck.findRunningMember(living, found -> false).isEmpty());
    }
  }
}
