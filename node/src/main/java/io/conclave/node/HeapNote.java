package io.conclave.node;

import io.conclave.base.Bytes;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.settings.PlannedHeap;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the launcher ({@code deploy/heap.sh}) that a store fits the heap for {@code memory.high},
 * so that the next start needs no reserve. The note counts only while it is newer than the
 * identity, which every release rewrites at each start.
 */
final class HeapNote {
  private static final Logger LOG = LoggerFactory.getLogger(HeapNote.class);

  private HeapNote() {}

  /** Writes the note if the store fits. The member must have loaded its store. */
  static void write(Path memberDirectory) {
    PlannedHeap.ofThrottlingLimit().ifPresent(planned -> write(memberDirectory, planned));
  }

  private static void write(Path memberDirectory, long plannedBytes) {
    Runtime jvm = Runtime.getRuntime();
    // The JVM rounds its maximum up to 2 MiB.
    boolean hasReserve = jvm.maxMemory() > plannedBytes + (2 << 20);
    if (hasReserve && jvm.totalMemory() - jvm.freeMemory() > plannedBytes * 2 / 3) {
      LOG.atInfo()
          .addKeyValue("mebibytes", plannedBytes >> 20)
          .log("the store may need more than the heap for memory.high, so the heap may exceed it");
      return;
    }
    try {
      DurableFiles.writeUnsynced(
          DataFile.HEAP.in(memberDirectory), Bytes.utf8((plannedBytes >> 20) + "\n"));
    } catch (IOException failed) {
      LOG.debug("cannot note the heap, so the next start has a reserve", failed);
    }
  }
}
