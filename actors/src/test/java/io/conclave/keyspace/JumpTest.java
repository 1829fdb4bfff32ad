package io.conclave.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class JumpTest {
  private static final long YEAR_2027 = 1_798_761_600_000L;
  private static final List<Long> ALL = List.of(-0x2bL, 0x1aL, 0x3cL, 0x4dL, 0x5eL, 0x6fL);
  private static final List<Long> NO_SESSIONS = List.of(0x5eL, 0x6fL);

  /** Each cluster begins with the data of any earlier one, and writes at up to the highest rate. */
  @Test
  void noRestoreOfAnyEarlierFileRepeatsARevision() {
    var random = new SplittableRandom(1);
    List<Long> files = new ArrayList<>(List.of(1L, 5_000_000_000L));
    long highest = files.getLast();
    long now = YEAR_2027;
    for (int restore = 0; restore < 1000; restore++) {
      long first = Jump.targetAfter(files.get(random.nextInt(files.size())), now);
      assertTrue(first > highest);
      long millis = 1 + random.nextLong(1L << random.nextInt(24));
      highest = first + random.nextLong(millis * Jump.INDEXES_PER_SECOND_MAX / 1000 - 1);
      files.add(random.nextLong(first, highest + 1));
      now += millis;
    }
  }

  @Test
  void dataBeyondTheClockStillJumpsAndHigherTheSecondTime() {
    long far = 900_000_000_000_000L;
    assertTrue(Jump.targetAfter(far, YEAR_2027) > far + Jump.FIXED_DISTANCE);
    assertEquals(
        Jump.INDEXES_PER_SECOND_MAX,
        Jump.targetAfter(far, YEAR_2027 + 1000) - Jump.targetAfter(far, YEAR_2027));
    assertEquals(7 + Jump.FIXED_DISTANCE, Jump.targetAfter(7, 0));
  }

  @Test
  void theClockSoonCatchesUpWithDataThatIsALittleBeyondIt() {
    long ahead = Jump.targetAfter(0, YEAR_2027) + 1_000_000_000;
    long jumped = Jump.targetAfter(ahead, YEAR_2027);
    assertTrue(jumped > ahead);
    assertTrue(Jump.targetAfter(0, YEAR_2027 + 7_200_000) > jumped);
  }

  @Test
  void aJumpRevokesTheSessionsAtRevisionsAfterItsGap() {
    StoreRig store = withLeases(CommandVersion.ENDED_SESSIONS);
    long before = store.tree.revision();
    KeySpace.Result jumped = store.tree.apply(new Command.SkipIndexes(1000), Stamp.ZERO);
    store.tree = jumped.after();
    assertEquals(List.of(), jumped.events());
    assertEquals(NO_SESSIONS, leases(store.tree));
    assertEquals(2, store.tree.keyCount());
    assertEquals(before + 1001, store.tree.changes().from(before + 1).orElseThrow().revision());
    assertEquals(6, store.tree.at(before).orElseThrow().keyCount());
    assertFalse(CommandCodec.isClientWrite(CommandCodec.encode(new Command.SkipIndexes(1000))));
  }

  @Test
  void aJumpInTheLogOfTheLastReleaseKeepsItsMeaning() {
    StoreRig store = withLeases(CommandVersion.SKIP_INDEXES);
    store.apply(new Command.SkipIndexes(1000));
    assertEquals(ALL, leases(store.tree));
  }

  @Test
  void aRestoreWithAChosenDistanceNeedsNoLeaderAndNoNewFormat() {
    KeySpace saved = withLeases(CommandVersion.ORIGIN).tree;
    KeySpace restored = saved.restoredFor(Membership.EMPTY, new Jump.By(1000));
    assertEquals(saved.index() + 1000, restored.storage().jumpedTo());
    assertEquals(NO_SESSIONS, leases(restored));
    assertFalse(restored.storage().isJumpDue());
    assertFalse(restored.supports(CommandVersion.ENDED_SESSIONS));
    assertEquals(ALL, leases(saved.restoredFor(Membership.EMPTY, Jump.NONE)));
  }

  @Test
  void aJumpByTheClockStaysDueThroughARestartAndNothingExpiresBeforeIt() {
    StoreRig store = withLeases(CommandVersion.ORIGIN);
    store.apply(new Command.Set(KeyPath.of("/a"), Bytes.EMPTY, false, new Ttl.Seconds(1), false));
    long saved = store.tree.revision();
    store.tree =
        store
            .tree
            .restoredFor(Membership.EMPTY, Jump.TO_CLOCK)
            .restoredFor(Membership.EMPTY, Jump.TO_CLOCK);
    store.restart();
    assertEquals(saved, store.tree.revision());
    assertEquals(1, store.tree.storage().gaps().size());
    assertTrue(store.tree.storage().isJumpDue());
    assertFalse(store.tree.wantsSync(10_000));

    store.apply(new Command.SkipIndexes(1000));
    assertFalse(store.tree.storage().isJumpDue());
    assertTrue(store.tree.wantsSync(10_000));
    assertTrue(store.tree.canReadAt(saved - 1));
    assertFalse(store.tree.canReadAt(saved + 1));
  }

  private static StoreRig withLeases(CommandVersion version) {
    var store = new StoreRig(version.number);
    ALL.forEach(id -> store.apply(new Command.Grant(id, 60)));
    attach(store, "/job/1a", 0x1a);
    attach(store, "job/-2b", -0x2b);
    attach(store, "/services/b", 0x3c);
    attach(store, "/x/election/3c", 0x3c);
    attach(store, "/service/batman/leader", 0x5e);
    attach(store, "/job/1b", 0x6f);
    return store;
  }

  private static void attach(StoreRig store, String key, long lease) {
    var put = new KeyOperation.Put(Bytes.utf8(key), Bytes.EMPTY, lease, false, false, false);
    store.apply(new Command.Operate(put));
  }

  private static List<Long> leases(KeySpace tree) {
    return ALL.stream().filter(id -> tree.lease(id).isPresent()).toList();
  }
}
