package io.conclave.persistence;

import java.time.Duration;
import java.util.function.Consumer;

/** Reports how far a long copy has come, every few seconds. A short one reports nothing. */
public final class Progress {

  private static final Duration INTERVAL = Duration.ofSeconds(3);

  private final String activity;
  private final long totalBytes;
  private final Consumer<String> lines;
  private long doneBytes;
  private long reportedAt = System.nanoTime();

  /**
   * @param activity begins each line, such as {@code reading nightly.db}
   * @param totalBytes an estimate of the size; 0 if there is none
   */
  public Progress(String activity, long totalBytes, Consumer<String> lines) {
    this.activity = activity;
    this.totalBytes = totalBytes;
    this.lines = lines;
  }

  public void add(long bytes) {
    doneBytes += bytes;
    if (System.nanoTime() - reportedAt >= INTERVAL.toNanos()) {
      reportedAt = System.nanoTime();
      String total = totalBytes < doneBytes ? "" : " of about " + (totalBytes >> 20);
      lines.accept("%s: %d%s MiB".formatted(activity, doneBytes >> 20, total));
    }
  }

  public long doneBytes() {
    return doneBytes;
  }
}
