package io.conclave.member.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.recovery.Holdings.LastChange;
import io.conclave.raft.core.BootstrapEntry;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

  /** {@link MemberLog} defines the words. The star marks the entry that counts as newest write. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # history                                                    | last change  | since the start
          elect renew compact add apply                                | WRITE        | nothing
          elect put*                                                   | WRITE        | wrote
          elect put put* renew compact add elect apply                 | WRITE        | wrote
          elect grant* apply                                           | WRITE        | wrote
          # A write that leaves no trace leaves the store empty.
          elect revoke apply                                           | WRITE        | nothing
          # Only the entries of a running leader show that the member's side serves.
          elect put* apply restart                                     | WRITE        | nothing
          elect put* apply restart elect renew                         | WRITE        | served
          elect put apply restart late-put*                            | WRITE        | nothing
          # A snapshot is no write, unless the member cannot know what it covers.
          elect put* renew snapshot trim restart                       | WRITE        | nothing
          elect put renew snapshot trim put* restart                   | WRITE        | nothing
          elect put* renew snapshot forget restart                     | WRITE        | nothing
          elect put renew snapshot* trim forget renew restart          | WRITE        | nothing
          elect put snapshot trim renew* renew snapshot forget restart | WRITE        | nothing
          elect put snapshot restart install*                          | WRITE        | nothing
          elect put snapshot install* restart                          | WRITE        | nothing
          # A forced start is no write, and can be revoked until a client's write is committed.
          elect put* apply force elect add apply                       | FORCED_START | served
          elect put snapshot* trim forget force elect apply            | FORCED_START | served
          elect put* apply force elect snapshot trim forget restart    | FORCED_START | nothing
          elect put apply force elect put*                             | FORCED_START | wrote
          elect put apply force elect put* apply                       | WRITE        | wrote
          """)
  void onlyTheWritesOfClientsCount(String history, LastChange lastChange, String sinceStart) {
    var log = new MemberLog(1, history);
    DirectoryRules.Evidence evidence = log.evidence();
    assertEquals(new Holdings(log.marked(), lastChange, 0), evidence.data());
    assertEquals(sinceStart.equals("wrote"), evidence.wroteSinceStart());
    assertEquals(!sinceStart.equals("nothing"), evidence.servedSinceStart());
  }

  @Test
  void nothingIsRecordedForASnapshotThatPrecedesTheNewestWrite() {
    var log = new MemberLog(1, "elect put*");
    long index = log.marked().index();
    assertEquals(Optional.empty(), log.writes().coveredUpTo(index - 1));
    assertEquals(
        Optional.of(new ClientWrites.Covered(index, log.marked(), false)),
        log.writes().coveredUpTo(index));
  }

  @Test
  void aRestoredDirectoryStaysOneAfterItsMembersHaveStartedAndTakenASnapshot() {
    var founded = new AppliedTree(KeySpace.initial(10), LogPosition.ORIGIN);
    founded.apply(BootstrapEntry.event(MemberLog.founders(3).members().values()).entries());
    ClientWrites restored = startOnSnapshot(founded.tree(), 5, Optional.empty());
    assertEquals(Directory.RESTORED.holdings(), restored.get().data());

    KeySpace started = new MemberLog(1, "put apply").tree();
    assertEquals(
        Directory.RESTORED.holdings(),
        startOnSnapshot(started, 9, restored.coveredUpTo(9)).get().data());
    assertEquals(
        LastChange.WRITE, startOnSnapshot(started, 9, Optional.empty()).get().data().lastChange());
  }

  private static ClientWrites startOnSnapshot(
      KeySpace tree, long index, Optional<ClientWrites.Covered> recorded) {
    var position = new LogPosition(2, index);
    var log =
        new RecoveredState(
            new HardState(2, MemberId.NONE, index),
            Optional.of(new SnapshotMeta(position, tree.membership(), 1, new Stamp(index, 5))),
            position,
            List.of());
    var takeovers = new TakeoverTracker(Optional.empty(), new Ancestry(List.of(), log));
    return new ClientWrites(
        log, tree, Directory.RESTORED.holdings().restoreFlags(), recorded, takeovers);
  }
}
