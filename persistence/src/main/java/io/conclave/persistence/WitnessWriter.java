package io.conclave.persistence;

import io.conclave.persistence.journal.WitnessNote;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link WitnessNote} up to date. It collects the values, and writes the notes
 * sequentially on an executor that may block. Must be called by one actor only.
 */
final class WitnessWriter {
  private static final Logger LOG = LoggerFactory.getLogger(WitnessWriter.class);

  private final Path file;
  private final Executor files;
  private final AtomicBoolean failing = new AtomicBoolean();
  private CompletableFuture<Void> writing = CompletableFuture.completedFuture(null);
  private WitnessNote written = new WitnessNote(0, 0);
  private long commit;

  WitnessWriter(Path file, Executor files) {
    this.file = file;
    this.files = files;
  }

  /** Raises the commit index for the next note. A lower value is ignored. */
  void raiseCommit(long newCommit) {
    commit = Math.max(commit, newCommit);
  }

  /**
   * Queues a new note behind any write in progress, unless it equals the previous note.
   *
   * @param durableSeq the highest sequence number whose sync was confirmed
   * @param durableIndex the highest log index on disk, which caps the recorded commit index
   */
  void write(long durableSeq, long durableIndex) {
    var note = new WitnessNote(durableSeq, Math.min(commit, durableIndex));
    if (!note.equals(written)) {
      written = note;
      writing = writing.thenRunAsync(() -> replace(note), files);
    }
  }

  /** Waits until the last note is written. */
  void close() {
    writing.join();
  }

  /**
   * Writes the note. Only the first of consecutive failures is logged: a full disk causes one each
   * second.
   */
  private void replace(WitnessNote note) {
    try {
      note.write(file);
      failing.set(false);
    } catch (IOException e) {
      if (failing.compareAndSet(false, true)) {
        LOG.atWarn()
            .addKeyValue("file", file)
            .addKeyValue("reason", e.getMessage())
            .log("could not write the witness note; retrying at its next update");
      }
    }
  }
}
