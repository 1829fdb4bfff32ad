package io.conclave.persistence;

import io.conclave.metrics.Metrics;
import java.util.concurrent.atomic.AtomicBoolean;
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

  DiskWatch(DiskReserve reserve) {
    this.reserve = reserve;
  }

  void registerMetrics(Metrics metrics) {
    metrics.diskFreeBytes.read(reserve::usableBytes);
    metrics.diskReserveBytes.read(reserve::reserveBytes);
  }

  long spareBytes() {
    return reserve.usableBytes() - reserve.reserveBytes();
  }

  boolean hasSpace() {
    boolean isLow = reserve.isLow();
    if (low.compareAndSet(!isLow, isLow)) {
      if (isLow) {
        reserve
            .missingDirectory()
            .ifPresentOrElse(DiskWatch::logDeletedDirectory, this::logFullDisk);
      } else {
        LOG.info("the disk has free space again: writes are accepted");
      }
    }
    return !isLow;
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
        .addKeyValue("reserve", reserve.reserveBytes())
        .log("the disk is nearly full: writes are refused until space is freed");
  }
}
