package io.conclave.persistence.journal;

import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the sync of a small write cheap. The native LevelDB extends its log by up to a MiB at a
 * time, without blocks, and writes through a memory map. This class prepares each extension:
 *
 * <ul>
 *   <li>It requests the pages in advance, so that they stay single. Linux otherwise reads ahead
 *       with folios of many pages, and a sync writes a whole folio.
 *   <li>It writes and syncs the pages, so that later syncs need not record new blocks.
 * </ul>
 *
 * <p>This happens between two synced records, and writes only the bytes that it has read. So a
 * power loss at any step leaves the log as it was. Large writes gain nothing, so an extension is
 * prepared only if the writes to the previous one were small. Not thread-safe.
 */
final class LogPreloader {
  private static final Logger LOG = LoggerFactory.getLogger(LogPreloader.class);

  private static final int PAGE_BYTES = 4 << 10;
  private static final int SMALL_WRITE_BYTES = 12 << 10;

  /** A slower disk gets no further sync, which could make its write look hung. */
  private static final long SLOW_WRITE_NANOS = 50_000_000;

  private final Path log;

  private final ByteBuffer pages = ByteBuffer.allocate(16 * PAGE_BYTES);
  private long extensionStart;
  private long extensionEnd;
  private long writes;

  LogPreloader(Path log) {
    this.log = log;
  }

  /**
   * Notes a write that ended at {@code position}, and returns the number of bytes preloaded.
   *
   * @throws SyncFailedException if the disk has failed; other errors only cost the gain
   */
  long afterWrite(long position, long writeNanos) throws SyncFailedException {
    writes++;
    if (position <= extensionEnd) {
      return 0;
    }
    boolean wereSmall = position - extensionStart <= writes * SMALL_WRITE_BYTES;
    extensionStart = position;
    writes = 0;
    try (FileChannel file =
        FileChannel.open(log, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      extensionEnd = file.size();
      if (wereSmall && writeNanos < SLOW_WRITE_NANOS && extensionEnd > position) {
        file.map(FileChannel.MapMode.READ_ONLY, position, extensionEnd - position).load();
        allocate(file, Math.ceilDiv(position, PAGE_BYTES) * PAGE_BYTES);
        return extensionEnd - position;
      }
    } catch (SyncFailedException e) {
      throw e;
    } catch (IOException e) {
      LOG.atDebug().setCause(e).log("the journal's next pages could not be preloaded");
    }
    return 0;
  }

  private void allocate(FileChannel file, long from) throws IOException {
    long at = from;
    while (file.read(pages.clear(), at) > 0) {
      at += file.write(pages.flip(), at);
    }
    try {
      file.force(false);
    } catch (IOException e) {
      throw new SyncFailedException("Syncing " + log + " failed: " + e.getMessage());
    }
  }
}
