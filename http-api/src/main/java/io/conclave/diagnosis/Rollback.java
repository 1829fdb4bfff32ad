package io.conclave.diagnosis;

import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.cluster.MemberStatus.Role;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Tells operators how a cluster can return to the previous release. */
public final class Rollback {
  private static final String BY_RESTORE =
      " A file from 'snapshot save' restores in that release (docs/upgrade.md).";

  private Rollback() {}

  /**
   * Says which ways back are open. It is empty for a cluster without a hold that has the new
   * formats or only one version, which may never have run another release.
   */
  public static Optional<String> note(List<MemberReport> members) {
    boolean isHeld = members.stream().anyMatch(member -> reports(member, Figure.HOLDS_VERSION, 1));
    boolean isMixed =
        members.stream().map(MemberReport::version).filter(one -> !one.isEmpty()).distinct().count()
            > 1;
    if (!isHeld && (isClosed(members) || !isMixed)) {
      return Optional.empty();
    }
    return Optional.of(
        "the way back to the previous release of Conclave, member by member, "
            + rolling(members)
            + BY_RESTORE);
  }

  /** Returns the warning for a member whose hold began after the cluster's version had risen. */
  public static String lateHold(String member) {
    return "--hold-version came too late on "
        + member
        + ", because the cluster already uses formats that the previous release cannot read:"
        + " remove the flag."
        + BY_RESTORE;
  }

  /**
   * Names the holds that came too late. A member that has been rolled back reports its hold as late
   * for the release before its own, which does not matter while the way back to it is open.
   */
  static List<String> findings(List<MemberReport> members) {
    return members.stream()
        .filter(member -> reports(member, Figure.HOLDS_VERSION, 1))
        .filter(member -> reports(member, Figure.NEW_FORMATS, 1) && !isOpen(members))
        .map(member -> lateHold(member.title()))
        .toList();
  }

  private static boolean isOpen(List<MemberReport> members) {
    return members.stream().anyMatch(member -> confirmsOldFormats(member, members));
  }

  private static boolean isClosed(List<MemberReport> members) {
    return !isOpen(members)
        && members.stream().anyMatch(member -> reports(member, Figure.NEW_FORMATS, 1));
  }

  private static String rolling(List<MemberReport> members) {
    if (!isOpen(members)) {
      return isClosed(members)
          ? "is closed, because the cluster uses newer formats."
          : "is unknown until an upgraded member has caught up with a leader.";
    }
    String held = MemberReport.titles(members, member -> reports(member, Figure.HOLDS_VERSION, 1));
    return held.isEmpty()
        ? "is open, because the cluster uses no newer format, but no member reports --hold-version."
        : "is open, and --hold-version on %s keeps it open.".formatted(held);
  }

  /**
   * A member that lags or has no leader may have missed the end of the upgrade. Only members of the
   * same release can contradict it, because the others have another previous release.
   */
  private static boolean confirmsOldFormats(MemberReport member, List<MemberReport> members) {
    return reports(member, Figure.NEW_FORMATS, 0)
        && member.current().filter(status -> status.role() != Role.NO_LEADER).isPresent()
        && members.stream()
            .filter(other -> isOfSameRelease(other, member))
            .noneMatch(other -> reports(other, Figure.NEW_FORMATS, 1));
  }

  /** A build keeps the number of the previous release until it is released itself. */
  private static boolean isOfSameRelease(MemberReport one, MemberReport other) {
    return one.version().equals(other.version())
        && one.current(Figure.PREVIOUS_FORMAT).equals(other.current(Figure.PREVIOUS_FORMAT));
  }

  private static boolean reports(MemberReport member, Figure figure, long value) {
    return member.current(figure).equals(OptionalLong.of(value));
  }
}
