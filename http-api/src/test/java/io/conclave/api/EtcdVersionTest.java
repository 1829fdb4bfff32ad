package io.conclave.api;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.Stamp;
import org.junit.jupiter.api.Test;

final class EtcdVersionTest {
  @Test
  void theClusterVersionFollowsTheServerVersionOnceItIsDecided() {
    KeySpace undecided = KeySpace.initial(10);
    assertEquals("", EtcdVersion.V3.cluster(undecided));
    KeySpace tree = undecided.apply(new Command.SetClusterVersion("2.3.0"), Stamp.ZERO).after();
    assertEquals("2.3.0", EtcdVersion.V2.cluster(tree));
    assertEquals("3.5.0", EtcdVersion.V3.cluster(tree));
    assertEquals("3.7.0", EtcdVersion.V3_ONLY.cluster(tree));
  }
}
