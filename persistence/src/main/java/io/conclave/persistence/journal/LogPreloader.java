package io.conclave.persistence.journal;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the sync of a small write at one page. The native LevelDB extends its log by up to a MiB at
 * a time, and writes through a memory map. Linux reads ahead in such a map with folios of many
 * pages, and a sync writes a whole folio. Pages that a program requests in advance stay single.
 *
 * <p>Large writes are faster with large folios, so an extension is preloaded only if the writes to
 * the previous one were small. This class only reads the log. Not thread-safe.
 */
final class LogPreloader {
  private static final Logger LOG = LoggerFactory.getLogger(LogPreloader.class);

  private static final int PAGE_BYTES = 4 << 10;

  private final Path log;

  private long extensionStart;
  private long extensionEnd;
  private long writes;

  LogPreloader(Path log) {
    this.log = log;
  }

  /** Notes a write that ended at {@code position}, and returns the number of bytes preloaded. */
  long afterWrite(long position) {
    writes++;
    if (position <= extensionEnd) {
      return 0;
    }
    boolean wereSmall = position - extensionStart <= writes * PAGE_BYTES;
    extensionStart = position;
    writes = 0;
    try (FileChannel file = FileChannel.open(log)) {
      extensionEnd = file.size();
      if (wereSmall && extensionEnd > position) {
        file.map(FileChannel.MapMode.READ_ONLY, position, extensionEnd - position).load();
        return extensionEnd - position;
      }
    } catch (IOException e) {
      LOG.atDebug().setCause(e).log("the journal's next pages could not be preloaded");
    }
    return 0;
  }
}
