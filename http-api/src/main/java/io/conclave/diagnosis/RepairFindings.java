package io.conclave.diagnosis;

import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.metrics.Repair;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Describes the repairs of a member. A finished repair is only a note, so that scripts which wait
 * for a healthy cluster continue. A failed actor is a finding at first, because its bug remains.
 */
final class RepairFindings {
  private static final Duration FINDING_FOR = Duration.ofHours(1);
  private static final Duration NOTE_FOR = Duration.ofDays(7);

  private RepairFindings() {}

  static List<String> findings(MemberReport member) {
    return recent(member)
        .filter(kind -> isFinding(member, kind))
        .map(kind -> text(member, kind))
        .toList();
  }

  static List<String> notes(MemberReport member) {
    return recent(member)
        .filter(kind -> !isFinding(member, kind))
        .map(kind -> text(member, kind))
        .toList();
  }

  private static Stream<Repair> recent(MemberReport member) {
    return Stream.of(Repair.values()).filter(kind -> age(member, kind).compareTo(NOTE_FOR) < 0);
  }

  private static boolean isFinding(MemberReport member, Repair kind) {
    return kind == Repair.RESTARTED_ACTOR && age(member, kind).compareTo(FINDING_FOR) < 0;
  }

  private static Duration age(MemberReport member, Repair kind) {
    return Duration.ofSeconds(member.current(Figure.ageOf(kind)).orElse(Long.MAX_VALUE));
  }

  private static String text(MemberReport member, Repair kind) {
    long count = member.current(Figure.countOf(kind)).orElse(1);
    String when =
        "%s ago (%d such %s in total)"
            .formatted(rounded(age(member, kind)), count, count == 1 ? "repair" : "repairs");
    String what =
        switch (kind) {
          case RESTARTED_ACTOR ->
              "restarted a failed actor %s: this is probably a bug, so report it with the errors in its log."
                  .formatted(when);
          case REPAIRED_VALUE ->
              "repaired or dropped a damaged value %s: check its disk.".formatted(when);
          case SKIPPED_SNAPSHOT -> "skipped a damaged snapshot %s: check its disk.".formatted(when);
          case REPLACED_STATE ->
              "replaced its state, which differed from that of other members, %s: check its disk and memory."
                  .formatted(when);
          case FILES_SET_ASIDE ->
              "set its files aside to join under a new id %s: inspect removed-* in its data directory before you delete it."
                  .formatted(when);
        };
    return member.title() + " " + what;
  }

  private static String rounded(Duration age) {
    if (age.toMinutes() < 2) {
      return age.toSeconds() + " s";
    }
    return age.toHours() < 2 ? age.toMinutes() + " min" : age.toHours() + " h";
  }
}
