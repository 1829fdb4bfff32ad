package io.conclave.member;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.metrics.Metrics;
import io.conclave.metrics.V3Metrics;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Role;
import io.conclave.raft.core.Stamp;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ApplyMetricsTest {
  private static final MemberId SELF = new MemberId(1);
  private static final KeyOperation PUT =
      new KeyOperation.Put(Bytes.utf8("/a"), Bytes.utf8("1"), false, false, false);
  private static final KeyOperation DELETE =
      new KeyOperation.DeleteRange(new KeyRange(Bytes.utf8("/b"), Bytes.EMPTY), false);

  private final ActorTestKit kit = ActorTestKit.create();
  private final V3Metrics v3 = Metrics.of(kit.system()).v3;
  private KeySpace tree = KeySpace.initial(10);
  private final Publications published = Publications.ofStarting(SELF, 7, tree);
  private final ApplyMetrics observer = new ApplyMetrics(Metrics.of(kit.system()), published);

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private void applyBatch(Command... commands) {
    observer.batchBegins(tree);
    for (Command command : commands) {
      KeySpace.Result result = tree.apply(command, Stamp.ZERO);
      tree = result.after();
      observer.commandApplied(command, result.outcome());
    }
    observer.batchEnds(tree);
  }

  private static Command txn(KeyOperation... operations) {
    return new Command.Operate(new KeyOperation.Txn(List.of(), List.of(operations), List.of()));
  }

  @Test
  void replayedEntriesAreNotCounted() {
    applyBatch(new Command.Operate(PUT), new Command.Grant(1, 5));
    assertEquals(0, v3.puts.sum() + v3.leasesGranted.sum() + v3.leasesRevoked.sum());
  }

  @Test
  void onlyATransactionOfSeveralOperationsCountsAsOne() {
    published.caughtUp().complete(null);
    applyBatch(new Command.Operate(PUT), txn(PUT), txn(PUT, DELETE));
    assertEquals(3, v3.puts.sum());
    assertEquals(1, v3.deletes.sum());
    assertEquals(1, v3.transactions.sum());
  }

  @Test
  void everyMemberCountsTheEndOfALeaseButOnlyTheLeaderItsRenewalsAndExpiry() {
    published.caughtUp().complete(null);
    endThreeLeases();
    assertEquals(List.of(3L, 3L, 0L, 0L), leaseCounts());

    published.view().set(new MemberView(SELF, 7, Role.LEADER, 1, SELF, 0, 0, 0, true));
    endThreeLeases();
    assertEquals(List.of(6L, 6L, 1L, 2L), leaseCounts());
  }

  /** Revokes one lease and lets two expire. A grant, a renewal and a revocation are refused. */
  private void endThreeLeases() {
    applyBatch(new Command.Grant(1, 5), new Command.Grant(1, 5), new Command.Grant(2, 5));
    applyBatch(
        new Command.Grant(3, 5),
        new Command.KeepAlive(List.of(1L, 9L)),
        new Command.Revoke(2),
        new Command.Revoke(2),
        new Command.ExpireLeases(LeaseClock.ZERO.runningUntil(60_000)));
  }

  private List<Long> leaseCounts() {
    return List.of(
        v3.leasesGranted.sum(),
        v3.leasesRevoked.sum(),
        v3.leasesRenewed.sum(),
        v3.leasesExpired.sum());
  }
}
