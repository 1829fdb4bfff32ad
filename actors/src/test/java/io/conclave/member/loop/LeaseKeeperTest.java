package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.PeerMessage.LeaseRequest;
import io.conclave.member.peer.PeerMessage.LeaseResponse;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A leader with one lease of 5 s, whose quorum and log the test controls. */
final class LeaseKeeperTest {
  private static final long LEASE = 7;
  private static final LeaseTiming TIMING = new LeaseTiming(100, 1_000);

  private final ScriptedLeader leader = new ScriptedLeader();
  private LeaseKeeper keeper = new LeaseKeeper(leader, TIMING);
  private KeySpace tree = KeySpace.initial(10);
  private long now = 60_000;
  private boolean hasQuorum = true;
  private boolean hasSpace = true;
  private boolean commits = true;

  private final class ScriptedLeader implements LeaseKeeper.Leader {
    private final List<Request.Reader> readers = new ArrayList<>();
    private final List<Runnable> uncommitted = new ArrayList<>();
    private int entries;

    @Override
    public long now() {
      return now;
    }

    @Override
    public void read(Request.Reader reader) {
      readers.add(reader);
    }

    @Override
    public boolean append(Command command) {
      long stamp = now;
      entries += hasSpace ? 1 : 0;
      return hasSpace && uncommitted.add(() -> apply(command, stamp));
    }

    @Override
    public boolean hasAppliedOwnEntries() {
      return uncommitted.isEmpty();
    }

    @Override
    public long lastIndex() {
      return entries;
    }

    @Override
    public long appliedIndex() {
      return entries - uncommitted.size();
    }

    private void settle() {
      if (hasQuorum && commits) {
        uncommitted.forEach(Runnable::run);
        uncommitted.clear();
      }
      while (hasQuorum && !readers.isEmpty()) {
        readers.removeFirst().applied(tree, LogPosition.ORIGIN);
      }
    }
  }

  @BeforeEach
  void grant() {
    apply(new Command.RaiseVersion(CommandVersion.LEASE_CLOCK.number));
    keeper.advance(tree);
    apply(new Command.Grant(LEASE, 5));
  }

  private void apply(Command command) {
    apply(command, now);
  }

  private void apply(Command command, long stamp) {
    tree = tree.apply(command, new Stamp(stamp, 0)).after();
  }

  private void pass(long millis) {
    for (long end = now + millis; now < end; ) {
      now += 10;
      keeper.advance(tree);
      leader.settle();
    }
  }

  private void elect() {
    keeper = new LeaseKeeper(leader, TIMING);
  }

  private long ask(boolean renews) {
    List<LeaseResponse> responses = new ArrayList<>();
    keeper.serve(new LeaseRequest(1, renews, List.of(LEASE)), responses::add);
    leader.settle();
    return responses.getFirst().seconds().getFirst();
  }

  private void assertExpiresIn(long millis) {
    pass(millis - 10);
    assertTrue(tree.lease(LEASE).isPresent());
    pass(2 * TIMING.heartbeatMillis());
    assertFalse(tree.lease(LEASE).isPresent());
    assertEquals(LeaseResponse.NOT_FOUND, ask(true));
  }

  @Test
  void expiresALeaseOnTimeWithFewEntries() {
    assertExpiresIn(5_000);
    assertTrue(leader.entries <= 2, leader.entries + " entries");
  }

  @Test
  void skippedTimeCountsAgainstALease() {
    pass(100);
    assertTrue(keeper.skip(3_900));
    now += 3_900;
    assertExpiresIn(1_000);
  }

  @Test
  void aNewLeaderSkipsNoTimeBeforeAQuorumHasConfirmedIt() {
    elect();
    assertFalse(keeper.skip(60_000));
    pass(10);
    assertTrue(keeper.skip(60_000));
  }

  @Test
  void aShortLossOfTheQuorumPausesLeases() {
    pass(1_000);
    hasQuorum = false;
    pass(750);
    hasQuorum = true;
    assertExpiresIn(4_000 - TIMING.delayMillisMax());
  }

  @Test
  void aLeaderThatWasCutOffExtendsLeasesAsANewOneDoes() {
    pass(4_000);
    hasQuorum = false;
    pass(30_000);
    hasQuorum = true;
    assertExpiresIn(6_000);
  }

  @Test
  void aGrantThatWaitsInAStalledLogDoesNotExpireOnArrival() {
    apply(new Command.Revoke(LEASE));
    pass(100);
    commits = false;
    leader.append(new Command.Grant(LEASE, 5));
    pass(30_000);
    commits = true;
    assertExpiresIn(6_000);
  }

  @Test
  void renewsAndReportsTheRemainingTimeWithoutTheLog() {
    hasSpace = false;
    for (int i = 0; i < 20; i++) {
      assertEquals(5, ask(true));
      pass(2_500);
      assertEquals(2, ask(false));
    }
    hasSpace = true;
    assertExpiresIn(5_000);
  }

  @Test
  void aNewLeaderReportsItsExtensionBeforeThatIsInTheLog() {
    pass(4_000);
    hasSpace = false;
    elect();
    assertEquals(6, ask(false));
  }

  @Test
  void theNextLeaderKeepsARenewalThatNeverReachedTheLog() {
    hasSpace = false;
    pass(60_000);
    assertEquals(5, ask(true));
    hasSpace = true;
    elect();
    assertExpiresIn(6_000);
  }

  @Test
  void doesNotConfirmARenewalWhileAnEntryThatExpiresTheLeaseIsUnderWay() {
    pass(4_900);
    commits = false;
    pass(500);
    assertEquals(LeaseResponse.UNCONFIRMED, ask(true));
    commits = true;
    pass(10);
    assertFalse(tree.lease(LEASE).isPresent());
  }

  @Test
  void doesNotConfirmARenewalThatTheNextLeaderCouldNotKeep() {
    pass(200);
    for (int i = 0; i < 8; i++) {
      elect();
      pass(2_000);
    }
    hasSpace = false;
    assertEquals(LeaseResponse.UNCONFIRMED, ask(true));
    hasSpace = true;
    assertExpiresIn(5_000);
  }
}
