package io.conclave.member.loop;

import io.conclave.member.peer.Fitness.Reason;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftCore;
import java.util.Comparator;
import java.util.Optional;

/**
 * Records how one term's leader came into office, and for which reasons it may therefore leave. A
 * fault that has followed the leadership would follow it again.
 */
final class Tenure {
  private static final int GOOD_WINDOWS_OWED = 600;
  private static final int NEAR_WINDOWS_OWED = 60;
  private static final int COMMITTING_WINDOWS_OWED = 30;

  private final long previousTerm;
  private Optional<Reason> origin;
  private MemberId predecessor;
  private long goodWindows;
  private long nearWindows;
  private long committingWindows;
  private long windowsOfSoundPredecessor;

  /**
   * Begins a term. A transfer counts as an operator's until the predecessor gives another reason.
   *
   * @param previousTerm the last term in which this member knew a leader
   */
  Tenure(long previousTerm, MemberId previousLeader, boolean isByTransfer) {
    this.predecessor = previousLeader;
    this.previousTerm = Math.max(1, previousTerm);
    this.origin = isByTransfer ? Optional.of(Reason.OPERATOR) : Optional.empty();
  }

  /** Returns the tenure of a leader that an operator has named to keep it. */
  static Tenure confirmed() {
    return new Tenure(Long.MAX_VALUE, MemberId.NONE, true);
  }

  /** Reads why the predecessor has left, and how it fares. */
  void observe(FitnessTable table, RaftCore core) {
    if (!table.conditionOf(predecessor).canStore()) {
      windowsOfSoundPredecessor = 0;
    }

    table.reports().entrySet().stream()
        .filter(report ->
            !report.getKey().equals(core.self())
                && report.getValue().departure().term() >= previousTerm)
        .max(Comparator.comparingLong(report -> report.getValue().departure().term()))
        .filter(report ->
            core.campaignedOnRequest() || report.getValue().departure().reason() != Reason.OPERATOR)
        .ifPresent(report -> {
          predecessor = report.getKey();
          origin = Optional.of(report.getValue().departure().reason());
        });
  }

  void windowEnded(boolean wasGood, boolean wasNearest, boolean couldCommit) {
    windowsOfSoundPredecessor++;
    goodWindows += wasGood ? 1 : 0;
    nearWindows += wasNearest ? 1 : 0;
    committingWindows += couldCommit ? 1 : 0;
  }

  boolean allowsSlowness() {
    return origin.isEmpty()
        || began(Reason.STOPPING)
        || began(Reason.REACH)
        || began(Reason.DISTANCE)
        || goodWindows >= GOOD_WINDOWS_OWED;
  }

  /** A disk that stalls now and then must not get the leadership back in between. */
  boolean allowsReturnTo(MemberId successor) {
    return !began(Reason.STORAGE)
        || !successor.equals(predecessor)
        || windowsOfSoundPredecessor >= GOOD_WINDOWS_OWED;
  }

  boolean allowsDistance(MemberId successor) {
    if (began(Reason.OPERATOR)
        || !allowsReturnTo(successor)
        || (began(Reason.SLOWNESS) && successor.equals(predecessor))) {
      return false;
    }
    return !(began(Reason.DISTANCE) || began(Reason.SLOWNESS)) || nearWindows >= NEAR_WINDOWS_OWED;
  }

  /** Whether it may step down although its links seem no worse than those of the others. */
  boolean allowsBlindStepDown() {
    return !began(Reason.NO_QUORUM) || committingWindows >= COMMITTING_WINDOWS_OWED;
  }

  private boolean began(Reason reason) {
    return origin.equals(Optional.of(reason));
  }
}
