package io.conclave.member.loop;

import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.PeerMessage.FitnessReport;
import io.conclave.raft.core.MemberId;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/** Sends this member's {@link Fitness} to all peers, and collects theirs. It needs no leader. */
final class FitnessExchange {
  private static final int VALID_INTERVALS = 3;

  private final BiConsumer<MemberId, FitnessReport> send;
  private final long intervalNanos;
  private final Map<MemberId, Arrival> arrivals = new HashMap<>();

  /** The last report of each learner, however old it is. */
  private final Map<MemberId, Arrival> ofLearners = new HashMap<>();

  private final Map<MemberId, Long> unheardSince = new HashMap<>();
  private Optional<Fitness> reported = Optional.empty();
  private long reportedNanos;

  private record Arrival(Fitness fitness, long nanos) {}

  FitnessExchange(BiConsumer<MemberId, FitnessReport> send, long intervalNanos) {
    this.send = send;
    this.intervalNanos = intervalNanos;
  }

  /** Reports once per interval, and a change at once. */
  void tick(Fitness own, Collection<MemberId> members, long now) {
    arrivals.values().removeIf(arrival -> now - arrival.nanos >= VALID_INTERVALS * intervalNanos);
    ofLearners.keySet().retainAll(members);
    if (reported.map(own::isNewsAfter).orElse(true) || now - reportedNanos >= intervalNanos) {
      reported = Optional.of(own);
      reportedNanos = now;
      var report = new FitnessReport(own);
      members.forEach(member -> send.accept(member, report));
    }
  }

  void received(MemberId from, Fitness fitness, long now) {
    var arrival = new Arrival(fitness, now);
    arrivals.put(from, arrival);
    if (fitness.behindMillis().isPresent()) {
      ofLearners.put(from, arrival);
    } else {
      ofLearners.remove(from);
    }
  }

  /** Returns the time after which the next report of a peer is overdue. */
  long silenceNanos() {
    return intervalNanos * 3 / 2;
  }

  /**
   * Returns how far each learner is behind. A silent one may lack every write since its report. If
   * it has sent none, the time counts from the first call that names it.
   */
  Map<MemberId, Long> behindMillis(Collection<MemberId> learners, long now) {
    Map<MemberId, Long> behind = new HashMap<>();
    unheardSince.keySet().retainAll(learners);
    for (MemberId learner : learners) {
      if (ofLearners.containsKey(learner) || arrivals.containsKey(learner)) {
        unheardSince.remove(learner);
      } else {
        long silent = now - unheardSince.computeIfAbsent(learner, id -> now);
        if (silent > silenceNanos()) {
          behind.put(learner, silent / 1_000_000);
        }
      }
    }
    ofLearners.forEach((learner, last) ->
        behind.put(
            learner,
            last.fitness.behindMillis().orElseThrow()
                + (now - last.nanos > silenceNanos() ? (now - last.nanos) / 1_000_000 : 0)));
    return behind;
  }

  /** Returns the current report of a peer. */
  Optional<Fitness> of(MemberId peer) {
    return Optional.ofNullable(arrivals.get(peer)).map(Arrival::fitness);
  }
}
