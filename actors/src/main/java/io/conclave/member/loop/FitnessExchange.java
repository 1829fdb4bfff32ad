package io.conclave.member.loop;

import io.conclave.member.peer.PeerMessage.FitnessReport;
import io.conclave.raft.core.MemberId;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Tells the leader that this member is fit to replace it, and collects such reports of others. A
 * member that sends none, like one of an earlier release, is unfit.
 */
final class FitnessExchange {
  private static final int VALID_INTERVALS = 3;

  private final BiConsumer<MemberId, FitnessReport> send;
  private final long intervalNanos;
  private final Map<MemberId, Long> arrivals = new HashMap<>();
  private boolean reportedFit;
  private long reportedNanos;

  FitnessExchange(BiConsumer<MemberId, FitnessReport> send, long intervalNanos) {
    this.send = send;
    this.intervalNanos = intervalNanos;
  }

  /**
   * Reports fitness once per interval, and its end at once: with a short election timeout, a leader
   * finds itself slow before a report expires.
   */
  void tick(boolean isFit, MemberId leader, long now) {
    arrivals.values().removeIf(arrival -> now - arrival >= VALID_INTERVALS * intervalNanos);
    if (isFit != reportedFit || (isFit && now - reportedNanos >= intervalNanos)) {
      reportedFit = isFit;
      reportedNanos = now;
      send.accept(leader, new FitnessReport(isFit));
    }
  }

  void received(MemberId from, FitnessReport report, long now) {
    if (report.fit()) {
      arrivals.put(from, now);
    } else {
      arrivals.remove(from);
    }
  }

  boolean isFit(MemberId peer) {
    return arrivals.containsKey(peer);
  }
}
