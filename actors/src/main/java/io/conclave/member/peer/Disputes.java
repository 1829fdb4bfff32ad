package io.conclave.member.peer;

import static io.conclave.base.Require.require;

import io.conclave.member.peer.Dispute.State;
import io.conclave.member.recovery.DirectoryRules;
import io.conclave.member.recovery.DirectoryRules.Action;
import io.conclave.member.recovery.DirectoryRules.Claim;
import io.conclave.member.recovery.DirectoryRules.Evidence;
import io.conclave.member.recovery.DirectoryRules.Objection;
import io.conclave.member.recovery.DirectoryRules.Sides;
import io.conclave.member.recovery.NewestWrite;
import io.conclave.member.recovery.Wait;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Moves each {@link Dispute} of this member through its states, as the {@link DirectoryRules} say.
 *
 * <p>Time is counted in ticks of {@link PeerHandshakes}. Not thread-safe.
 */
final class Disputes {
  private final MemberId self;
  private final Supplier<Evidence> own;
  private final Acceptances peers;
  private final Map<MemberId, Dispute> byObjector = new TreeMap<>();

  /** What each trusted peer has reported about its own disputes. */
  private final Map<MemberId, Report> reports = new TreeMap<>();

  /** Present from the decision to stop, which is final. */
  private Optional<Stop> stop = Optional.empty();

  private sealed interface Report {
    /** The peer is refused, and has no writes of its own. */
    record Behind() implements Report {}

    /** The peer is not behind these objectors. Each has the tick of its last report. */
    record RefusedToo(Map<MemberId, Long> reportedAt) implements Report {}
  }

  Disputes(
      MemberId self,
      Acceptances peers,
      Map<MemberId, IdentityRefusal> stored,
      Supplier<Evidence> own) {
    this.self = self;
    this.peers = peers;
    this.own = own;
    stored.forEach((objector, why) -> byObjector.put(objector, Dispute.stored(objector, why)));
  }

  void configured(Membership inForce) {
    peers.configured(inForce);
    inForce.removed().forEach(this::removed);
  }

  void removed(MemberId member) {
    peers.endAgreement(member);
    reports.remove(member);
    end(dispute -> dispute.objector().equals(member));
  }

  /** Records that {@code peer} and this member accept each other. */
  void agreed(MemberId peer) {
    peers.agreed(peer);
    end(dispute -> dispute.objector().equals(peer));
  }

  void tick() {
    peers.tick();
    List.copyOf(byObjector.values()).forEach(this::decide);
    if (peers.membership().voters().stream().allMatch(peers::agreesWith)) {
      // A member of another cluster has another id, so its successor cannot withdraw its refusal.
      end(dispute -> !dispute.why().endsProcess() && !objectorRuns(dispute));
    }
    checkInvariants();
  }

  /** Records that {@code objector} also refuses {@code peer}, which this member trusts. */
  void shared(MemberId objector, MemberId peer) {
    Map<MemberId, Long> reportedAt = new TreeMap<>(objectorsOf(peer));
    if (!byObjector.containsKey(peer)) {
      reportedAt.put(objector, peers.now());
    }
    reportedAt.keySet().retainAll(byObjector.keySet());
    reports.put(peer, new Report.RefusedToo(reportedAt));
  }

  void reportedBehind(MemberId peer) {
    reports.put(peer, new Report.Behind());
  }

  /**
   * Stops this member if {@code peer} speaks for a running majority that it refuses. That refused
   * members keep running proves nothing, because those of release 1.1.0 do so without any data.
   */
  void overruledBy(MemberId peer, Boot boot) {
    List<MemberId> opposing =
        Stream.concat(peers.runningRefusedVoters(), runningStrangers()).toList();
    if ((peers.refuses(peer, boot) || runningStrangers().anyMatch(peer::equals))
        && opposing.size() >= peers.membership().quorum()) {
      stop = Optional.of(Stop.overruled(opposing));
    }
  }

  /**
   * Whether a refusal matters that denies this member's place in the cluster. Between the members
   * of a move from etcd, who know each other's ids, such refusals are normal.
   */
  boolean heeds(Dispute dispute) {
    boolean isOfOtherCluster = !dispute.why().endsProcess() && isStranger(dispute);
    return peers.membership().isVoter(self) && (isOfOtherCluster || isBehind(dispute));
  }

  /**
   * Records a refusal. This member is expelled if the objector's quorum has confirmed it, or if too
   * few voters are left with which this member could form one.
   */
  void refusedBy(Dispute heard, boolean confirmed) {
    MemberId objector = heard.objector();
    peers.endAgreement(objector);
    if (peers.membership().isRemoved(objector)
        || (byObjector.size() >= Pins.MEMBERS_MAX && !byObjector.containsKey(objector))) {
      return;
    }
    Dispute dispute = byObjector.merge(objector, heard, Dispute::repeated);
    boolean isAlone =
        !peers.membership().voters().isEmpty() && !peers.isQuorum(this::mayFormQuorum);
    if (dispute.expels(own.get()) && (confirmed || isAlone)) {
      lose(dispute);
    } else {
      decide(dispute);
    }
    checkInvariants();
  }

  private void decide(Dispute dispute) {
    if (dispute.state() == State.OPEN || dispute.state() == State.OVERRULED) {
      switch (action(dispute)) {
        case YIELD -> lose(dispute);
        case OVERRULE -> byObjector.put(dispute.objector(), dispute.become(State.OVERRULED));
        case CONTINUE, DEFER, ABSTAIN ->
            byObjector.put(dispute.objector(), dispute.become(State.OPEN));
      }
    }
  }

