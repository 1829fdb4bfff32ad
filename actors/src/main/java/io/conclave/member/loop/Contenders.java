package io.conclave.member.loop;

import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.PeerProgress;
import io.conclave.raft.core.RaftCore;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Collects a leader's facts about the voters, and times their acknowledgements. */
final class Contenders {
  /**
   * A few lucky pings on a lossy link must not make a successor look near. TCP repeats a packet
   * after this time.
   */
  private static final long LOSS_MICROS = 200_000;

  /** A new process has compiled its code after about this many election timeouts. */
  private static final int WARM_WINDOWS = 300;

  /** Processes that have started within this many election timeouts are alike. */
  private static final int WARMTH_STEP_WINDOWS = 5;

  private final RaftCore core;
  private final FitnessMonitor fitness;
  private final int electionTicks;
  private final Map<MemberId, Long> startedAt = new HashMap<>();
  private Map<MemberId, AckTimer> timers = Map.of();
  private long ticks;

  /** Times one entry after the other. */
  private record AckTimer(long awaitedIndex, long matchIndex, long ticks, long lastTicks) {
    static final AckTimer NONE = new AckTimer(0, 0, 0, 0);

    AckTimer tick(long match, long lastIndex) {
      return match < awaitedIndex
          ? new AckTimer(awaitedIndex, match, ticks + 1, lastTicks)
          : new AckTimer(lastIndex, match, 0, match == matchIndex ? lastTicks : ticks);
    }
  }

  Contenders(RaftCore core, FitnessMonitor fitness, int electionTicks) {
    this.core = core;
    this.fitness = fitness;
    this.electionTicks = electionTicks;
  }

  /** Records that this member has met a new process of {@code peer}. */
  void started(MemberId peer) {
    startedAt.put(peer, ticks);
  }

  void tick() {
    ticks++;
    startedAt.values().removeIf(tick -> ticks - tick >= (long) WARM_WINDOWS * electionTicks);
    Map<MemberId, AckTimer> next = new HashMap<>();
    for (PeerProgress peer : core.peers()) {
      next.put(
          peer.peer(), timerOf(peer.peer()).tick(peer.matchIndex(), core.lastPosition().index()));
    }
    timers = next;
  }

  Contender self() {
    return of(core.self(), core.lastPosition().index());
  }

  /** Returns the other voters that respond, or none unless this member leads. */
  Stream<Contender> others() {
    return core.peers().stream()
        .filter(peer -> peer.active() && core.membership().isVoter(peer.peer()))
        .map(peer -> of(peer.peer(), peer.matchIndex()));
  }

  /** Whether a learner that responds has waited an election timeout for an entry. */
  boolean feedsLearner() {
    return core.peers().stream()
        .filter(peer -> peer.active() && core.membership().isLearner(peer.peer()))
        .anyMatch(peer -> timerOf(peer.peer()).ticks >= electionTicks);
  }

  Optional<Contender> best(Predicate<Contender> isEligible) {
    return others().filter(isEligible).max(Contender.rankBeside(self()));
  }

  /** Whether such voters form a quorum without this member. */
  boolean formQuorum(Predicate<Contender> counts) {
    return others().filter(counts).count() >= core.membership().quorum();
  }

  private Contender of(MemberId id, long matchIndex) {
    FitnessTable table = fitness.table();
    AckTimer timer = timerOf(id);
    return new Contender(
        id,
        table.conditionOf(id),
        matchIndex,
        Math.max(timer.ticks, timer.lastTicks),
        timer.ticks < electionTicks,
        timer.ticks <= 1 || matchIndex >= core.commitIndex(),
        table.of(id).map(report -> table.reachedBy(id, core.membership().voters())),
        table.quorumMicros(id, core.membership(), id.equals(core.self()) ? 0 : LOSS_MICROS),
        windowsSinceStart(id) / WARMTH_STEP_WINDOWS);
  }

  private long windowsSinceStart(MemberId peer) {
    Long tick = startedAt.get(peer);
    return tick == null ? WARM_WINDOWS : (ticks - tick) / electionTicks;
  }

  private AckTimer timerOf(MemberId peer) {
    return timers.getOrDefault(peer, AckTimer.NONE);
  }
}
