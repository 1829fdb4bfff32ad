package io.conclave.ctl.v3.own;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.conclave.ctl.archive.CopyState;
import io.conclave.ctl.archive.Coverage;
import io.conclave.ctl.archive.Verifications;
import io.conclave.ctl.history.Moment;
import java.io.IOException;
import java.io.StringWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Judges the state of an archive, and words it as text or JSON. */
record ArchiveReport(
    Coverage coverage,
    Optional<CopyState> copy,
    Verifications verifications,
    Instant now,
    Optional<Duration> maxAge) {

  /** Returns the reasons for which {@code archive status} fails. */
  List<String> problems() {
    List<String> problems = new ArrayList<>(coverage.missing());
    verifications
        .failed()
        .ifPresent(failed -> problems.add("the last verification failed: " + failed.problem()));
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

  private Duration age() {
    return Duration.between(coverage.end(), now);
  }

  List<String> lines(ZoneId zone) {
    List<String> lines = new ArrayList<>();
    for (Coverage.Period period : coverage.periods()) {
      lines.add(
          "Restorable:   %s to %s, revisions %d to %d of timeline %s, cluster %x"
              .formatted(
                  Moment.format(period.from(), zone),
                  Moment.format(period.until(), zone),
                  period.first(),
                  period.last(),
                  period.timeline().id(),
                  period.timeline().origin().clusterId()));
    }
    for (Coverage.Gap gap : coverage.gaps()) {
      lines.add(
          "Gap:          %s to %s (%s)"
              .formatted(
                  Moment.format(gap.from(), zone), Moment.format(gap.until(), zone), gap.reason()));
    }
    lines.add("Age:          " + text(age()));
    lines.add(
        "Copy:         " + copy.map(this::describe).orElse("none is made from this location"));
    lines.add(
        "Verification: "
            + verifications
                .failed()
                .map(failed -> "failed at " + Moment.format(failed.time(), zone))
                .or(
                    () ->
                        verifications
                            .passed()
                            .map(time -> "passed at " + Moment.format(time, zone)))
                .orElse(
                    "none recorded; archive verify records one only in an unencrypted directory"));
    return lines;
  }

  private String describe(CopyState state) {
    String progress =
        state.revision() == 0
            ? " has nothing of this archive yet"
            : " has revision %d, and is %s behind"
                .formatted(state.revision(), text(coverage.lagOf(state)));
    return state.target()
        + progress
        + (state.error().isEmpty() ? "" : "; the last attempt failed: " + state.error());
  }

  private static String text(Duration duration) {
    return Duration.ofSeconds(duration.toSeconds())
        .toString()
        .substring("PT".length())
        .toLowerCase(Locale.ROOT);
  }

  String json() throws IOException {
    var text = new StringWriter();
    try (JsonGenerator json = new JsonFactory().createGenerator(text)) {
      json.writeStartObject();
      writeCoverage(json);
      json.writeNumberField("age_seconds", age().toSeconds());
      if (copy.isPresent()) {
        json.writeObjectFieldStart("copy");
        json.writeStringField("target", copy.get().target());
        json.writeNumberField("revision", copy.get().revision());
        json.writeNumberField("lag_seconds", coverage.lagOf(copy.get()).toSeconds());
        json.writeStringField("error", copy.get().error());
        json.writeEndObject();
      }
      json.writeObjectFieldStart("verification");
      if (verifications.passed().isPresent()) {
        json.writeStringField("passed_at", verifications.passed().get().toString());
      }
      if (verifications.failed().isPresent()) {
        json.writeStringField("failed_at", verifications.failed().get().time().toString());
      }
      json.writeEndObject();
      json.writeArrayFieldStart("problems");
      for (String problem : problems()) {
        json.writeString(problem);
      }
      json.writeEndArray();
      json.writeEndObject();
    }
    return text.toString();
  }

  private void writeCoverage(JsonGenerator json) throws IOException {
    json.writeArrayFieldStart("periods");
    for (Coverage.Period period : coverage.periods()) {
      json.writeStartObject();
      json.writeStringField("timeline", period.timeline().id().toString());
      json.writeStringField("cluster_id", Long.toHexString(period.timeline().origin().clusterId()));
      json.writeNumberField("first_revision", period.first());
      json.writeNumberField("last_revision", period.last());
      json.writeStringField("from", period.from().toString());
      json.writeStringField("until", period.until().toString());
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeArrayFieldStart("gaps");
    for (Coverage.Gap gap : coverage.gaps()) {
      json.writeStartObject();
      json.writeStringField("from", gap.from().toString());
      json.writeStringField("until", gap.until().toString());
      json.writeStringField("reason", gap.reason());
      json.writeEndObject();
    }
    json.writeEndArray();
  }
}
