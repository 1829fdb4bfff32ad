package io.conclave.member.loop;

import io.conclave.member.peer.Fitness.Condition;
import io.conclave.raft.core.MemberId;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What a leader knows about one voter that could lead, or about itself.
 *
 * @param ackTicks how long the voter has lately needed to acknowledge an entry
 * @param keepsUp whether no entry has waited an election timeout for its acknowledgement
 * @param isPrompt whether it has all committed entries, or is about to
 * @param reached the voters with a working disk that it reaches, including itself; empty without a
 *     current report
 * @param quorumMicros the round trip to its nearest quorum
 * @param warmth how long the leader has known its process, in coarse steps up to a limit
 */
record Contender(
    MemberId id,
    Condition condition,
    long matchIndex,
    long ackTicks,
    boolean keepsUp,
    boolean isPrompt,
    Optional<List<MemberId>> reached,
    OptionalLong quorumMicros,
    long warmth) {
  private static final long GAIN_MICROS_MIN = 20_000;

  /** The measurements of a member with occasional delays are less certain. */
  private static final long UNFIT_PENALTY_MICROS = 80_000;

  /** Returns the order in which successors are preferred, with the best last. */
  static Comparator<Contender> rankBeside(Contender leader) {
    return Comparator.comparing(Contender::mayLead)
        .thenComparing(Contender::keepsUp)
        .thenComparing(Contender::isQuick)
        .thenComparingInt(one -> one.reached.map(List::size).orElseGet(leader::reach))
        .thenComparing(Contender::isPrompt)
        .thenComparingLong(one ->
            -(one.quorumMicros.orElse(leader.quorumMicros.orElse(0)) + one.penaltyMicros())
                / GAIN_MICROS_MIN)
        .thenComparingLong(Contender::warmth)
        .thenComparingLong(Contender::matchIndex);
  }

  boolean mayLead() {
    return condition.canStore() && condition != Condition.UNREADY;
  }

  boolean isFit() {
    return condition == Condition.FIT;
  }

  boolean isQuick() {
    return isFit() || condition == Condition.USABLE;
  }

  int reach() {
    return reached.map(List::size).orElse(0);
  }

  boolean reachesFewerThan(Contender leader) {
    return reached.isPresent() && reach() < leader.reach();
  }

  /** Whether it reaches its quorum in half the time, and sooner by more than the noise. */
  boolean isClearlyNearerThan(Contender leader) {
    long ofLeader = leader.quorumMicros.orElse(0);
    long own = quorumMicros.orElse(ofLeader);
    return !reachesFewerThan(leader)
        && 2 * own <= ofLeader
        && ofLeader - own >= GAIN_MICROS_MIN + penaltyMicros();
  }

  private long penaltyMicros() {
    return isFit() ? 0 : UNFIT_PENALTY_MICROS;
  }

  /** Returns the figures for the log. */
  String describe() {
    return condition.name().toLowerCase(Locale.ROOT)
        + reached.map(voters -> ", voters in reach: " + voters.size()).orElse("")
        + (quorumMicros.isPresent()
            ? ", round trip to a quorum: " + quorumMicros.getAsLong() / 1000 + " ms"
            : "")
        + ", index: "
        + matchIndex;
  }
}
