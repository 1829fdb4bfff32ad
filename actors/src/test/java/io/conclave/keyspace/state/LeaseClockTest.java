package io.conclave.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.TreeLimit;
import io.conclave.keyspace.TreeLimit.Pending;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.raft.core.Stamp;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when a lease of 10 s that was granted at 100 s expires, after pauses and elections. */
final class LeaseClockTest {
  private static final long LEASE = 7;
  private static final long ELECTION = 1_000;

  private KeySpace tree = FlatKeyProperties.withRevisions();
  private long now = 100_000;

  @BeforeEach
  void grant() {
    var member = tree.members().getFirst();
    apply(new Command.Publish(member.id(), "one", List.of(), CommandVersion.LEASE_CLOCK.number));
    apply(new Command.Grant(LEASE, 10));
    run(0);
  }

  private void apply(Command command) {
    tree = tree.apply(command, new Stamp(now, 0)).after();
  }

  private void run(long millis) {
    now += millis;
    apply(new Command.ExpireLeases(tree.leaseClock().runningUntil(now)));
  }

  private void pause(long millis) {
    now += millis;
    apply(new Command.ExpireLeases(tree.leaseClock().pausedUntil(now)));
  }

  private void elect(long leaderlessMillis) {
    now += leaderlessMillis;
    apply(new Command.ExpireLeases(tree.leaseClock().pausedUntil(now).extended(ELECTION)));
  }

  private boolean exists() {
    return tree.lease(LEASE).isPresent();
  }

  private void assertExpiresAt(long deadline) {
    assertEquals(deadline, tree.leaseClock().deadline(tree.lease(LEASE).orElseThrow()));
    run(deadline - 1 - now);
    assertTrue(exists());
    run(1);
    assertFalse(exists());
  }

  @Test
  void expiresAfterItsTtl() {
    assertExpiresAt(110_000);
  }

  @Test
  void aPauseDoesNotCount() {
    run(4_000);
    pause(60_000);
    assertExpiresAt(170_000);
  }

  @Test
  void anElectionGivesAWholeTtlAndAnElectionTimeout() {
    run(9_999);
    elect(2_001);
    assertExpiresAt(112_000 + 10_000 + ELECTION);
  }

  @Test
  void aRenewalEndsTheExtension() {
    elect(2_000);
    run(500);
    apply(new Command.KeepAlive(List.of(LEASE)));
    assertExpiresAt(112_500);
  }

  @Test
  void frequentElectionsDoNotKeepAnAbandonedLease() {
    for (int seconds = 0; seconds < 10 + 2 * 11; seconds++) {
      elect(5_000);
      assertTrue(exists(), "after " + seconds + " s in which it could be renewed");
      run(1_000);
    }
    assertFalse(exists());
  }

  @Test
  void aPauseThatIsLoggedAfterARenewalDoesNotProlongThat() {
    now += 3_600_000;
    long renewedAt = now;
    apply(new Command.KeepAlive(List.of(LEASE)));
    pause(0);
    assertEquals(renewedAt + 10_000, tree.leaseClock().deadline(tree.lease(LEASE).orElseThrow()));
    while (exists()) {
      assertTrue(now < renewedAt + 25_000, "later pauses revive the long one");
      run(1_000);
      pause(10);
    }
  }

  @Test
  void anEntryThatIsAppliedLateExpiresOnlyWhatWasDueWhenTheLeaderWasConfirmed() {
    LeaseClock confirmed = tree.leaseClock().runningUntil(now + 1_000);
    now += 60_000;
    apply(new Command.ExpireLeases(confirmed));
    assertFalse(tree.wantsSync(now));
    apply(new Command.Sync());
    assertTrue(exists());
  }

  @Test
  void anElectionChangesNoLeaseAndExtendedOnesAreRescheduledInParts() {
    LongStream.range(100, 2_600).forEach(id -> apply(new Command.Grant(id, 10)));
    Lease before = tree.lease(LEASE).orElseThrow();
    elect(1_000);
    assertSame(before, tree.lease(LEASE).orElseThrow());
    run(9_000);
    run(0);
    assertEquals(110_000, tree.nextLeaseCheck().orElseThrow());
    run(0);
    assertEquals(112_000, tree.nextLeaseCheck().orElseThrow());
  }

  @Test
  void v2ShowsTheExtendedDeadlineAndItsOwnTtlsAreNotExtended() {
    Bytes value = Bytes.utf8("x");
    var put = new KeyOperation.Put(Bytes.utf8("/leased"), value, LEASE, false, false, false);
    apply(new Command.Operate(put));
    apply(new Command.Set(KeyPath.of("/v2"), value, false, new Ttl.Seconds(10), false));
    run(5_000);
    elect(1_000);
    assertEquals(11, ttlOf("/leased"));
    assertEquals(4, ttlOf("/v2"));
    assertTrue(tree.wantsSync(110_000));
    now = 110_000;
    apply(new Command.Sync());
    assertInstanceOf(Lookup.Refused.class, tree.get(KeyPath.of("/v2"), false, false, now));
    assertEquals(7, ttlOf("/leased"));
  }

  private long ttlOf(String key) {
    return ((Lookup.Found) tree.get(KeyPath.of(key), false, false, now)).event().node().ttl();
  }

  @Test
  void aRenewalNeedsNoMemoryForKeys() {
    Command renewal = new Command.KeepAlive(List.of(LEASE));
    assertEquals(Optional.empty(), new TreeLimit(1, 1).refusal(tree, renewal, Pending.NONE));
  }

  @Test
  void aSnapshotKeepsPausesAndExtensions() {
    elect(3_000);
    run(8_000);
    apply(new Command.Grant(8, 60));
    TreeCodec.Reader reader = new TreeCodec.Reader();
    TreeCodec.write(tree, reader::accept);
    KeySpace restored = reader.finish();
    assertEquals(tree, restored);
    tree = restored;
    assertExpiresAt(114_000);
  }
}
