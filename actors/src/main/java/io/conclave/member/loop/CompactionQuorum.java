package io.conclave.member.loop;

import io.conclave.keyspace.CompactionPolicy;
import io.conclave.keyspace.CompactionPolicy.Due;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.PeerMessage;
import io.conclave.member.peer.PeerMessage.CompactionNeed;
import io.conclave.raft.core.MemberId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * Limits a compaction for lack of space to what a quorum needs. A member that is short of space
 * asks the voters for their needs, and drops no history for which a quorum of them has room.
 */
final class CompactionQuorum {
  /** The need of a member that cannot store anything. */
  static final long EVERYTHING = Long.MAX_VALUE;

  /** An older need is ignored, because the shortage may have passed. */
  static final long FRESH_NANOS = 2_000_000_000L;

  /** A voter that does not respond is assumed to have room for this long, as during a restart. */
  static final long PATIENCE_NANOS = 300_000_000_000L;

  /** The patience of a member that may run out of heap, which could cost the quorum. */
  static final long URGENT_PATIENCE_NANOS = 5_000_000_000L;

  private final MemberId self;
  private final long intervalNanos;
  private final BiConsumer<MemberId, PeerMessage> send;
  private final Map<MemberId, Need> needs = new HashMap<>();

  /** The time of the first question that each voter has not answered. */
  private final Map<MemberId, Long> unansweredSince = new HashMap<>();

  private long nextQuestionNanos;

  private record Need(long revision, long receivedNanos) {}

  /**
   * @param intervalNanos the time between two questions
   */
  CompactionQuorum(
      MemberId self, long intervalNanos, long nowNanos, BiConsumer<MemberId, PeerMessage> send) {
    this.self = self;
    this.intervalNanos = intervalNanos;
    this.nextQuestionNanos = nowNanos;
    this.send = send;
  }

  /**
   * @param ownNeed computes the revision to which this member needs the history to be compacted
   */
  void received(MemberId from, CompactionNeed need, LongSupplier ownNeed, long nowNanos) {
    needs.put(from, new Need(need.revision(), nowNanos));
    unansweredSince.remove(from);
    if (need.asks()) {
      send.accept(from, new CompactionNeed(false, ownNeed.getAsLong()));
    }
  }

  /** Returns the part of a compaction that this member may propose now, and asks for the rest. */
  Optional<Due> allowed(Due due, KeySpace tree, boolean isUrgent, long nowNanos) {
    if (due.reason() == CompactionPolicy.Reason.RETENTION) {
      return Optional.of(due);
    }
    List<MemberId> voters = tree.membership().voters();
    if (nowNanos - nextQuestionNanos >= 0) {
      ask(voters, due.revision(), nowNanos);
    }
    long needed =
        voters.stream()
            .mapToLong(
                voter -> voter.equals(self) ? due.revision() : needOf(voter, isUrgent, nowNanos))
            .sorted()
            .skip(tree.membership().quorum() - 1)
            .findFirst()
            .orElse(0);
    return due.limitedTo(needed, tree.changes());
  }

  private void ask(List<MemberId> voters, long revision, long nowNanos) {
    if (nowNanos - nextQuestionNanos > FRESH_NANOS) {
      unansweredSince.clear(); // The silence was during an earlier shortage.
    }
    nextQuestionNanos = nowNanos + intervalNanos;
    needs.keySet().retainAll(voters);
    for (MemberId voter : voters) {
      if (!voter.equals(self)) {
        unansweredSince.putIfAbsent(voter, nowNanos);
        send.accept(voter, new CompactionNeed(true, revision));
      }
    }
  }

  private long needOf(MemberId voter, boolean isUrgent, long nowNanos) {
    long patienceNanos = isUrgent ? URGENT_PATIENCE_NANOS : PATIENCE_NANOS;
    if (nowNanos - unansweredSince.getOrDefault(voter, nowNanos) > patienceNanos) {
      return EVERYTHING;
    }
    Need need = needs.get(voter);
    return need != null && nowNanos - need.receivedNanos <= FRESH_NANOS ? need.revision : 0;
  }
}