  private void lose(Dispute dispute) {
    byObjector.put(dispute.objector(), dispute.become(State.LOST));
    stop =
        Optional.of(
            own.get().newest().exists() || dispute.why().objection() == Objection.OLDER_STATE
                ? Stop.refused(dispute.objector(), dispute)
                : Stop.beganEmpty(dispute.objector(), dispute));
  }

  private void end(Predicate<Dispute> isOver) {
    byObjector.values().removeIf(dispute -> dispute.state() != State.LOST && isOver.test(dispute));
  }

  private void checkInvariants() {
    for (Dispute dispute : byObjector.values()) {
      boolean isLost = dispute.state() == State.LOST;
      MemberId objector = dispute.objector();
      require(!isLost || stop.isPresent(), "the member has lost %s, and does not stop", dispute);
      require(
          isLost || objector.equals(self) || !peers.agreesWith(objector),
          "the member agrees with the objector of %s",
          dispute);
      require(
          !isBehind(dispute) || !action(dispute).votes(),
          "the member votes although it is behind in %s",
          dispute);
    }
  }

  /** Returns why the process must end, if it must. */
  Optional<Stop> stop() {
    return stop;
  }

  /** Whether a write that this member acknowledged now could overrule better data. */
  boolean mustNotWrite() {
    return stop.isPresent()
        || byObjector.values().stream()
            .anyMatch(dispute -> objectorRuns(dispute) && isBehind(dispute));
  }

  /** Whether no refusal concerns this member, which is cheap to find out. */
  boolean isUndisputed() {
    return byObjector.isEmpty();
  }

  /** Returns the refusals to which this member reacts in one of the given ways. */
  Map<MemberId, IdentityRefusal> refusals(Predicate<Action> reaction) {
    if (isUndisputed()) {
      return Map.of();
    }
    Map<MemberId, IdentityRefusal> refusals = new TreeMap<>();
    byObjector.values().stream()
        .filter(dispute -> reaction.test(action(dispute)))
        .forEach(dispute -> refusals.put(dispute.objector(), dispute.why()));
    return refusals;
  }

  /** Returns what the peers need to know for their own decisions. */
  List<HandshakeNote> notes() {
    List<HandshakeNote> notes = new ArrayList<>();
    for (Dispute dispute : byObjector.values()) {
      if (dispute.state() == State.OVERRULED && objectorRuns(dispute)) {
        notes.add(new HandshakeNote.Overruled(dispute.objector()));
      }
      if (dispute.state() != State.LOST && !isBehind(dispute)) {
        notes.add(new HandshakeNote.RefusedToo(dispute.objector()));
      } else if (dispute.state() != State.STORED && isBehind(dispute)) {
        notes.add(new HandshakeNote.Behind());
      }
    }
    return notes;
  }

  Set<Wait> waits() {
    Set<Wait> waits = EnumSet.noneOf(Wait.class);
    for (Dispute dispute : byObjector.values()) {
      if (!action(dispute).votes()) {
        waits.add(Wait.REFUSED_BY_PEER);
      } else if (peers.isQuorum(peers::agreesWith)
          && dispute.theirs().orElse(NewestWrite.SOME).exists()) {
        waits.add(Wait.OVERRULED_PEER);
      } else {
        waits.add(Wait.REFUSES_PEER);
      }
    }
    if (peers.missesRefusedMember()) {
      waits.add(Wait.REFUSES_PEER);
    }
    return waits;
  }

  private Action action(Dispute dispute) {
    if (dispute.state() == State.LOST) {
      return Action.YIELD;
    }
    boolean quorumIsRefused =
        dispute.state() == State.OVERRULED
            || peers.isQuorum(
                voter ->
                    voter.equals(self)
                        || peers.isRecent(
                            objectorsOf(voter)
                                .getOrDefault(dispute.objector(), Acceptances.NEVER)));
    return DirectoryRules.action(
        dispute.why().objection(),
        dispute.claim(own.get()),
        new Sides(objectorRuns(dispute), quorumIsRefused, othersMayHaveWritten()));
  }

  private Map<MemberId, Long> objectorsOf(MemberId peer) {
    return reports.get(peer) instanceof Report.RefusedToo report ? report.reportedAt() : Map.of();
  }

  private boolean mayFormQuorum(MemberId voter) {
    Dispute dispute = byObjector.get(voter);
    return voter.equals(self)
        || (dispute == null ? !peers.refuses(voter) : !dispute.expels(own.get()));
  }

  private boolean othersMayHaveWritten() {
    Membership membership = peers.membership();
    long open =
        membership.voters().stream()
            .filter(voter -> !voter.equals(self) && !byObjector.containsKey(voter))
            .filter(voter -> !(reports.get(voter) instanceof Report.Behind))
            .count();
    return !membership.isVoter(self) || open - runningStrangers().count() >= membership.quorum();
  }

  private Stream<MemberId> runningStrangers() {
    return byObjector.values().stream()
        .filter(dispute -> isStranger(dispute) && objectorRuns(dispute))
        .map(Dispute::objector);
  }

  /** An objector with an unknown id has responded at the address of a member, and stands for it. */
  private boolean isStranger(Dispute dispute) {
    return peers.membership().member(dispute.objector()).isEmpty();
  }

  private boolean objectorRuns(Dispute dispute) {
    return peers.isRecent(dispute.heardAt());
  }

  private boolean isBehind(Dispute dispute) {
    return dispute.claim(own.get()) == Claim.BEHIND;
  }
}
