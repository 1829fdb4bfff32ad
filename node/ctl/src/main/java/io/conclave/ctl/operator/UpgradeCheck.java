package io.conclave.ctl.operator;

import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.diagnosis.MemberReport;
import io.conclave.diagnosis.RollingRestart;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks those conditions of docs/upgrade.md that the members' reports show. */
final class UpgradeCheck {
  /**
   * A step for the members that are older than the release {@code since}.
   *
   * @param advice a sentence with a placeholder for the names of the affected members
   */
  private record Step(String since, Predicate<MemberReport> affects, String advice) {
    Optional<String> note(List<MemberReport> members) {
      String names =
          members.stream()
              .filter(member -> isOlder(member.version(), since) && affects.test(member))
              .map(MemberReport::title)
              .sorted()
              .collect(Collectors.joining(", "));
      return names.isEmpty() ? Optional.empty() : Optional.of(advice.formatted(names));
    }
  }

  private UpgradeCheck() {}

  /**
   * Returns the notes for an upgrade. There are none if no member is older than {@code target} or
   * holds its version.
   *
   * @param etcdVersion gives the version of etcd that a member reports, or an empty text
   */
  static List<String> notes(
      List<MemberReport> members, String target, Function<MemberReport, String> etcdVersion) {
    if (members.stream().noneMatch(one -> isOlder(one.version(), target) || isHeld(one))) {
      return List.of();
    }
    List<String> notes = new ArrayList<>();
    steps(target, etcdVersion).forEach(step -> step.note(members).ifPresent(notes::add));
    if (members.stream().allMatch(member -> member.version().equals(target))) {
      notes.add(
          "all members run %s: when you trust it, restart each without its hold, and take a backup."
              .formatted(target));
    }
    notes.add(RollingRestart.note(members));
    return notes;
  }

  private static List<Step> steps(String target, Function<MemberReport, String> etcdVersion) {
    return List.of(
        new Step(
            target,
            member -> true,
            "to upgrade to "
                + target
                + ", restart %s with that version, one member at a time (docs/upgrade.md)."),
        new Step(
            "1.5.0",
            member -> isOlder(member.version(), target),
            "to keep the way back, restart %s with ETCD_HOLD_VERSION=true as well"
                + " (docs/reference/older-upgrades.md)."),
        new Step(
            "1.2.0",
            member -> true,
            "the old version on %s may keep running on an empty or stale data directory: check the"
                + " volumes after a reboot, and stop such a member yourself."),
        new Step(
            "1.2.0",
            member -> isAtLeast(etcdVersion.apply(member), "3.7.0"),
            "the upgrade gives %s more of the responses of etcd 3.7: check your clients against"
                + " \"From 1.1.0\" in docs/reference/older-upgrades.md."),
        new Step(
            "1.1.0",
            member -> true,
            "a hold keeps no way back to the version on %s, and the upgrade may refuse some"
                + " clients: first go through \"From 1.0.0\" in docs/reference/older-upgrades.md."),
        new Step(
            "1.1.0",
            member ->
                isSet(member, Figure.CLIENT_CA_UNENFORCED)
                    || isSet(member, Figure.PEER_CA_UNENFORCED),
            "the upgrade may enforce the trusted CA of %s: give the clients certificates or remove"
                + " --trusted-ca-file, and check that the members' certificates allow clientAuth."),
        new Step(
            "1.1.0",
            UpgradeCheck::lacksRoomForSnapshots,
            "after the upgrade, %s would refuse puts, because the disk reserve grows by twice the"
                + " size of the keys in memory: free some disk space first."));
  }

  private static boolean lacksRoomForSnapshots(MemberReport member) {
    return member.current(Figure.DISK_FREE).orElse(Long.MAX_VALUE)
        < member.current(Figure.DISK_RESERVE).orElse(0)
            + 2 * member.current(Figure.KEY_BYTES).orElse(0);
  }

  private static boolean isHeld(MemberReport member) {
    return member.lastKnown(Figure.HOLDS_VERSION).orElse(0) > 0;
  }

  private static boolean isSet(MemberReport member, Figure figure) {
    return member.current(figure).orElse(0) > 0;
  }

  /** Compares versions such as 1.10.0 without their suffixes. Other texts have no order. */
  private static boolean isOlder(String version, String other) {
    return isVersion(version)
        && isVersion(other)
        && Arrays.compare(numbers(version), numbers(other)) < 0;
  }

  private static boolean isAtLeast(String version, String other) {
    return isVersion(version) && !isOlder(version, other);
  }

  private static boolean isVersion(String text) {
    return text.matches("\\d{1,9}\\.\\d{1,9}\\.\\d{1,9}(-.*)?");
  }

  private static int[] numbers(String version) {
    return Stream.of(version.split("[.-]", -1)).limit(3).mapToInt(Integer::parseInt).toArray();
  }
}
