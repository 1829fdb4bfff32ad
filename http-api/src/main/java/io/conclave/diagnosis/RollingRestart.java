package io.conclave.diagnosis;

import io.conclave.cluster.MemberStatus;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.cluster.MemberStatus.Role;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Tells operators whether the next member of a rolling upgrade or rollback may be stopped. */
public final class RollingRestart {
  private RollingRestart() {}

  /** Returns the verdict. A member whose state is unknown counts against a stop. */
  public static String note(List<MemberReport> members) {
    String obstacles =
        members.stream()
            .flatMap(one -> obstacle(one, members).map(text -> one.title() + " " + text).stream())
            .sorted()
            .collect(Collectors.joining("; "));
    if (!obstacles.isEmpty()) {
      return "do not stop a member yet: " + obstacles + ".";
    }
    if (members.stream().filter(MemberReport::votes).count() < 3) {
      return "the cluster has fewer than three voters, so writes fail while one of them restarts.";
    }
    if (Margin.mayFail(members) <= 0) {
      return "do not stop a member yet: a link between the members is broken or interrupted.";
    }
    return new SpareDisks(members).count() <= 0
        ? "it is safe to stop one member now, but writes may then wait for a slow disk."
        : "it is safe to stop one member now.";
  }

  private static Optional<String> obstacle(MemberReport member, List<MemberReport> members) {
    if (!member.isStarted()) {
      return Optional.of("has never started");
    }
    // The peers of a member that has just stopped still report it as running.
    if (!member.contact().responded()) {
      return Optional.of("does not respond");
    }
    if (member.current().isEmpty()) {
      return Optional.of("reports no status");
    }
    MemberStatus status = member.current().orElseThrow();
    if (status.role() == Role.NO_LEADER) {
      return Optional.of("knows no leader");
    }
    Optional<MemberFault> fault = MemberFault.of(member);
    if (fault.isPresent()) {
      return fault.map(MemberFault::text);
    }
    if (status.get(Figure.WAITS).orElse(0) != 0) {
      return Optional.of("waits for a recovery");
    }
    if (status.get(Figure.CERTIFICATE_SECONDS).orElse(0) < 0) {
      return Optional.of("would not start with its expired certificate");
    }
    boolean isStarting = status.get(Figure.NEW_FORMATS).isEmpty();
    return isStarting || Diagnosis.lag(member, members).orElse(Long.MAX_VALUE) > Diagnosis.LAG_MAX
        ? Optional.of("is not known to have caught up")
        : Optional.empty();
  }
}
