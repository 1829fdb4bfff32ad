package io.conclave.testkit.bench;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/** Checks that a watch sees each acknowledged put once, and all puts in order. Thread-safe. */
final class WatchedPuts {
  // Both map the number of a put to its revision.
  private final Map<Long, Long> acknowledged = new HashMap<>();
  private final Map<Long, Long> seen = new HashMap<>();

  private long acknowledgedRevision;
  private long watchedRevision;
  private String violation = "";

  /** The watch begins after this revision. */
  WatchedPuts(long revision) {
    watchedRevision = revision;
  }

  synchronized void acknowledge(long put, long revision) {
    acknowledged.put(put, revision);
    acknowledgedRevision = Math.max(acknowledgedRevision, revision);
  }

  synchronized void see(long put, long revision) {
    if (revision <= watchedRevision) {
      violation = "the watch went from revision %d to %d".formatted(watchedRevision, revision);
    } else if (seen.put(put, revision) != null) {
      violation = "the watch saw put %d again at revision %d".formatted(put, revision);
    }
    watchedRevision = revision;
  }

  synchronized long watchedRevision() {
    return watchedRevision;
  }

  synchronized boolean isBehind() {
    return watchedRevision < acknowledgedRevision;
  }

  synchronized void check() throws IOException {
    if (!violation.isEmpty()) {
      throw new IOException(violation);
    }
    for (var put : acknowledged.entrySet()) {
      if (!put.getValue().equals(seen.get(put.getKey()))) {
        throw new IOException(
            "the watch missed put %d at revision %d".formatted(put.getKey(), put.getValue()));
      }
    }
  }
}
