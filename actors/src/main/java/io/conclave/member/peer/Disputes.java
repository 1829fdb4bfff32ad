package io.conclave.member.peer;

import static io.conclave.base.Require.require;

import io.conclave.member.peer.Dispute.State;
import io.conclave.member.recovery.DirectoryRules;
import io.conclave.member.recovery.DirectoryRules.Action;
import io.conclave.member.recovery.DirectoryRules.Claim;
import io.conclave.member.recovery.DirectoryRules.Evidence;
import io.conclave.member.recovery.DirectoryRules.Objection;
import io.conclave.member.recovery.DirectoryRules.Sides;
import io.conclave.member.recovery.Holdings;
import io.conclave.member.recovery.Wait;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Moves each {@link Dispute} of this member through its states, as the {@link DirectoryRules} say.
 *
 * <p>Time is counted in ticks of {@link PeerHandshakes}. Not thread-safe.
 */
final class Disputes {
  /** An old copy waits this long before it stops, so that its message can name the newest peer. */
  private static final int LISTENING_TICKS = 3;

  private final MemberId self;
  private final Supplier<Evidence> own;
  private final Acceptances peers;
  private final Map<MemberId, Dispute> byObjector = new TreeMap<>();

  /** The objectors to whose removal an earlier start has yielded, while they are members. */
  private final Set<MemberId> finalRemovals = new TreeSet<>();

  /** What each trusted peer has reported about its own disputes. */
  private final Map<MemberId, Report> reports = new TreeMap<>();

  /** Present from the decision to stop, which is final. */
  private Optional<Stop> stop = Optional.empty();

