package io.conclave.member.loop;

import io.conclave.member.peer.PeerMessage.StuckReport;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.PeerProgress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Decides which members take no part in commits. Heartbeats have their own connection and are
 * small, so they may pass where entries do not. Only the leader sees that, and the followers adopt
 * its verdict. Raft does not depend on it.
 *
 * <p>Time is counted in rounds, so that a pause of this process counts against no peer. Not
 * thread-safe.
 */
public final class StuckPeers {
  /** The interval between two calls of {@link #lead} or {@link #follow}. */
  public static final long ROUND_MILLIS = 500;

  private static final int PATIENCE_ELECTION_TIMEOUTS = 5;
  private static final int PATIENCE_ROUNDS_MIN = 10;

  /**
   * A report is valid this long. A member that has just returned gets as long to prove it wrong.
   */
  private static final int REPORT_ROUNDS = 4;

  private final MemberId self;
  private final long patienceRounds;
  private Map<MemberId, Standstill> standstills = Map.of();
  private Set<MemberId> stuck = Set.of();
  private MemberId reporter = MemberId.NONE;
  private Set<MemberId> reported = Set.of();
  private long reportAge;
  private long roundsListed;

  private record Standstill(PeerProgress progress, long deliveries, long rounds) {}

  public StuckPeers(MemberId self, long electionMillis) {
    this.self = self;
    this.patienceRounds =
        Math.max(PATIENCE_ROUNDS_MIN, PATIENCE_ELECTION_TIMEOUTS * electionMillis / ROUND_MILLIS);
  }

  /**
   * Runs a round on the leader, and returns the report for the followers if they need one.
   *
   * @param deliveries a count that grows while the connection for entries and snapshots to a peer
   *     moves, so that a long transfer is progress
   */
  public Optional<StuckReport> lead(
      List<PeerProgress> peers, long lastIndex, ToLongFunction<MemberId> deliveries) {
    Map<MemberId, Standstill> next = new HashMap<>();
    for (PeerProgress peer : peers) {
      if (!peer.active() || peer.matchIndex() < lastIndex) {
        long delivered = peer.active() ? deliveries.applyAsLong(peer.peer()) : 0;
        long rounds =
            Optional.ofNullable(standstills.get(peer.peer()))
                .filter(old -> old.progress.equals(peer) && old.deliveries == delivered)
                .map(old -> old.rounds + 1)
                .orElse(0L);
        next.put(peer.peer(), new Standstill(peer, delivered, rounds));
      }
    }
    boolean hadAny = !stuck.isEmpty();
    standstills = next;
    reported = Set.of();
    stuck =
        next.values().stream()
            .filter(each -> each.rounds >= patienceRounds)
            .map(each -> each.progress.peer())
            .collect(Collectors.toUnmodifiableSet());
    return hadAny || !stuck.isEmpty() ? Optional.of(new StuckReport(stuck)) : Optional.empty();
  }

  public void received(MemberId from, StuckReport report) {
    reporter = from;
    reported = report.members();
    reportAge = 0;
  }

  /** Runs a round on a member that does not lead. */
  public void follow(MemberId leader) {
    standstills = Map.of();
    if (++reportAge > REPORT_ROUNDS || !reporter.equals(leader)) {
      reported = Set.of();
    }
    roundsListed = reported.contains(self) ? roundsListed + 1 : 0;
    stuck =
        reported.stream()
            .filter(member -> !member.equals(self) || roundsListed > REPORT_ROUNDS)
            .collect(Collectors.toUnmodifiableSet());
  }

  /** Discards a verdict that a new commit has disproved. The next rounds judge again. */
  public void disproved() {
    stuck = Set.of();
    reported = Set.of();
    roundsListed = 0;
  }

  /** Returns the result of the last round. It includes the members that are down. */
  public Set<MemberId> current() {
    return stuck;
  }
}
