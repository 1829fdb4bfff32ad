package io.conclave.member.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.Stamp;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ClientWritesTest {
  @Test
  void aQuotaIsDataEvenWithoutKeys() {
    KeySpace empty =
        KeySpace.initial(KeySpace.HISTORY_MAX_DEFAULT)
            .apply(new Command.RaiseVersion(CommandVersion.PREFIX_QUOTA.number), Stamp.ZERO)
            .after();
    var recorded = new NewestWrite(5, 6);
    var writes =
        new ClientWrites(
            RecoveredState.NOTHING,
            empty,
            0,
            Optional.of(new ClientWrites.Covered(0, recorded, false)),
            new TakeoverTracker(Optional.empty(), new Ancestry(List.of(), RecoveredState.NOTHING)));

    writes.applied(empty, recorded.index());
    assertEquals(NewestWrite.NONE, writes.get().newest());

    writes.applied(
        empty.apply(new Command.SetQuota(Bytes.utf8("/app/"), 1000), Stamp.ZERO).after(),
        recorded.index());
    assertEquals(recorded, writes.get().newest());
  }
}
