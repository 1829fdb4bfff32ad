package io.conclave.testkit.sim;

import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.command.Outcome;
import io.conclave.member.loop.Request;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Change;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * A simulated administrator that makes random membership changes and removes members whose disk is
 * lost.
 */
final class Operator {
  private static final int MEMBERS_MAX = 7;

  /** A proposer that ignores the result. */
  static final Proposer IGNORED =
      new Proposer() {
        @Override
        public void applied(Outcome outcome, LogPosition position) {}

        @Override
        public void failed(Failure failure) {}
      };

  private final SimCluster cluster;
  private final RandomGenerator random;
  private final boolean usesStandbys;
  private final boolean switches;
  private long nextMember = 100;

  /**
   * @param usesStandbys whether it also adds standbys and promotes them
   * @param switches whether it also turns voters into standbys and back
   */
  Operator(SimCluster cluster, RandomGenerator random, boolean usesStandbys, boolean switches) {
    this.switches = switches;
    this.usesStandbys = usesStandbys;
    this.cluster = cluster;
    this.random = random;
  }

  /**
   * Proposes a repair or a random change, sometimes two changes at once, if a member is running.
   */
  void act() {
    if (repair()) {
      return;
    }
    if (switches && random.nextInt(4) > 0) {
      for (int steps = random.nextInt(1, 3); steps > 0; steps--) {
        proposeAtAnyMember(stepOfSwitch());
      }
      return;
    }
    if (usesStandbys && random.nextInt(3) > 0) {
      proposeAtAnyMember(Optional.of(changeOfStandby()));
      return;
    }
    boolean hasty = cluster.plan.kind() == RunPlan.Kind.RECONFIGURATION && random.nextBoolean();
    for (int i = hasty ? 2 : 1; i > 0; i--) {
      proposeAtAnyMember(random.nextInt(8) == 0 ? changePeerUrls() : growOrShrink());
    }
  }

  /** Proposes to remove a member that cannot recover. Returns false if there is none. */
  boolean repair() {
    Optional<SimHost> lost = lost().stream().findFirst();
    lost.ifPresent(host -> proposeAtAnyMember(Optional.of(new Change.Remove(host.id))));
    return lost.isPresent();
  }

  /** Proposes to promote a standby, if there is one. */
  void promoteStandby() {
    proposeAtAnyMember(cluster.applied().standbys().stream().findFirst().map(this::promotion));
  }

  /** Adds a standby, or moves or promotes one. The leader refuses an addition above its limit. */
  private Change changeOfStandby() {
    List<MemberId> standbys = cluster.applied().standbys();
    if (standbys.isEmpty() || random.nextInt(5) == 0) {
      MemberId id = new MemberId(nextMember++);
      cluster.standbys.additionRequested(id);
      return new Change.Add(Membership.Member.standby(id, SimCluster.member(id, true).peerUrls()));
    }
    return random.nextBoolean() ? promotion(standbys.getFirst()) : secondUrl(standbys.getFirst());
  }

  /** Demotes a voter, which may be the leader, or promotes a standby. */
  private Optional<Change> stepOfSwitch() {
    List<MemberId> voters = cluster.applied().voters();
    List<MemberId> standbys = cluster.applied().standbys();
    if (voters.size() > cluster.plan.votersMin() && (standbys.isEmpty() || random.nextBoolean())) {
      return Optional.of(new Change.Demote(voters.get(random.nextInt(voters.size()))));
    }
    return standbys.isEmpty()
        ? growOrShrink()
        : Optional.of(promotion(standbys.get(random.nextInt(standbys.size()))));
  }

  private Change promotion(MemberId standby) {
    cluster.standbys.promotionRequested(standby);
    return new Change.Promote(standby);
  }

  /** Returns the members of the configuration whose disk was wiped, replaced or damaged. */
  List<SimHost> lost() {
    return cluster.memberHosts().stream()
        .filter(host -> !host.isSound())
        .filter(host -> host.standing() != SimHost.Standing.REMOVED)
        .filter(host -> cluster.applied().member(host.id).isPresent())
        .toList();
  }

  private Optional<Change> growOrShrink() {
    Membership membership = cluster.applied();
    List<MemberId> ids = new ArrayList<>(membership.members().keySet());
    int voters = membership.voters().size();
    boolean grow =
        voters <= cluster.plan.votersMin() || ids.size() < MEMBERS_MAX && random.nextBoolean();
    if (grow && ids.size() < MEMBERS_MAX) {
      return Optional.of(new Change.Add(SimCluster.member(new MemberId(nextMember++), true)));
    }
    MemberId gone = ids.get(random.nextInt(ids.size()));
    return voters > cluster.plan.votersMin() || membership.isLearner(gone)
        ? Optional.of(new Change.Remove(gone))
        : Optional.empty();
  }

  private Optional<Change> changePeerUrls() {
    List<MemberId> ids = new ArrayList<>(cluster.applied().members().keySet());
    return Optional.of(secondUrl(ids.get(random.nextInt(ids.size()))));
  }

  /** Returns a change that gives a member a second peer URL, at which nothing listens. */
  private Change secondUrl(MemberId id) {
    return new Change.UpdatePeerUrls(
        id, List.of("http://m" + id + ":2380", "http://n" + nextMember++ + ":2380"));
  }

  private void proposeAtAnyMember(Optional<Change> change) {
    List<SimHost> up = cluster.up();
    if (change.isPresent() && !up.isEmpty()) {
      SimHost host = up.get(random.nextInt(up.size()));
      long patience = cluster.plan.kind() == RunPlan.Kind.IDENTITY ? 200_000 : 3_000_000;
      long deadline = cluster.clock.nowMicros() + patience / 4 + random.nextLong(patience);
      cluster.changeRequested(deadline);
      host.member()
          .submit(
              new Request.Propose(
                  new Proposal.Change(change.get(), false), deadline * 1000, IGNORED));
    }
  }
}
