package io.conclave.keyspace;

import static io.conclave.keyspace.StoreRig.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.keyspace.SpaceAlarm.Level;
import io.conclave.keyspace.TreeLimit.Kind;
import io.conclave.keyspace.TreeLimit.Pending;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.Membership;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class QuotaTest {
  private static final int MIB = 1 << 20;
  private static final int BEFORE_QUOTAS = CommandVersion.VALUE_FILES.number - 1;

  private static Optional<Kind> refusal(TreeLimit limit, KeySpace tree, Command command) {
    return limit.refusal(tree, command, Pending.NONE).map(excess -> excess.use().kind());
  }

  @Test
  void largeValuesCountAgainstTheQuotaAndSmallOnesAgainstTheHeap() {
    TreeLimit limit = new TreeLimit(4 * MIB, 100_000);
    KeySpace large = new StoreRig().fill(8, 500_000).tree;
    assertEquals(Optional.empty(), refusal(limit, large, put("/new", 100_000)));
    assertEquals(Optional.of(Kind.QUOTA), refusal(limit, large, put("/new", 500_000)));
    String message =
        limit.refusal(large, put("/new", 500_000), Pending.NONE).orElseThrow().message();
    assertTrue(message.endsWith("--quota-backend-bytes"), message);
    KeySpace small = new StoreRig().fill(110, 900).tree;
    assertEquals(Optional.of(Kind.HEAP), refusal(limit, small, put("/new", 900)));
  }

  @Test
  void aNegativeQuotaIsNoLimit() {
    KeySpace tree = new StoreRig().fill(600, 4 * MIB).tree;
    Command next = put("/new", 5000);
    assertEquals(Optional.of(Kind.QUOTA), refusal(new TreeLimit(0, 1L << 40), tree, next));
    assertEquals(Optional.empty(), refusal(new TreeLimit(-1, 1L << 40), tree, next));
  }

  @Test
  void shorteningValuesPassesUntilTheHeapIsOverdrawn() {
    KeySpace tree = new StoreRig().fill(1000, 5000).tree;
    long heap = tree.treeHeapBytes();
    assertEquals(Optional.empty(), refusal(new TreeLimit(1, heap), tree, put("/0", 900)));
    TreeLimit overdrawn = new TreeLimit(1, heap / 2);
    assertEquals(Optional.of(Kind.HEAP), refusal(overdrawn, tree, put("/0", 900)));
    assertEquals(Optional.empty(), refusal(overdrawn, tree, put("/0", 5000)));
  }

  @Test
  void aLargeStoreOfAnEarlierReleaseCanGrowAfterUpgradeRestartAndRestore() {
    TreeLimit limit = new TreeLimit(0, 1500 * MIB);
    StoreRig store = new StoreRig(BEFORE_QUOTAS).fill(700, 4 * MIB);
    long size = store.tree.treeBytes();
    assertEquals(Optional.empty(), refusal(limit, store.tree, put("/new", 5000)));
    store.apply(new Command.RaiseVersion(CommandVersion.VALUE_FILES.number));
    store.apply(put("/more", MIB));
    store.restart();
    assertEquals(2 * size, limit.quotaBytes(store.tree));
    assertEquals(2 * size, limit.quotaBytes(store.tree.restoredFor(Membership.EMPTY, Jump.NONE)));
    assertEquals(MIB, new TreeLimit(MIB, MIB).quotaBytes(store.tree));
  }

  @Test
  void theAlarmLastsUntilTheRefusedWriteFitsOrItIsDisarmed() {
    SpaceAlarm alarm = new SpaceAlarm(new TreeLimit(4 * MIB, MIB));
    StoreRig store = new StoreRig().fill(8, 500_000);
    alarm.refusal(store.tree, put("/new", 5 * MIB), Pending.NONE).orElseThrow();
    assertFalse(alarm.exceeded(store.tree).isPresent());
    alarm.refusal(store.tree, put("/new", 500_000), Pending.NONE).orElseThrow();
    assertTrue(alarm.exceeded(store.tree).isPresent());
    alarm.disarm();
    assertFalse(alarm.exceeded(store.tree).isPresent());
    alarm.refusal(store.tree, put("/new", 500_000), Pending.NONE).orElseThrow();
    store.apply(new Command.Delete(KeyPath.of("/0"), false, false));
    assertFalse(alarm.exceeded(store.tree).isPresent());
  }

  @Test
  void theLogShowsAFullerStoreAtOnceAndAnEmptierOneAfterAPause() {
    SpaceAlarm alarm = new SpaceAlarm(new TreeLimit(4 * MIB, MIB));
    KeySpace half = new StoreRig().fill(4, 500_000).tree;
    assertEquals(Level.NORMAL, alarm.logChange(half, 0));
    assertEquals(Level.NEARLY_FULL, alarm.logChange(new StoreRig().fill(7, 500_000).tree, 1));
    assertEquals(Level.FULL, alarm.logChange(new StoreRig().fill(9, 500_000).tree, 2));
    assertEquals(Level.FULL, alarm.logChange(half, 3));
    assertEquals(Level.NORMAL, alarm.logChange(half, Duration.ofMinutes(1).toNanos()));
  }

  @Test
  void aFullDiskRefusesOnlyWhatStoresData() {
    for (DiskLimit full :
        List.of(new DiskLimit(() -> -1, () -> false), new DiskLimit(() -> MIB, () -> true))) {
      assertTrue(full.refuses(put("/new", 1), 0));
      assertFalse(full.refuses(new Command.Delete(KeyPath.of("/0"), false, false), 0));
      assertFalse(full.refuses(new Command.AutoCompact(1), 0));
    }
    DiskLimit nearlyFull = new DiskLimit(() -> MIB, () -> false);
    assertFalse(nearlyFull.refuses(put("/new", 1), 0));
    assertTrue(nearlyFull.refuses(put("/new", 1), 20 * MIB));
  }

  @Test
  void theCapacityFollowsTheLimitThatComesFirst() {
    KeySpace tree = new StoreRig().fill(110, 900).tree;
    DiskLimit ample = new DiskLimit(() -> Long.MAX_VALUE, () -> false);
    TreeLimit far = new TreeLimit(4 * MIB, MIB);
    assertEquals(4 * MIB, far.capacityBytes(tree, ample));
    assertEquals(tree.treeBytes(), far.capacityBytes(tree, new DiskLimit(() -> -1, () -> false)));
    assertEquals(
        tree.treeBytes(), new TreeLimit(-1, tree.treeHeapBytes()).capacityBytes(tree, ample));
  }
}
