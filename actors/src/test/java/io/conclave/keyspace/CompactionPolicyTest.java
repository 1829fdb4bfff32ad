package io.conclave.keyspace;

import static io.conclave.keyspace.StoreRig.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CompactionPolicy.Due;
import io.conclave.keyspace.CompactionPolicy.Reason;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.PagedHistory;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class CompactionPolicyTest {
  private static final long AMPLE = 1L << 40;
  private static final long MINUTE = 60_000;

  private StoreRig store = new StoreRig();
  private final List<Due> proposed = new ArrayList<>();

  private static CompactionPolicy forSpace(long quota, long heap, long guaranteed) {
    return new CompactionPolicy(Retention.UNLIMITED, new TreeLimit(quota, AMPLE), heap, guaranteed);
  }

  private static CompactionPolicy keeping(Retention retention) {
    return new CompactionPolicy(retention, new TreeLimit(-1, AMPLE), AMPLE, AMPLE);
  }

  private void follow(CompactionPolicy policy, long diskSpare) {
    Optional<Due> due = policy.due(store.tree, true, store.clusterTime, diskSpare);
    due.ifPresent(proposed::add);
    due.ifPresent(each -> store.apply(new Command.AutoCompact(each.revision())));
  }

  private void overwrite(int times, int length, CompactionPolicy policy, long millisEach) {
    for (int i = 0; i < times; i++) {
      store.clusterTime += millisEach;
      store.apply(put("/key", length));
      follow(policy, AMPLE);
    }
  }

  private List<Reason> reasons() {
    return proposed.stream().map(Due::reason).distinct().toList();
  }

  @Test
  void theHistoryGetsWhatTheLiveDataLeavesOfTheQuotaAndIsCutInSteps() {
    store.fill(100, 20_000);
    overwrite(1000, 10_000, forSpace(8_000_000, AMPLE, 0), 0);
    long total = store.tree.treeBytes() + store.tree.changes().bytes();
    assertTrue(total > 6_000_000 && total <= 8_000_000, "" + total);
    assertEquals(List.of(Reason.QUOTA), reasons());
    assertTrue(proposed.size() < 40, proposed::toString);
  }

  @Test
  void aFullStoreKeepsTheGuaranteedHistory() {
    overwrite(1000, 10_000, forSpace(1, 0, 4_000_000), 0);
    long bytes = store.tree.changes().bytes();
    assertTrue(bytes > 3_000_000 && bytes <= 4_400_000, "" + bytes);
  }

  @Test
  void theHistoryStaysWithinItsShareOfTheHeap() {
    overwrite(1000, 100, forSpace(-1, 50_000, 0), 0);
    assertTrue(store.tree.changes().heapBytes() <= 50_000);
    assertEquals(List.of(Reason.HEAP), reasons());
  }

  @Test
  void onlyAHistoryFarBeyondItsShareEndangersTheHeap() {
    overwrite(
        1000,
        100,
        new CompactionPolicy(Retention.UNLIMITED, new TreeLimit(-1, 1L << 40), 1L << 60, 1L << 60),
        0);
    long bytes = store.tree.changes().heapBytes();
    var limit = new TreeLimit(-1, bytes);
    assertFalse(
        new CompactionPolicy(Retention.UNLIMITED, limit, bytes - 1, 0).endangersHeap(store.tree));
    assertTrue(
        new CompactionPolicy(Retention.UNLIMITED, limit, bytes / 2, 0).endangersHeap(store.tree));
  }

  @Test
  void aDiskWhoseSpaceHasNotReturnedYetCausesOneCompaction() {
    CompactionPolicy policy = forSpace(-1, AMPLE, 0);
    overwrite(1000, 10_000, policy, 0);
    for (int i = 0; i < 10; i++) {
      follow(policy, 5_000_000);
    }
    assertEquals(List.of(Reason.DISK), proposed.stream().map(Due::reason).toList());
    assertTrue(store.tree.changes().bytes() > 3_000_000);
  }

  @Test
  void nothingIsProposedBeforeAllMembersKnowTheCommand() {
    store = new StoreRig(CommandVersion.VALUE_FILES.number - 1);
    overwrite(100, 10_000, forSpace(1, 0, 0), 0);
    assertEquals(List.of(), proposed);
  }

  @Test
  void aShortPeriodIsCompactedOncePerPeriodAndOnlyByTheLeader() {
    CompactionPolicy policy = keeping(new Retention.Periodic(30 * MINUTE));
    overwrite(59, 1, policy, MINUTE);
    assertEquals(List.of(), proposed);
    assertEquals(Optional.empty(), policy.due(store.tree, false, 60 * MINUTE, AMPLE));
    overwrite(61, 1, policy, MINUTE);
    assertEquals(3, proposed.size());
    assertEquals(89.5, store.tree.changes().compacted(), 0.5);
  }

  @Test
  void aLongPeriodIsCompactedHourlyAcrossRestarts() {
    CompactionPolicy policy = keeping(new Retention.Periodic(600 * MINUTE));
    for (int hour = 0; hour < 20; hour++) {
      overwrite(60, 1, policy, MINUTE);
      KeySpace before = store.tree;
      store.restart();
      assertEquals(before, store.tree);
    }
    assertEquals(10, proposed.size());
    long keptMinutes = store.tree.revision() - store.tree.changes().compacted();
    assertTrue(keptMinutes >= 600 && keptMinutes <= 630, "" + keptMinutes);
    assertTrue(store.tree.storage().times().samples().size() < 250);
  }

  @Test
  void anIdleStoreIsCompactedOnceWhenItsLastWriteIsOld() {
    CompactionPolicy policy = keeping(new Retention.Periodic(MINUTE));
    overwrite(5, 1, policy, 1);
    for (int i = 0; i < 10; i++) {
      store.clusterTime += MINUTE;
      follow(policy, AMPLE);
    }
    assertEquals(List.of(new Due(5, Reason.RETENTION)), proposed);
  }

  @Test
  void revisionsAreCompactedEveryFiveMinutes() {
    overwrite(700, 1, keeping(new Retention.Revisions(100)), 1000);
    assertEquals(List.of(200L, 500L), proposed.stream().map(Due::revision).toList());
  }

  /** Makes one write, which changes {@code count} keys, and returns its revision. */
  private long writeKeys(int count) {
    List<KeyOperation> puts = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      puts.add(
          new KeyOperation.Put(
              Bytes.utf8("/" + i), Bytes.adopt(new byte[100]), false, false, false));
    }
    store.apply(new Command.Operate(new KeyOperation.Txn(List.of(), puts, List.of())));
    return store.tree.revision();
  }

  @Test
  void aLargeDeleteCountsAsOneWrite() {
    store = new StoreRig(CommandCodec.VERSION);
    long full = writeKeys(1200);
    store.apply(new Command.Operate(new KeyOperation.DeleteRange(KeyRange.ALL, false)));
    writeKeys(1);
    store.clusterTime = 5 * MINUTE;
    follow(keeping(new Retention.Revisions(3)), AMPLE);
    assertEquals(List.of(), proposed);
    follow(keeping(new Retention.Revisions(2)), AMPLE);
    follow(keeping(new Retention.Revisions(2)), AMPLE);
    assertEquals(List.of(new Due(full, Reason.RETENTION)), proposed);
    assertTrue(store.tree.canReadAt(full));
  }

  @Test
  void writesAreCountedAcrossGapsPagesACompactionAndARestart() {
    List<Long> writes = IntStream.range(0, 150).mapToObj(i -> writeKeys(1 + i * 7 % 40)).toList();
    store.apply(new Command.Compact(writes.get(30)));
    store.restart();
    var history = (PagedHistory) store.tree.changes();
    for (int last = 0; last + 1 < writes.size(); last++) {
      for (int count = 1; count < writes.size(); count++) {
        long expected = last - count < 30 ? 0 : writes.get(last - count);
        assertEquals(expected, history.revisionBeforeWrites(count, writes.get(last)));
        assertEquals(expected, history.revisionBeforeWrites(count, writes.get(last + 1) - 1));
      }
    }
  }

  @Test
  void aClientCanCompactOnceToARevisionThatWasDroppedAutomatically() {
    store.fill(10, 1);
    store.apply(new Command.Compact(2));
    store.apply(CommandCodec.decode(CommandCodec.encode(new Command.AutoCompact(8))));
    store.restart();
    assertEquals(Outcome.Rejected.COMPACTED, store.apply(new Command.Compact(2)));
    assertInstanceOf(Outcome.Done.class, store.apply(new Command.Compact(5)));
    assertEquals(Outcome.Rejected.COMPACTED, store.apply(new Command.Compact(5)));
    assertEquals(8, store.tree.changes().compacted());
    assertInstanceOf(Outcome.Done.class, store.apply(new Command.Compact(9)));
    assertEquals(Outcome.Rejected.COMPACTED, store.apply(new Command.Compact(8)));
  }
}
