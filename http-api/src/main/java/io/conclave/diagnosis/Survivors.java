package io.conclave.diagnosis;

import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.raft.core.DiskState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Advises how to continue with the members that still run after the quorum is lost. */
final class Survivors {
  private static final String QUORUM_LOST = "\"Quorum lost for good\" in docs/recovery.md";
  private static final String DISASTER = "\"After a disaster\" in docs/operate/two-sites.md";

  private Survivors() {}

  /** Returns a finding with the procedure and, if a member runs, one on the member to force. */
  static List<String> findings(List<MemberReport> members) {
    List<MemberReport> started = members.stream().filter(MemberReport::isStarted).toList();
    List<MemberReport> running = started.stream().filter(MemberReport::runs).toList();
    // A single learner is no site that could take over.
    boolean isLeftToSecondSite =
        !running.isEmpty()
            && running.stream().allMatch(MemberReport::isLearner)
            && started.stream().filter(MemberReport::isLearner).count() > 1;
    String procedure =
        "if these members are lost for good, follow %s."
            .formatted(isLeftToSecondSite ? DISASTER : QUORUM_LOST);
    return Stream.concat(Stream.of(procedure), choice(running).stream()).toList();
  }

  private static Optional<String> choice(List<MemberReport> running) {
    // A member that has restarted without a quorum may get no status from its peers.
    String unknown =
        MemberReport.titles(running, one -> one.current(Figure.LAST_LOG_INDEX).isEmpty());
    if (!unknown.isEmpty()) {
      return Optional.of(
          ("the newest log is unknown without the status of %s: before a forced start, run"
                  + " 'conclavectl doctor' where it reaches all running members.")
              .formatted(unknown));
    }
    String differing = MemberReport.titles(running, Diagnosis::hasOtherData);
    return running.stream()
        .filter(one -> !Diagnosis.hasOtherData(one))
        .max(
            byLog()
                .thenComparing(MemberReport::votes)
                .thenComparing(one -> one.disk() == DiskState.HEALTHY)
                .thenComparing(MemberReport::title, Comparator.reverseOrder()))
        .map(chosen ->
            "of the running members, %s%s has the newest log, so choose it for a forced start.%s"
                .formatted(
                    chosen.isLearner() ? "the learner " : "",
                    chosen.title(),
                    differing.isEmpty()
                        ? ""
                        : " This leaves out " + differing + ", whose data differs."));
  }

  /**
   * Orders logs as an election does. A forced start keeps the whole log, and the last acknowledged
   * writes lie beyond a follower's commit index.
   */
  private static Comparator<MemberReport> byLog() {
    return by(Figure.LAST_LOG_TERM).thenComparing(by(Figure.LAST_LOG_INDEX));
  }

  private static Comparator<MemberReport> by(Figure figure) {
    return Comparator.comparingLong(one -> one.current(figure).orElse(0));
  }
}
