package io.conclave.testkit.faults;

import io.conclave.testkit.faults.Observation.Member;
import io.conclave.testkit.faults.Observation.Probe;
import io.conclave.testkit.faults.Row.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the statements in an {@link Observation} that are not true. */
final class Verdicts {
  private final Observation seen;
  private final Row row;
  private final Kind kind;
  private final List<Host> hit;
  private final List<String> violations = new ArrayList<>();

  private Verdicts(Observation seen, Row row, List<Host> hit) {
    this.seen = seen;
    this.row = row;
    this.kind = row.kind();
    this.hit = hit;
  }

  /** Returns the violations. If no member is hit, there must be no finding. */
  static List<String> violations(Observation seen, Row row, List<Host> hit) {
    var verdicts = new Verdicts(seen, row, hit);
    seen.members().forEach(verdicts::checkProbes);
    seen.members().forEach(verdicts::checkWatch);
    verdicts.checkDoctor();
    verdicts.checkAgreement();
    return verdicts.violations;
  }

  private void checkProbes(Member member) {
    expectProbes(member, true, "a restart would not help", Probe.LIVE);
    if (!member.writes() && !member.reads()) {
      expectProbes(member, false, "it serves nothing", Probe.READY, Probe.READY_OF_V2);
    }
    if (kind == Kind.FULL_DISK && hit.contains(member.host())) {
      expectProbes(member, false, "its disk is full", Probe.HEALTH, Probe.READY_OF_V2);
    } else if (kind == Kind.HUNG_DISK && hit.contains(member.host())) {
      expectProbes(
          member,
          false,
          "its disk hangs",
          Probe.READY,
          Probe.HEALTH,
          Probe.READY_OF_V2,
          Probe.HEALTH_OF_V2);
    } else if (member.serves() && !(kind == Kind.FLAPPING && hit.contains(member.host()))) {
      expectProbes(member, true, "it serves", Probe.values());
    } else if (!seen.commits()) {
      expectProbes(member, false, "no write commits", Probe.HEALTH, Probe.HEALTH_OF_V2);
    }
  }

  private void checkWatch(Member member) {
    String watch = "a watch at " + member.host().name();
    if (kind == Kind.BACKLOG || hit.isEmpty()) {
      expect(!member.hasWatchEnded(), watch + " has ended without need");
    }
    if (kind != Kind.BACKLOG && ((seen.commits() && member.isEventDue()) || !member.reads())) {
      expect(!member.isWatchSilent(), watch + " gets neither events nor an error");
    }
  }

  private void checkDoctor() {
    Statement doctor = seen.doctor();
    expect(
        doctor.saysWritesFail() != seen.commits(),
        "writes " + (seen.commits() ? "commit" : "fail") + ", but doctor says: " + doctor);
    expect(
        !doctor.isHealthy() || seen.members().stream().allMatch(Member::serves),
        "a member does not serve, but doctor says: " + doctor);
    if (hit.isEmpty() || kind == Kind.DISTANCE) {
      expect(doctor.isHealthy(), "nothing is broken, but doctor says: " + doctor);
    }
    for (Host host : hit) {
      if (kind == Kind.DISTANCE) {
        expect(
            Pattern.compile(host.name() + "(\\s+to\\s+\\w+)?\\s+[12]\\d\\d\\.\\d\\s+ms")
                .matcher(doctor.notes())
                .find(),
            "doctor does not show the distance of " + host.name());
      } else if (kind != Kind.TOLERATED) {
        expect(
            doctor
                .findings()
                .lines()
                .anyMatch(line -> line.contains(host.name()) && line.contains(row.cause())),
            "doctor does not name " + host.name() + " and the cause: " + doctor);
      }
    }
  }

  /** A member that is cut off cannot know the state of the others, but must not call it healthy. */
  private void checkAgreement() {
    Statement doctor = seen.doctor();
    for (Member member : seen.members()) {
      Statement page = member.page();
      boolean agrees =
          page.verdict().equals(doctor.verdict())
              && page.mayFail() == doctor.mayFail()
              && hit.stream().map(Host::name).anyMatch(page.findings()::contains)
                  == hit.stream().map(Host::name).anyMatch(doctor.findings()::contains);
      expect(
          (member.serves() && kind != Kind.FLAPPING) ? agrees : !page.isHealthy(),
          "the page of " + member.host().name() + " says: " + page + " But doctor says: " + doctor);
    }
    expect(
        seen.alerts().isEmpty() == doctor.isHealthy()
            && (doctor.callsQuorumSafe()
                || kind == Kind.FLAPPING
                || seen.alerts().contains("ConclaveAtRisk")),
        "the alerts are " + seen.alerts() + ", but doctor says: " + doctor);
  }

  private void expectProbes(Member member, boolean passes, String reason, Probe... probes) {
    List<Probe> wrong =
        Stream.of(probes).filter(probe -> member.passed().contains(probe) != passes).toList();
    expect(
        wrong.isEmpty(),
        "%s %s %s, although %s"
            .formatted(member.host().name(), passes ? "fails" : "passes", wrong, reason));
  }

  private void expect(boolean holds, String violation) {
    if (!holds) {
      violations.add(violation);
    }
  }
}
