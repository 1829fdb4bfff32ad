package io.conclave.member.loop;

import io.conclave.member.peer.Fitness.Reason;
import io.conclave.raft.core.DiskState;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.Role;
import io.conclave.raft.core.Stall;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Decides every voluntary change of the leader. A leader leaves only on evidence that another would
 * do better. This class only reads the core. A window is one election timeout.
 *
 * @see "docs/adr/0020-slow-leader.md"
 */
final class Succession {
  /** Within this time, the peers report a fault that they have too. */
  private static final int SETTLING_WINDOWS = 3;

  private static final int LAST_WINDOWS_MASK = (1 << 10) - 1;
  private static final int EVIDENCE_WINDOWS_MIN = 8;
  private static final int RETRY_WINDOWS_MIN = 5;
  private static final int RETRY_WINDOWS_MAX = 600;

  /** A peer measures its disk once a second, whatever the election timeout is, and then reports. */
  private static final long SPACE_REPORT_NANOS = 1_500_000_000;

  private final RaftCore core;
  private final FitnessMonitor fitness;
  private final DelayWindows delays;
  private final Contenders contenders;
  private final int electionTicks;

  /** The voters that were asked to take over. The others are asked first. */
  private final Set<MemberId> asked = new HashSet<>();

  /** The waits after failed attempts outlast the term, because an attempt may cause an election. */
  private final Map<Reason, Retry> retries = new EnumMap<>(Reason.class);

  /** For a reason, one bit for each of the last windows, which is set if a voter was better. */
  private final Map<Reason, Integer> evidence = new EnumMap<>(Reason.class);

  private Tenure tenure = new Tenure(0, MemberId.NONE, false);
  private long ledTerm;
  private MemberId lastLeader = MemberId.NONE;
  private long nextWindowForData;
  private long windows;
  private long ticksWithoutDisk;
  private long windowsWithoutQuorum;

  private record Retry(long notBefore, long pause) {}

  Succession(RaftCore core, FitnessMonitor fitness, DelayWindows delays, int electionTicks) {
    this.core = core;
    this.fitness = fitness;
    this.delays = delays;
    this.electionTicks = electionTicks;
    this.contenders = new Contenders(core, fitness, electionTicks);
  }

  /** Notices a new leader. It must be called after each step of the core. */
  void stepped() {
    if (core.leader().isNone() || ledTerm == core.term()) {
      return;
    }
    // A leader that has removed itself cannot announce that no operator chose its successor.
    boolean mayBeChosen = core.campaignedOnRequest() && !core.membership().isRemoved(lastLeader);
    tenure = new Tenure(ledTerm, lastLeader, mayBeChosen);
    lastLeader = core.leader();
    ledTerm = core.term();
    evidence.clear();
    windowsWithoutQuorum = 0;
    if (core.role() != Role.LEADER) {
      asked.clear();
      retries.clear();
    }
  }

  /** Records that this member has met a new process of {@code peer}, whose code is still slow. */
  void started(MemberId peer) {
    contenders.started(peer);
  }

  /** Treats the current term as if an operator's transfer had just begun it. */
  void hold() {
    tenure = Tenure.confirmed();
  }

  /**
   * Counts a tick, and returns what this member must do now. It does nothing during a transfer,
   * whose target an operator may have chosen.
   *
   * @param ended the grade of the window that this tick ends
   * @param differs whether the member's data differs from the majority's
   */
  Optional<HandOver> tick(Optional<DelayWindows.Grade> ended, boolean differs) {
    contenders.tick();
    ticksWithoutDisk = core.canStore() ? 0 : ticksWithoutDisk + 1;
    windows += ended.isPresent() ? 1 : 0;
    if (core.role() != Role.LEADER) {
      return Optional.empty();
    }
    tenure.observe(fitness.table(), core);
    ended.ifPresent(this::countWindow);
    if (core.isTransferring()) {
      return Optional.empty();
    }
    Optional<HandOver> urgent =
        forQuorum().or(this::forDisk).or(() -> differs ? forData() : Optional.empty());
    return ended.isEmpty() || !core.canStore()
        ? urgent
        : urgent.or(this::forReach).or(this::forSlowness).or(this::forDistance);
  }

  /** Chooses the successor of a leader that stops. */
  Optional<HandOver> forStop() {
    return choose(Reason.STOPPING, one -> true, "it is stopping");
  }

  /** Whether this voter is to follow a leader that has removed itself. */
  boolean isBest(MemberId voter) {
    return contenders.best(one -> true).filter(best -> best.id().equals(voter)).isPresent();
  }

  private void countWindow(DelayWindows.Grade grade) {
    // A transfer fills the uplink of whoever leads, so the round trips then prove no distance.
    boolean isNearest = contenders.feedsLearner() || contenders.others().noneMatch(this::isNearer);
    record(Reason.DISTANCE, !isNearest);
    record(Reason.REACH, contenders.others().anyMatch(this::reachesMore));
    windowsWithoutQuorum = canCommit() ? 0 : windowsWithoutQuorum + 1;
    tenure.windowEnded(grade == DelayWindows.Grade.GOOD, isNearest, canCommit());
  }

  private boolean canCommit() {
    return core.membership().voters().stream()
            .filter(voter ->
                voter.equals(core.self())
                    ? core.canStore()
                    : !fitness.table().stuck().contains(voter))
            .count()
        >= core.membership().quorum();
  }

