package io.conclave.member.loop;

import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.PeerProgress;
import io.conclave.raft.core.RaftCore;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides when a slow leader hands over, and to which voter. It only reads the core.
 *
 * @see "docs/adr/0020-slow-leader.md"
 */
final class Succession {
  private static final int HOLD_WINDOWS = 600;
  private static final int RETRY_WINDOWS = 600;

  private final RaftCore core;
  private final Predicate<MemberId> isFit;
  private long term;
  private int goodWindowsOwed;
  private int windowsUntilRetry;
  private MemberId attempted = MemberId.NONE;
  private long lastIndexAtWindowStart;

  Succession(RaftCore core, Predicate<MemberId> isFit) {
    this.core = core;
    this.isFit = isFit;
  }

  /** Treats the current term as if a transfer had just begun it. */
  void hold() {
    term = core.term();
    goodWindowsOwed = HOLD_WINDOWS;
  }

  /** Counts a window, and returns the voter to which this member must now hand over, if any. */
  Optional<MemberId> windowEnded(DelayWindows.Grade grade, boolean isSlow) {
    count(grade);
    long matchMin = lastIndexAtWindowStart;
    lastIndexAtWindowStart = core.lastPosition().index();
    if (!isSlow
        || goodWindowsOwed > 0
        || windowsUntilRetry > 0
        || fitVoters().count() < core.membership().quorum()) {
      return Optional.empty();
    }
    Optional<MemberId> successor = fitSuccessor(matchMin);
    if (successor.isPresent()) {
      attempted = successor.get();
      windowsUntilRetry = RETRY_WINDOWS;
    }
    return successor;
  }

  private void count(DelayWindows.Grade grade) {
    if (term != core.term()) {
      term = core.term();
      goodWindowsOwed = core.campaignedOnRequest() ? HOLD_WINDOWS : 0;
    } else if (grade == DelayWindows.Grade.GOOD && goodWindowsOwed > 0) {
      goodWindowsOwed--;
    }
    // The wait outlasts the term, because a failed attempt may itself cause an election.
    boolean hasSucceeded = core.leader().equals(attempted);
    windowsUntilRetry = hasSucceeded ? 0 : Math.max(0, windowsUntilRetry - 1);
  }

  /**
   * Returns the fit voter with the longest log, if that reaches {@code matchMin}. There is none
   * during a transfer, whose target an operator may have chosen.
   */
  private Optional<MemberId> fitSuccessor(long matchMin) {
    return fitVoters()
        .max(Comparator.comparingLong(PeerProgress::matchIndex))
        .filter(best -> best.matchIndex() >= matchMin && !core.isTransferring())
        .map(PeerProgress::peer);
  }

  /** Returns no voters unless this member leads. */
  private Stream<PeerProgress> fitVoters() {
    return core.peers().stream()
        .filter(each -> each.active() && core.membership().isVoter(each.peer()))
        .filter(each -> isFit.test(each.peer()));
  }
}
