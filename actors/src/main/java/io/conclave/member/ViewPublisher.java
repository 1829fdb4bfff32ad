package io.conclave.member;

import io.conclave.keyspace.Published;
import io.conclave.member.loop.FitnessTable;
import io.conclave.member.loop.MemberLoop;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.PeerLink;
import io.conclave.member.recovery.Conflict;
import io.conclave.member.recovery.Conflicts;
import io.conclave.member.recovery.ForcedStart;
import io.conclave.member.recovery.Wait;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.PeerProgress;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.Role;
import io.conclave.raft.core.Stall;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Observes the core's inputs and effects, and publishes the member's view and the reachability of
 * its peers in {@link Publications}. It also logs changes of roles and members.
 */
final class ViewPublisher {
  private static final Logger LOG = LoggerFactory.getLogger(RaftMember.class);

  private final MemberSetup setup;
  private final PeerDirectory directory;
  private final ReachabilityMonitor reachability;
  private final Published<MemberView> published;
  private final ReplicationStats stats;
  private final long recoveredCommit;
  private final boolean joins;
  private final Supplier<Set<Wait>> waits;
  private final Conflicts conflicts;
  private Set<Wait> publishedWaits = Set.of();
  private List<Conflict> loggedConflicts = List.of();

  /**
   * @param loop the member loop, just after its start
   */
  ViewPublisher(MemberSetup setup, PeerDirectory directory, MemberLoop loop, RecoveredState log) {
    this.setup = setup;
    this.directory = directory;
    this.waits = loop::waits;
    this.conflicts = loop.conflicts();
    publishConflicts();
    this.reachability =
        new ReachabilityMonitor(setup.identity().self(), setup.raft().electionTimeout(), nanos());
    this.published = setup.published().view();
    this.stats = setup.published().replication();
    RaftCore core = loop.core();
    this.recoveredCommit = Math.max(core.commitIndex(), ForcedStart.pendingJump(log));
    // Until the log reaches the entry that added this member, its commit index is no measure of
    // having caught up.
    this.joins =
        core.lastPosition().index() == 0
            || core.membership().member(core.self()).isEmpty()
            || core.membership().awaitsPromotion(core.self());
  }

  void stepped(Input input, RaftCore core) {
    if (input instanceof Input.Tick && reachability.isCheckDue(nanos())) {
      setup.published().reachable().set(reachability.check(known(core), nanos()));
      setup.published().silent().set(reachability.silent());
      publishWaits(waits.get());
    }
    if (input instanceof Input.Tick) {
      setup.published().lastEntry().set(core.lastPosition());
      publishStall(core);
      publishConflicts();
    }
  }

  /**
   * Publishes what a tick updates, such as the fitness of the members, and logs the peers that have
   * become stuck.
   */
  void ticked(MemberLoop loop) {
    setup.published().unwrittenSinceMillis().set(loop.unwrittenSinceMillis());
    FitnessTable before = setup.published().fitness().get();
    FitnessTable now = loop.fitness();
    setup.published().fitness().set(now);
    setup.published().quorumRoom().set(loop.quorumRoom());
    if (!loop.obstacle().equals(setup.published().obstacle().get())) {
      setup.published().obstacle().set(loop.obstacle());
    }
    for (PeerProgress peer : loop.core().peers()) {
      if (peer.active()
          && now.stuck().contains(peer.peer())
          && !before.stuck().contains(peer.peer())) {
        LOG.atWarn()
            .addKeyValue("peer", known(loop.core()).name(peer.peer()))
            .log(
                now.conditionOf(peer.peer()).canStore()
                    ? "a peer responds to heartbeats, but receives no entries: check the MTU of the"
                        + " path to it"
                    : "a peer responds to heartbeats, but stores no entries: check its disk");
      }
    }
  }

  private void publishConflicts() {
    setup.published().conflicts().set(conflicts.all());
    List<Conflict> reported = conflicts.reported();
    for (Conflict conflict : conflicts.reportedSince(loggedConflicts)) {
      LOG.atWarn()
          .addKeyValue("peer", conflict.member())
          .addKeyValue("address", conflict.address())
          .log("this member " + Wait.OVERRULED_PEER.advice());
    }
    if (reported.isEmpty() && !loggedConflicts.isEmpty()) {
      LOG.info("all conflicts with overruled peers are settled");
    }
    loggedConflicts = reported;
  }

