package io.conclave.persistence.journal;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.conclave.persistence.disk.DamagedData;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.journal.RecordFormat.Mark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Describes one journal segment, as {@link SegmentReader} found it on disk.
 *
 * @param lastBefore the sequence number before the first event; meaningless without events
 * @param last the sequence number of the newest event, or {@code lastBefore} if there is none
 * @param closed whether the segment ends with the closed mark
 * @param newest the offset of the newest record in {@code log}
 * @param end the offset at which the next record would begin
 * @param nextNumber LevelDB's own sequence number for the next put
 * @param flaw the defect of the bytes after {@code end}, if they are not all zeros
 */
public record Segment(
    Path log,
    Mark.Header header,
    long lastBefore,
    long last,
    boolean closed,
    long newest,
    long end,
    long nextNumber,
    Optional<String> flaw) {

  boolean hasEvents() {
    return last > lastBefore;
  }

  long number() {
    return header.number();
  }

  Path directory() {
    return log.getParent();
  }

  /**
   * Closes a segment that an earlier process left behind: truncates the batch that was being
   * written, and appends the closed mark if it is missing. This bypasses LevelDB, because opening a
   * database rewrites its log.
   *
   * <p>The newest record is written again. The earlier process may have exited because the sync of
   * that record failed. The kernel then still returns the record from its cache and considers it
   * synced, but eventually drops it.
   */
  void close() throws IOException {
    Mark mark = new Mark.Closed(last);
    byte[] record =
        BatchFormat.encode(
            nextNumber,
            RecordFormat.markKey(mark),
            RecordFormat.markValue(header.journalId(), mark));
    try (FileChannel channel = FileChannel.open(log, READ, WRITE)) {
      channel.truncate(end);
      for (long at = newest; at < end; at += LogFormat.BLOCK_BYTES) {
        ByteBuffer piece = ByteBuffer.allocate((int) Math.min(LogFormat.BLOCK_BYTES, end - at));
        while (piece.hasRemaining() && channel.read(piece, at + piece.position()) > 0) {}
        channel.position(at);
        DurableFiles.writeFully(channel, piece.flip());
      }
      channel.force(true);
      if (!closed) {
        channel.position(end);
        DurableFiles.writeFully(channel, LogFormat.frame(record, end));
        channel.force(true);
      }
    }
  }

  static Path directory(Path journal, long number) {
    return journal.resolve(String.format(Locale.ROOT, "%010d", number));
  }

  /**
   * Returns the log file in {@code directory}. LevelDB starts a second log only if its write buffer
   * overflows, so more than one counts as damage.
   */
  static Optional<Path> log(Path directory) throws IOException {
    List<Path> logs =
        DurableFiles.list(directory).stream()
            .filter(file -> file.getFileName().toString().endsWith(".log"))
            .toList();
    if (logs.size() > 1) {
      throw new DamagedData(
          "Journal segment " + directory + " has " + logs.size() + " log files instead of one.");
    }
    return logs.stream().findFirst();
  }
}
