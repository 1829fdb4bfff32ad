package io.conclave.ctl.archive.feed;

import io.conclave.ctl.archive.read.AttributeCoverage;
import io.conclave.ctl.archive.read.Base;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.ctl.archive.write.Verifications;
import io.conclave.etcd.v3.SnapshotRecords;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/**
 * Checks, on a thread of its own, that the newest snapshot is a good start for a restore. It reads
 * the snapshot when the file is new or has changed, after a failed verification, and every hour.
 */
final class BaseInspection implements AutoCloseable {
  static final String INCOMPLETE =
      "the archive may lack changes of users, roles, v2 directories or v2 TTLs";

  private static final Duration INTERVAL = Duration.ofHours(1);

  private record Subject(
      File file,
      long bytes,
      long modified,
      Optional<Verifications.Failed> failed,
      boolean needsAttributes) {}

  private final ArchiveWriter writer;
  private final Timer repetition = new Timer();
  private @Nullable Subject subject;
  private @Nullable FutureTask<Boolean> isComplete;

  BaseInspection(ArchiveWriter writer) {
    this.writer = writer;
  }

  /**
   * Returns why a new snapshot is needed, once that is known.
   *
   * @param needsAttributes whether the changes since the snapshot should include the attributes
   */
  Optional<String> fault(Base base, boolean needsAttributes) throws IOException {
    File file = base.file().toFile();
    var failed = Verifications.read(base.file().resolveSibling(".")).failed();
    var current = new Subject(file, file.length(), file.lastModified(), failed, needsAttributes);
    boolean isNew = !current.equals(subject);
    if (isComplete == null || isNew || (isComplete.isDone() && repetition.isDue())) {
      Timeline timeline = writer.timeline();
      close();
      subject = current;
      repetition.restart(INTERVAL);
      isComplete = new FutureTask<>(() -> inspect(timeline, base, needsAttributes));
      Thread.ofPlatform().daemon().name("inspection").start(isComplete);
    }
    return switch (isComplete.state()) {
      case SUCCESS -> isComplete.resultNow() ? Optional.empty() : Optional.of(INCOMPLETE);
      case FAILED -> Optional.of(Archiver.describe(isComplete.exceptionNow()));
      case RUNNING, CANCELLED -> Optional.empty();
    };
  }

  private static boolean inspect(Timeline timeline, Base base, boolean needsAttributes)
      throws IOException {
    SnapshotRecords.verify(base.file());
    long last = timeline.last();
    return !needsAttributes
        || AttributeCoverage.completeUntil(timeline, base.revision(), last) == last;
  }

  /** Abandons the inspection. A later one can be started. */
  @Override
  public void close() {
    if (isComplete != null) {
      isComplete.cancel(true);
      isComplete = null;
    }
  }
}