  private long stopAt = Long.MAX_VALUE;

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
    byObjector.values().stream()
        .filter(Dispute::isStoredRemoval)
        .forEach(dispute -> finalRemovals.add(dispute.objector()));
  }

  void configured(Membership inForce) {
    boolean isStart = peers.membership().members().isEmpty();
    peers.configured(inForce);
    if (isStart && byObjector.values().stream().anyMatch(this::isStoredYield)) {
      yieldTo(List.copyOf(byObjector.keySet()));
    } else if (isStart && isOnlyVoter() && !isUndisputed()) {
      // It would elect itself without a message, so abstaining does not keep it from serving.
      loseTo(List.copyOf(byObjector.keySet()), Stop::secondCluster);
    }
    end(dispute -> dispute.state() == State.STORED && !isBehind(dispute));
    inForce.removed().forEach(this::removed);
  }

  /** Only {@link #yieldTo} stores a removal by a member that this one has removed. */
  private boolean isStoredYield(Dispute dispute) {
    return dispute.isStoredRemoval() && peers.membership().isRemoved(dispute.objector());
  }

  void removed(MemberId member) {
    peers.endAgreement(member);
    reports.remove(member);
    finalRemovals.remove(member);
    end(dispute -> dispute.objector().equals(member));
  }

  /** Records that {@code peer} and this member accept each other. */
  void agreed(MemberId peer) {
    peers.agreed(peer);
    finalRemovals.remove(peer);
    end(dispute -> dispute.objector().equals(peer));
  }

  void tick() {
    peers.tick();
    List.copyOf(byObjector.values()).forEach(this::decide);
    if (peers.membership().voters().stream().allMatch(peers::agreesWith)) {
      // A member of another cluster has another id, so its successor cannot withdraw its refusal.
      end(dispute -> !dispute.why().endsProcess() && !objectorRuns(dispute));
    }
    // A takeover that no longer runs cannot be revoked, and must not keep this member from voting.
    end(dispute -> dispute.contact().contest().isPresent() && !objectorRuns(dispute));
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
   * members keep running proves nothing, because they may only be waiting, without any data.
   */
  void overruledBy(MemberId peer, Boot boot) {
    List<MemberId> opposing =
        Stream.concat(
                peers.runningRefused().filter(peers.membership()::isVoter), runningStrangers())
            .toList();
    if ((peers.refuses(peer, boot) || runningStrangers().anyMatch(peer::equals))
        && opposing.size() >= peers.membership().quorum()) {
      loseTo(opposing, Stop::overruled);
    }
  }

  /**
   * Stops this member for a majority that it has removed, if it was forced and has accepted no
   * write since, or if that majority has taken the place of its own quorum.
   *
   * @param mayYield false if this member may have a write since a forced start
   */
  void removalOverruledBy(MemberId peer, Boot boot, boolean mayYield) {
    List<MemberId> opposing = peers.runningRefused().toList();
    if (!mayYield || !peers.refuses(peer, boot)) {
      return;
    }
    if (own.get().data().lastChange() == Holdings.LastChange.FORCED_START) {
      yieldTo(List.of(peer));
    } else if (peers.lacksQuorum() && opposing.size() >= peers.membership().quorum()) {
      loseTo(opposing, Stop::overruled);
    }
  }

  /**
   * Stops a member that its flags have restored alone, and that has accepted no write. A quorum
   * with its cluster id, and so with its token, still runs and has an entry for its address.
   */
  void overruledInOwnCluster(MemberId peer) {
    if (isOnlyVoter() && own.get().data().isOnlyRestoredByFlags()) {
      loseTo(List.of(peer), Stop::secondCluster);
    }
  }

  /**
   * Of two sides that have removed each other, the one continues that has an entry for this
   * address. That rule holds where the {@link Rivals} cannot compare the sides.
   */
  void removedTooBy(MemberId peer, Boot boot) {
    if (peers.refuses(peer, boot) && peers.membership().isRemoved(peer)) {
      loseTo(List.of(peer), Stop::secondCluster);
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
    boolean isFinal =
        confirmed || DirectoryRules.isConclusive(dispute.why().objection(), dispute.contact());
    if (dispute.state() == State.LOST || (dispute.expels(own.get()) && (isFinal || isAlone))) {
      lose(dispute, isFinal);
    } else {
      decide(dispute);
    }
    checkInvariants();
  }

  private void decide(Dispute dispute) {
    if (dispute.state() == State.OPEN || dispute.state() == State.OVERRULED) {
      switch (action(dispute)) {
        case YIELD -> lose(dispute, false);
        case OVERRULE -> byObjector.put(dispute.objector(), dispute.become(State.OVERRULED));
        case CONTINUE, DEFER, ABSTAIN ->
            byObjector.put(dispute.objector(), dispute.become(State.OPEN));
      }
    }
  }

  private void lose(Dispute dispute, boolean isFinal) {
    byObjector.put(dispute.objector(), dispute.become(State.LOST));
    String newest = Stop.nameOf(newestObjector(), peers.membership());
    stop = Optional.of(Stop.refused(dispute, own.get().data(), newest));
    boolean listens =
        !isFinal && !isOnlyVoter() && dispute.why().objection() == Objection.OLDER_STATE;
    stopAt = Math.min(stopAt, peers.now() + (listens ? LISTENING_TICKS : 0));
  }

  /** Stops this member, also at later starts, because the side of {@code winners} continues. */
  void yieldTo(List<MemberId> winners) {
    loseTo(winners, IdentityRefusal.REMOVED, Stop.yielded(winners));
  }

  private void loseTo(List<MemberId> majority, Function<List<MemberId>, Stop> reason) {
    loseTo(majority, IdentityRefusal.OTHER_DATA_DIR, reason.apply(majority));
  }

  private void loseTo(List<MemberId> majority, IdentityRefusal stored, Stop reason) {
    majority.forEach(peer -> byObjector.put(peer, Dispute.lostTo(peer, stored, peers.now())));
    stop = Optional.of(reason);
    stopAt = peers.now();
  }

  /** Prefers an objector that is not refused itself, and then the one with the latest write. */
  private MemberId newestObjector() {
    return Collections.max(
            byObjector.values(),
            Comparator.<Dispute, Boolean>comparing(each -> !reports.containsKey(each.objector()))
                .thenComparingLong(
                    each -> each.theirs().map(data -> data.newest().index()).orElse(0L)))
        .objector();
  }

  private boolean isOnlyVoter() {
    return peers.membership().voters().equals(List.of(self));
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
    return peers.now() >= stopAt ? stop : Optional.empty();
  }

  /** Whether a write that this member acknowledged now could overrule better data. */
  boolean mustNotWrite() {
    return stop.isPresent()
        || byObjector.values().stream()
            .anyMatch(dispute ->
                isBehind(dispute) && (objectorRuns(dispute) || dispute.isStoredRemoval()));
  }

  /** Whether a majority continues without {@code objector}. */
  boolean overrules(MemberId objector) {
    Dispute dispute = byObjector.get(objector);
    return dispute != null && dispute.state() == State.OVERRULED;
  }

  /**
   * Whether {@code peer} refuses this member, and has or had a place in this cluster. A member of
   * an unrelated cluster, to which a stale name leads, has an address of its own.
   */
  boolean isRival(MemberId peer, String address) {
    Dispute dispute = byObjector.get(peer);
    return dispute != null
        && (dispute.why().endsProcess()
            || (isStranger(dispute)
                && !dispute.isWithUnusedImport()
                && peers.membership().members().values().stream()
                    .anyMatch(member -> PeerAddress.isIn(member.peerUrls(), address))));
  }

  /** Whether this member has accepted its removal, which it then cannot contest. */
  boolean isRemovedForGood() {
    return !finalRemovals.isEmpty();
  }

  /** Whether no refusal concerns this member, which is cheap to find out. */
  boolean isUndisputed() {
    return byObjector.isEmpty();
  }

  /** Returns the refusals to store. A stored removal is final, so an undecided one is left out. */
  Map<MemberId, IdentityRefusal> lastingRefusals() {
    return refusalsOf(dispute ->
        action(dispute).outlastsRestart()
            && !(dispute.why() == IdentityRefusal.REMOVED && dispute.state() == State.OPEN));
  }

  /** Returns the refusals to which this member reacts in one of the given ways. */
  Map<MemberId, IdentityRefusal> refusals(Predicate<Action> reaction) {
    return refusalsOf(each -> reaction.test(action(each)));
  }

  private Map<MemberId, IdentityRefusal> refusalsOf(Predicate<Dispute> chosen) {
    if (isUndisputed()) {
      return Map.of();
    }
    Map<MemberId, IdentityRefusal> refusals = new TreeMap<>();
    byObjector.values().stream()
        .filter(chosen)
        .forEach(dispute -> refusals.put(dispute.objector(), dispute.why()));
    return Collections.unmodifiableMap(refusals);
  }

  /** Returns what the peers need to know for their own decisions. */
  List<HandshakeNote> notes() {
    List<HandshakeNote> notes = new ArrayList<>();
    for (Dispute dispute : byObjector.values()) {
      if (dispute.state() == State.OVERRULED && objectorRuns(dispute)) {
        notes.add(
            dispute.why() == IdentityRefusal.REMOVED
                ? new HandshakeNote.RemovalOverruled(dispute.objector())
                : new HandshakeNote.Overruled(dispute.objector()));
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
      } else if (!peers.hasQuorum() || !dispute.objectorHasWrites()) {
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
            || peers.isQuorum(voter ->
                voter.equals(self)
                    || peers.isRecent(
                        objectorsOf(voter).getOrDefault(dispute.objector(), Acceptances.NEVER)));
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
        .filter(dispute -> dispute.contact().contest().isEmpty()) // it may have replaced a learner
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