  /** This member refuses its vote to a shorter log, so the successor needs a quorum without it. */
  private Optional<HandOver> forQuorum() {
    if (windowsWithoutQuorum <= SETTLING_WINDOWS || canCommit()) {
      return Optional.empty();
    }
    // If no probe shows the fault, the voters that still get entries may share it.
    boolean isBlind = contenders.self().reach() >= core.membership().quorum();
    return attempt(
        Reason.NO_QUORUM,
        one ->
            one.mayLead()
                && hasQuorumWithoutLeader(one)
                && (!isBlind || (tenure.allowsBlindStepDown() && !one.keepsUp())),
        "its entries reach no quorum: check its network and the MTU");
  }

  private boolean hasQuorumWithoutLeader(Contender one) {
    return one.reached().orElse(List.of()).stream()
            .filter(voter -> !voter.equals(core.self()))
            .count()
        >= core.membership().quorum();
  }

  /**
   * A leader whose journal hangs needs a quorum that syncs in half the time for which it has
   * waited. It cannot store a vote, so the successor must reach a quorum without it. With a full
   * disk or log it can still vote, so in the end one voter does, which can then remove it.
   */
  private Optional<HandOver> forDisk() {
    if (core.canStore()) {
      return Optional.empty();
    }
    // The peers' reports may be from before their own disks filled, and a new term that no journal
    // takes would end the reads too.
    boolean isFull = core.disk() == DiskState.FULL;
    if (isFull && ticksWithoutDisk < delays.ticksIn(SPACE_REPORT_NANOS)) {
      return Optional.empty();
    }
    String cause = isFull ? "its disk is full" : core.stall().orElseThrow().message();
    if (isFull || core.stall().orElseThrow() == Stall.SNAPSHOT) {
      return contenders.formQuorum(Contender::mayLead)
              || ticksWithoutDisk > (long) SETTLING_WINDOWS * electionTicks
          ? choose(
              Reason.STORAGE,
              one -> one.mayLead() && !fitness.table().stuck().contains(one.id()),
              cause)
          : Optional.empty();
    }
    Predicate<Contender> storesWell =
        one -> one.condition().canStore() && 2 * one.ackTicks() < electionTicks + ticksWithoutDisk;
    return contenders.formQuorum(storesWell)
        ? choose(
            Reason.STORAGE,
            storesWell.and(one -> one.reached().isEmpty() || hasQuorumWithoutLeader(one)),
            cause)
        : Optional.empty();
  }

  private Optional<HandOver> forData() {
    if (windows < nextWindowForData) {
      return Optional.empty();
    }
    nextWindowForData = windows + SETTLING_WINDOWS;
    return choose(
        Reason.STORAGE, one -> one.condition().canStore(), "its data differs from the majority's");
  }

  private Optional<HandOver> forReach() {
    return isProven(Reason.REACH)
        ? attempt(
            Reason.REACH,
            one -> reachesMore(one) && tenure.allowsReturnTo(one.id()),
            "another member reaches more voters: check its links")
        : Optional.empty();
  }

  /** Without a fit quorum, commits would still wait for a slow member. */
  private Optional<HandOver> forSlowness() {
    return delays.isSlow() && tenure.allowsSlowness() && contenders.formQuorum(Contender::isFit)
        ? attempt(
            Reason.SLOWNESS,
            one -> one.isFit() && one.keepsUp() && !one.reachesFewerThan(contenders.self()),
            delays.explain())
        : Optional.empty();
  }

  /** The pauses of a slow member are part of its round trips, so they prove no distance. */
  private Optional<HandOver> forDistance() {
    return isProven(Reason.DISTANCE) && !delays.isSlow()
        ? attempt(
            Reason.DISTANCE,
            one -> isNearer(one) && one.keepsUp() && tenure.allowsDistance(one.id()),
            "another member reaches its quorum in half the time")
        : Optional.empty();
  }

  private boolean reachesMore(Contender one) {
    return one.mayLead()
        && one.keepsUp()
        && (one.isQuick() || delays.isSlow())
        && one.reach() > contenders.self().reach();
  }

  private boolean isNearer(Contender one) {
    return one.isQuick() && one.isClearlyNearerThan(contenders.self());
  }

  private void record(Reason reason, boolean holds) {
    evidence.put(
        reason, ((evidence.getOrDefault(reason, 0) << 1) | (holds ? 1 : 0)) & LAST_WINDOWS_MASK);
  }

  private boolean isProven(Reason reason) {
    return Integer.bitCount(evidence.getOrDefault(reason, 0)) >= EVIDENCE_WINDOWS_MIN;
  }

  /** Each attempt interrupts the writes, so the pause doubles until another member leads. */
  private Optional<HandOver> attempt(Reason reason, Predicate<Contender> isEligible, String cause) {
    Retry retry =
        retries.getOrDefault(
            reason,
            new Retry(0, reason == Reason.SLOWNESS ? RETRY_WINDOWS_MAX : RETRY_WINDOWS_MIN));
    Optional<HandOver> chosen =
        windows < retry.notBefore ? Optional.empty() : choose(reason, isEligible, cause);
    if (chosen.isPresent()) {
      retries.put(
          reason, new Retry(windows + retry.pause, Math.min(2 * retry.pause, RETRY_WINDOWS_MAX)));
    }
    return chosen;
  }

  private Optional<HandOver> choose(Reason reason, Predicate<Contender> isEligible, String cause) {
    Predicate<Contender> isNext = isEligible.and(one -> !asked.contains(one.id()));
    if (reason == Reason.STOPPING || contenders.others().noneMatch(isNext)) {
      asked.clear();
    }
    Optional<Contender> best = contenders.best(isNext);
    best.ifPresent(one -> asked.add(one.id()));
    return best.map(
        one -> new HandOver(reason, one.id(), cause, contenders.self().describe(), one.describe()));
  }
}
