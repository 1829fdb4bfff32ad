package io.conclave.ctl.v3.own;

import io.conclave.ctl.archive.copy.CopyState;
import io.conclave.ctl.archive.read.Coverage;
import io.conclave.ctl.archive.write.Verifications;
import io.conclave.ctl.time.LocalZone;
import io.conclave.json.JsonFactories;
import java.io.StringWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;

/** Judges the state of an archive, and words it as text or JSON. */
record ArchiveReport(
    Coverage coverage,
    Optional<CopyState> copy,
    Verifications verifications,
    boolean recordsVerifications,
    Instant now,
    Optional<Duration> maxAge) {

  private static final Duration EXPIRY_NOTICE = Duration.ofDays(30);

  /** Returns the reasons for which {@code archive status} fails. */
  List<String> problems() {
    List<String> problems = new ArrayList<>(coverage.missing());
    verifications
        .failed()
        .ifPresent(failed -> problems.add("the last verification failed: " + failed.problem()));
    copy.filter(state -> !state.error().isEmpty() || !state.hasWorked())
        .ifPresent(state -> problems.add("the copy in " + describe(state)));
    if (expiry().filter(now::isAfter).isPresent()) {
      problems.add("a key of --encrypt-to has expired: renew or replace it");
    }
    if (maxAge.isEmpty()) {
      return problems;
    }
    if (age().compareTo(maxAge.get()) > 0) {
      problems.add("the archive is older than --max-age: see the log of 'archive run'");
    } else if (age().negated().compareTo(maxAge.get()) > 0) {
      problems.add("the archive ends in the future, so its age is unknown: check the clocks");
    }
    if (copy.isPresent() && Duration.between(copy.get().time(), now).compareTo(maxAge.get()) > 0) {
      problems.add("the copy is older than --max-age: see the log of 'archive run'");
    }
    return problems;
  }

  private Optional<Instant> expiry() {
    return copy.flatMap(state -> state.keys().expiry());
  }

  private Duration age() {
    return Duration.between(coverage.end(), now);
  }

  List<String> lines(ZoneId zone) {
    List<String> lines = new ArrayList<>();
    for (Coverage.Period period : coverage.periods()) {
      lines.add(
          "Restorable:   %s to %s, revisions %d to %d of timeline %s, cluster %s"
              .formatted(
                  LocalZone.format(period.from(), zone),
                  LocalZone.format(period.until(), zone),
                  period.first(),
                  period.last(),
                  period.timeline().id(),
                  period.timeline().cluster()));
    }
    for (Coverage.Gap gap : coverage.gaps()) {
      lines.add(
          "Gap:          %s to %s (%s)"
              .formatted(
                  LocalZone.format(gap.from(), zone),
                  LocalZone.format(gap.until(), zone),
                  gap.reason()));
    }
    lines.add("Age:          " + text(age()));
    lines.add(
        "Copy:         " + copy.map(this::describe).orElse("none is made from this location"));
    copy.flatMap(CopyState::oldest)
        .ifPresent(time ->
            lines.add("              Its oldest moment is " + LocalZone.format(time, zone)));
    expiry()
        .filter(now.plus(EXPIRY_NOTICE)::isAfter)
        .map(time -> LocalZone.format(time, zone))
        .ifPresent(time -> lines.add("Warning:      a key of --encrypt-to expires at " + time));
    lines.add(
        "Verification: "
            + verifications
                .failed()
                .map(failed -> "failed at " + LocalZone.format(failed.time(), zone))
                .or(() ->
                    verifications.passed().map(time -> "passed at " + LocalZone.format(time, zone)))
                .orElse(
                    recordsVerifications
                        ? "none recorded yet"
                        : "results are not recorded in a bucket or an encrypted copy"));
    return lines;
  }

  private String describe(CopyState state) {
    String progress =
        state.hasWorked()
            ? "revision %d, and is %s behind"
                .formatted(state.revision(), text(state.lagBehind(coverage)))
            : "nothing of this archive yet";
    return state.target()
        + (state.error().isEmpty()
            ? " has " + progress
            : " is incomplete: " + state.error() + "; it had received " + progress);
  }

  private static String text(Duration duration) {
    return Duration.ofSeconds(duration.toSeconds())
        .toString()
        .substring("PT".length())
        .toLowerCase(Locale.ROOT);
  }

  String json() {
    var text = new StringWriter();
    try (JsonGenerator json =
        JsonFactories.create().createGenerator(ObjectWriteContext.empty(), text)) {
      json.writeStartObject();
      writeCoverage(json);
      json.writeNumberProperty("age_seconds", age().toSeconds());
      if (copy.isPresent()) {
        json.writeObjectPropertyStart("copy");
        json.writeStringProperty("target", copy.get().target());
        json.writeNumberProperty("revision", copy.get().revision());
        json.writeNumberProperty("lag_seconds", copy.get().lagBehind(coverage).toSeconds());
        json.writeStringProperty("error", copy.get().error());
        writeTime(json, "oldest", copy.get().oldest());
        writeTime(json, "key_expires_at", expiry());
        json.writeEndObject();
      }
      json.writeObjectPropertyStart("verification");
      writeTime(json, "passed_at", verifications.passed());
      writeTime(json, "failed_at", verifications.failed().map(Verifications.Failed::time));
      json.writeEndObject();
      json.writeArrayPropertyStart("problems");
      for (String problem : problems()) {
        json.writeString(problem);
      }
      json.writeEndArray();
      json.writeEndObject();
    }
    return text.toString();
  }

  private void writeCoverage(JsonGenerator json) {
    json.writeArrayPropertyStart("periods");
    for (Coverage.Period period : coverage.periods()) {
      json.writeStartObject();
      json.writeStringProperty("timeline", period.timeline().id().toString());
      json.writeStringProperty("cluster_id", period.timeline().cluster());
      json.writeNumberProperty("first_revision", period.first());
      json.writeNumberProperty("last_revision", period.last());
      json.writeStringProperty("from", period.from().toString());
      json.writeStringProperty("until", period.until().toString());
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeArrayPropertyStart("gaps");
    for (Coverage.Gap gap : coverage.gaps()) {
      json.writeStartObject();
      json.writeStringProperty("from", gap.from().toString());
      json.writeStringProperty("until", gap.until().toString());
      json.writeStringProperty("reason", gap.reason());
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  private static void writeTime(JsonGenerator json, String name, Optional<Instant> time) {
    if (time.isPresent()) {
      json.writeStringProperty(name, time.get().toString());
    }
  }
}
