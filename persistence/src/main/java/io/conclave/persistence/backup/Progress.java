package io.conclave.persistence.backup;

import io.conclave.base.Headway;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** Reports how far a long job has come, every few seconds. A short one reports nothing. */
public final class Progress {
  private static final Duration INTERVAL = Duration.ofSeconds(3);

  private final LongConsumer report;
  private long done;
  private long reportedAt = System.nanoTime();

  /**
   * Counts bytes.
   *
   * @param activity begins each line, such as {@code reading nightly.db}
   * @param totalBytes an estimate of the size; 0 if there is none
   */
  public Progress(String activity, long totalBytes, Consumer<String> lines) {
    long begun = System.nanoTime();
    this.report =
        bytes -> {
          String total = totalBytes < bytes ? "" : " of about " + (totalBytes >> 20);
          String left = Headway.of(bytes, totalBytes, bytes, System.nanoTime() - begun).timeLeft();
          lines.accept("%s: %d%s MiB%s".formatted(activity, bytes >> 20, total, left));
        };
  }

  /** Counts in a unit that the report names. */
  public Progress(LongConsumer report) {
    this.report = report;
  }

  public static Progress ofRevisions(String activity, long total, Consumer<String> lines) {
    return new Progress(
        count -> lines.accept("%s: %d of %d revisions".formatted(activity, count, total)));
  }

  /** Returns a stream that writes to {@code target}, and adds the length of each array. */
  public OutputStream counting(OutputStream target) {
    return new FilterOutputStream(target) {
      @Override
      public void write(byte[] bytes, int from, int length) throws IOException {
        out.write(bytes, from, length);
        add(length);
      }
    };
  }

  public void add(long amount) {
    advanceTo(done + amount);
  }

  public void advanceTo(long amount) {
    done = amount;
    if (System.nanoTime() - reportedAt >= INTERVAL.toNanos()) {
      reportedAt = System.nanoTime();
      report.accept(done);
    }
  }

  public long done() {
    return done;
  }
}
