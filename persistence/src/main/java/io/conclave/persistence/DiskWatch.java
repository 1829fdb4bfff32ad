package io.conclave.persistence;

import io.conclave.metrics.Metrics;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether the disk has space for writes, and logs when it becomes nearly full and when it
 * has space again. Thread-safe.
 */
final class DiskWatch {
  private static final Logger LOG = LoggerFactory.getLogger(DiskWatch.class);

  private final DiskReserve reserve;
  private final AtomicBoolean low = new AtomicBoolean();
  private final long floorBytes;
  private final LongSupplier workBytes;
  private volatile long usableBytes;

  DiskWatch(DiskReserve reserve, LongSupplier workBytes) {
    this.reserve = reserve;
    this.floorBytes = reserve.floor().reserveBytes();
    this.workBytes = workBytes;
    this.usableBytes = reserve.usableBytes();
  }

  void registerMetrics(Metrics metrics) {
    metrics.diskFreeBytes.read(reserve::usableBytes);
    metrics.diskReserveBytes.read(() -> reserve.reserveBytes() + workBytes.getAsLong());
  }

  long spareBytes() {
    return usableBytes - reserve.reserveBytes();
  }

  /** Measures the free space, and returns whether the journal may take any commands. */
  boolean hasSpace() {
    measure();
    return usableBytes >= floorBytes;
  }

  /** Measures the free space, and returns whether it is too little for more data. */
  boolean isLow() {
    measure();
    return low.get();
  }

  private void measure() {
    usableBytes = reserve.usableBytes();
    boolean isLow = spareBytes() < workBytes.getAsLong();
    if (low.compareAndSet(!isLow, isLow)) {
      if (isLow) {
        reserve
            .missingDirectory()
            .ifPresentOrElse(DiskWatch::logDeletedDirectory, this::logFullDisk);
      } else {
        LOG.info("the disk has free space again: writes are accepted");
      }
    }
  }

  private static void logDeletedDirectory(String directory) {
    LOG.atError()
        .addKeyValue("directory", directory)
        .log(
            "the data directory was deleted while in use: writes are refused, and the data that"
                + " this member still serves is lost when it stops");
  }

  private void logFullDisk() {
    LOG.atWarn()
        .addKeyValue("reserve", reserve.reserveBytes() + workBytes.getAsLong())
        .log(
            "the disk is nearly full: writes that store data are refused; delete keys and"
                + " compact, or enlarge the disk");
  }
}
