package io.conclave.raft.core;

import java.util.Optional;

/**
 * Transfers leadership (thesis §3.10). The leader refuses new proposals, brings the target up to
 * date and sends it TimeoutNow. If the target has not taken over after an election timeout, the
 * leader resumes normal operation.
 */
final class LeadershipTransfer {
  private final MemberState member;
  private final Replication replication;

  private MemberId target = MemberId.NONE;
  private long ticks;
  private boolean timeoutNowSent;

  LeadershipTransfer(MemberState member, Replication replication) {
    this.member = member;
    this.replication = replication;
  }

  boolean isUnderWay() {
    return !target.isNone();
  }

  /**
   * Starts a transfer. Only a request that names another target replaces one in progress. Naming
   * this leader cancels it, unless its target was already told to campaign.
   *
   * @param wanted the target, or {@link MemberId#NONE} for the most up-to-date voter; a target that
   *     is not a voter is ignored
   */
  void begin(MemberId wanted) {
    if (wanted.equals(member.self)) {
      if (!timeoutNowSent) {
        target = MemberId.NONE;
      }
      return;
    }
    if (isUnderWay() && (wanted.isNone() || wanted.equals(target))) {
      return;
    }
    Optional<MemberId> chosen = wanted.isNone() ? replication.bestSuccessor() : Optional.of(wanted);
    if (chosen.isPresent() && member.membership().isVoter(chosen.get())) {
      target = chosen.get();
      ticks = 0;
      timeoutNowSent = false;
    }
  }

  void elapse(long elapsedTicks) {
    ticks += elapsedTicks;
    if (isUnderWay() && ticks >= member.options.timing().electionTicks()) {
      target = MemberId.NONE;
    }
  }

  /** Sends TimeoutNow to the target as soon as it has the whole log. */
  void flush() {
    if (!isUnderWay() || timeoutNowSent) {
      return;
    }
    Optional<Progress> progress = replication.of(target);
    if (progress.isPresent() && progress.get().match() == member.log.lastIndex()) {
      timeoutNowSent = true;
      sendTimeoutNow(target);
    }
  }

  /** Sends TimeoutNow to {@code successor}, whether or not it has the whole log. */
  void sendTimeoutNow(MemberId successor) {
    member.send(successor, new RaftMessage.TimeoutNow(member.term()));
  }
}
