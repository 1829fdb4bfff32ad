package io.conclave.ctl.time;

import io.conclave.net.grpc.Change;
import java.time.Instant;
import java.util.Optional;

/** The revision that a time selects, with the last change up to it and the first one after it. */
public record Neighbours(long revision, Optional<Change> before, Optional<Change> after) {
  /** Repeats a time, so that the user notices a wrong zone or clock. */
  public String describe(String preposition, Instant time) {
    return "Revision %d is the state %s %s."
            .formatted(revision, preposition, LocalZone.format(time))
        + before.map(change -> line("The last change until then", change)).orElse("")
        + after.map(change -> line("The next change", change)).orElse("");
  }

  private static String action(Change change) {
    if (!change.attribute().isEmpty()) {
      return change.action();
    }
    return change.kv().isPresent() ? "put" : "delete";
  }

  private static String line(String subject, Change change) {
    return "\n  %s (%s) has revision %d%s."
        .formatted(
            subject,
            action(change),
            change.revision(),
            change.time() == 0
                ? ""
                : ", at " + LocalZone.format(Instant.ofEpochMilli(change.time())));
  }
}
