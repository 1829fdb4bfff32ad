package io.conclave.member.loop;

import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.Fitness.Condition;
import io.conclave.raft.core.DiskState;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.PeerProgress;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.Role;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/** Judges this member and its peers at each tick, and keeps the {@link FitnessTable}. */
final class FitnessMonitor {
  /** A peer is stuck after this many periods. */
  private static final int PATIENCE = 5;

  private final RaftCore core;
  private final MemberPort port;
  private final DelayWindows delays;
  private final FitnessExchange exchange;
  private final StuckPeers stuckPeers;
  private final OwnLag lag;
  private final long periodTicks;
  private FitnessTable table = FitnessTable.EMPTY;
  private Fitness.Departure departure = Fitness.Departure.NONE;
  private long appliedIndex;
  private long commitIndex;
  private long ticksBehind;
  private long awaitedCommit;
  private long ticksAwaited;
  private boolean isLagging;
  private long ticksWithoutCommit;

  /** A period is an election timeout, or the interval of the reports if that is longer. */
  FitnessMonitor(
      long periodTicks,
      RaftCore core,
      MemberPort port,
      DelayWindows delays,
      FitnessExchange exchange,
      long newestEntryNanos) {
    this.lag = new OwnLag(millis(newestEntryNanos), millis(exchange.silenceNanos()));
    this.core = core;
    this.port = port;
    this.delays = delays;
    this.exchange = exchange;
    this.periodTicks = periodTicks;
    this.stuckPeers = new StuckPeers(PATIENCE * periodTicks);
  }

  void tick(boolean isReady, long now) {
    Set<MemberId> members = core.membership().members().keySet();
    Map<MemberId, Fitness> reports = new HashMap<>();
    Map<MemberId, Fitness.Link> links = new HashMap<>();
    for (MemberId member : members) {
      if (!member.equals(core.self())) {
        exchange.of(member).ifPresent(report -> reports.put(member, report));
        port.linkTo(member).ifPresent(link -> links.put(member, link));
      }
    }
    // A member whose disk takes nothing still receives data.
    Set<MemberId> stuck =
        stuckPeers.tick(
            core.peers(),
            core.lastPosition().index(),
            peer -> table.conditionOf(peer).canStore() ? port.deliveriesTo(peer) : 0);
    Set<MemberId> withoutDisk = new HashSet<>(reports.keySet());
    withoutDisk.removeIf(peer -> table.conditionOf(peer).canStore());
    OptionalLong behind = lag.millis(core.durableCommit(), !core.leader().isNone(), millis(now));
    ticksWithoutCommit =
        commitIndex == core.commitIndex() && awaitsQuorum() ? ticksWithoutCommit + 1 : 0;
    var own =
        new Fitness(
            condition(isReady),
            links,
            stuck,
            withoutDisk,
            core.commitIndex(),
            departure,
            ticksWithoutCommit > PATIENCE * periodTicks,
            core.membership().isLearner(core.self()) ? behind : OptionalLong.empty());
    reports.put(core.self(), own);
    exchange.tick(own, members, now);
    Fitness leader = reports.getOrDefault(core.leader(), own);
    countTicksBehind(leader);
    Map<MemberId, Long> learners = exchange.behindMillis(core.membership().standbys(), now);
    own.behindMillis().ifPresent(millis -> learners.put(core.self(), millis));
    learners.keySet().removeIf(core.membership()::isVoter);
    table = new FitnessTable(reports, leader.stuck(), ticksBehind > periodTicks, learners);
  }

  void received(MemberId from, Fitness report, long now) {
    exchange.received(from, report, now);
    if (from.equals(core.leader())) {
      lag.leaderReported(report.commitIndex(), millis(now));
    }
  }

  private static long millis(long nanos) {
    return Math.floorDiv(nanos, 1_000_000);
  }

  /**
   * Whether this member leads, and no quorum of responding voters has stored its whole log. A full
   * disk has its own alarm, and must not keep clients from reading.
   */
  private boolean awaitsQuorum() {
    if (core.role() != Role.LEADER) {
      return false;
    }
    long last = core.lastPosition().index();
    long ready = core.commitIndex() == last || core.disk() != DiskState.HUNG ? 1 : 0;
    for (PeerProgress peer : core.peers()) {
      boolean isReady =
          (peer.active() && peer.matchIndex() == last)
              || table.conditionOf(peer.peer()) == Condition.FULL;
      ready += isReady && core.membership().isVoter(peer.peer()) ? 1 : 0;
    }
    return ready < core.membership().quorum();
  }

  /**
   * A member with a hung disk is stuck, but for a while it still serves what the others commit. A
   * stuck member with a sound disk may receive entries too, but nothing from it reaches its leader.
   */
  private void countTicksBehind(Fitness leader) {
    boolean isBehind =
        leader.stuck().contains(core.self())
            && (core.canStore()
                || (appliedIndex == core.appliedIndex()
                    && commitIndex == core.commitIndex()
                    && appliedIndex < leader.commitIndex()));
    appliedIndex = core.appliedIndex();
    commitIndex = core.commitIndex();
    ticksBehind = isBehind ? ticksBehind + 1 : 0;
    if (appliedIndex >= awaitedCommit || core.leader().isNone()) {
      awaitedCommit = leader.commitIndex();
      isLagging &= ticksAwaited > periodTicks;
      ticksAwaited = 0;
    } else {
      isLagging |= ++ticksAwaited > PATIENCE * periodTicks;
    }
  }

  private Condition condition(boolean isReady) {
    if (!core.canStore()) {
      return core.disk() == DiskState.HUNG ? Condition.HUNG : Condition.FULL;
    }
    if (!isReady) {
      return Condition.UNREADY;
    }
    if (isLagging && core.role() != Role.LEADER) {
      return Condition.LAGGING;
    }
    if (delays.isSlow()) {
      return delays.isStarved() ? Condition.STARVED : Condition.SLOW;
    }

    return delays.isPunctual() ? Condition.FIT : Condition.USABLE;
  }

  /** Tells the peers at once why this leader leaves, because it may be about to stop. */
  void announce(Fitness.Reason reason, long now) {
    departure = new Fitness.Departure(core.term(), reason);
    table
        .of(core.self())
        .ifPresent(
            own -> exchange.tick(own.with(departure), core.membership().members().keySet(), now));
  }

  FitnessTable table() {
    return table;
  }
}
