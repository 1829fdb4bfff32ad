package io.conclave.api;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EtcdVersionTest {
  private static final MemberId ONE = new MemberId(1);
  private static final MemberId TWO = new MemberId(2);

  private KeySpace tree = KeySpace.initial(KeySpace.HISTORY_MAX_DEFAULT);

  private static Membership.Member voter(MemberId id) {
    return new Membership.Member(id, "m" + id, List.of("http://m" + id + ":2380"), false);
  }

  private void publish(MemberId id, int commandVersion) {
    var publish = new Command.Publish(id, "m" + id, List.of(), commandVersion);
    tree = tree.apply(publish, Stamp.ZERO).after();
  }

  @Test
  void theClusterVersionRisesWhenAllMembersAreUpgraded() {
    assertEquals("", EtcdVersion.V3.cluster(tree));
    KeySpaceBatch batch = tree.batch();
    batch.applyBootstrap(Membership.of(List.of(voter(ONE), voter(TWO))), Stamp.ZERO);
    batch.apply(new Command.SetClusterVersion("2.3.0"), Stamp.ZERO);
    tree = batch.seal();
    publish(ONE, 5);
    publish(TWO, 5);
    publish(ONE, 6);
    assertEquals("3.4.0", EtcdVersion.V3.cluster(tree));
    publish(TWO, 6);
    assertEquals("3.5.0", EtcdVersion.V3.cluster(tree));
    assertEquals("2.3.0", EtcdVersion.V2.cluster(tree));
    publish(ONE, 10);
    publish(TWO, 9);
    assertEquals("3.5.0", EtcdVersion.V3_ONLY.cluster(tree));
    publish(TWO, 10);
    assertEquals("3.7.0", EtcdVersion.V3_ONLY.cluster(tree));
    assertEquals("3.5.0", EtcdVersion.V3.cluster(tree));
  }
}