  /** Leaves the states that other parts of the member have published. */
  private void publishWaits(Set<Wait> current) {
    if (current.contains(Wait.TAKEOVER_UNDECIDED)
        && !publishedWaits.contains(Wait.TAKEOVER_UNDECIDED)) {
      LOG.warn("this member {}", Wait.TAKEOVER_UNDECIDED.advice());
    }
    setup
        .published()
        .waits()
        .removeIf(wait -> publishedWaits.contains(wait) && !current.contains(wait));
    setup.published().waits().addAll(current);
    publishedWaits = current;
  }

  private void publishStall(RaftCore core) {
    Optional<Stall> stall = core.stall();
    if (stall.equals(setup.published().stall().get())) {
      return;
    }
    setup.published().stall().set(stall);
    if (stall.isEmpty()) {
      LOG.info("this member stores writes again");
    } else {
      LOG.warn("this member is stalled, because {}", stall.get().message());
    }
  }

  /**
   * Observes drained effects and publishes the view. It runs before entries go to the key space, so
   * a client that gets a response also sees its commit index.
   */
  void drained(List<Effect> effects, MemberLoop loop) {
    for (Effect effect : effects) {
      switch (effect) {
        case Effect.RoleChanged change -> onRoleChanged(change, loop.core());
        case Effect.MembershipChanged(Membership membership) ->
            reachability.changed(known(loop.core()), membership);
        default -> {}
      }
    }
    publish(loop);
  }

  private void onRoleChanged(Effect.RoleChanged change, RaftCore core) {
    reachability.leader(known(core));
    LOG.atDebug()
        .addKeyValue("member", setup.identity().self())
        .addKeyValue("term", change.term())
        .addKeyValue("role", change.role())
        .addKeyValue("leader", change.leader())
        .log("role changed");
  }

  private ReachabilityMonitor.KnownState known(RaftCore core) {
    return new ReachabilityMonitor.KnownState(
        core.leader(),
        core.term(),
        core.membership(),
        setup.published().tree().get().members(),
        peer -> directory.peer(peer).map(PeerLink::receivedCount).orElse(-1L));
  }

  private long nanos() {
    return setup.clocks().nanos().getAsLong();
  }

  private void publish(MemberLoop loop) {
    RaftCore core = loop.core();
    long appliedIndex = loop.applied().position().index();
    boolean isChecked = setup.published().caughtUp().isDone() || !loop.awaitsFirstCheck();
    // In etcd, an added member that responds has a vote, so scripts then stop the next member.
    boolean awaitsPromotion =
        joins
            && !setup.published().caughtUp().isDone()
            && loop.applied().tree().membership().awaitsPromotion(core.self());
    if (awaitsPromotion != setup.published().awaitsPromotion().get()) {
      setup.published().awaitsPromotion().set(awaitsPromotion);
    }
    boolean ready = loop.isReady() && isChecked && !awaitsPromotion;
    if (joins ? ready : appliedIndex >= recoveredCommit && isChecked) {
      setup.published().caughtUp().complete(null);
      if (!loop.isFounding()) {
        setup.published().founded().complete(null);
      }
    }
    MemberView old = published.get();

    boolean isNewLeader = !core.leader().equals(old.leader()) && !core.leader().isNone();
    if (isNewLeader) {
      stats.leaderSeen();
    }
    MemberView view =
        new MemberView(
            core.self(),
            setup.identity().clusterId(),
            core.role(),
            core.term(),
            core.leader(),
            isNewLeader ? setup.clocks().wallMillis().getAsLong() : old.leaderSinceMillis(),
            core.commitIndex(),
            appliedIndex,
            ready);
    if (!view.equals(old)) {
      published.set(view);
    }
  }

  /** Publishes the view of a stopped member, which has no leader and no reachable peers. */
  void stopped() {
    publishWaits(Set.of());
    setup.published().progress().set(List.of());
    setup.published().reachable().set(new TreeSet<>());
    setup.published().silent().set(Set.of());
    setup.published().fitness().set(FitnessTable.EMPTY);
    MemberView old = published.get();
    published.set(
        new MemberView(
            old.self(),
            old.clusterId(),
            Role.FOLLOWER,
            old.term(),
            MemberId.NONE,
            old.leaderSinceMillis(),
            old.commitIndex(),
            old.appliedIndex(),
            false));
  }
}
