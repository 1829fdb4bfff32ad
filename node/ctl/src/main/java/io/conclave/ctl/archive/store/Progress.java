package io.conclave.ctl.archive.store;

import java.time.Duration;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Logs the position of one transfer at intervals, so that a short transfer logs nothing. */
final class Progress {
  private static final long INTERVAL_NANOS = Duration.ofSeconds(30).toNanos();

  private final String subject;
  private final Consumer<String> log;
  private final LongSupplier nanoTime;
  private volatile long loggedAt;

  Progress(String subject, Consumer<String> log, LongSupplier nanoTime) {
    this.subject = subject;
    this.log = log;
    this.nanoTime = nanoTime;
    loggedAt = nanoTime.getAsLong();
  }

  void reached(long bytes) {
    long now = nanoTime.getAsLong();
    if (now - loggedAt >= INTERVAL_NANOS) {
      loggedAt = now;
      log.accept(
          String.format(Locale.ROOT, "%s: %.1f MiB so far", subject, bytes / (double) (1 << 20)));
    }
  }
}
