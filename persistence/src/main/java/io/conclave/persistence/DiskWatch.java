package io.conclave.persistence;

import io.conclave.keyspace.DiskLimit;
import io.conclave.metrics.Metrics;
import io.conclave.persistence.disk.DiskReserve;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether the disk has space for writes, and logs when it becomes nearly full and when it
 * has space again. Thread-safe.
 *
 * <p>Event loops call it, and a hung mount can block a query of its free space. All methods
 * therefore return the last measurement, and another thread takes the next one.
 */
final class DiskWatch {
  private static final Logger LOG = LoggerFactory.getLogger(DiskWatch.class);

  /** A member cannot use up this much space in the second between two calls of {@link #isLow}. */
  private static final long AMPLE_BYTES = 2L << 30;

  private final DiskReserve reserve;
  private final AtomicBoolean low = new AtomicBoolean();

  /** Has one thread, which ends when it is idle. At most one further measurement waits for it. */
  private final Executor queries =
      new ThreadPoolExecutor(
          0,
          1,
          5,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(1),
          Thread.ofPlatform().name("conclave-disk-space").daemon().factory(),
          new ThreadPoolExecutor.DiscardPolicy());

  private final long floorBytes;
  private final LongSupplier workBytes;
  private volatile long usableBytes;
  private volatile long freeInodes;

  DiskWatch(DiskReserve reserve, LongSupplier workBytes) {
    this.reserve = reserve;
    this.floorBytes = reserve.floor().reserveBytes();
    this.workBytes = workBytes;
    this.usableBytes = reserve.usableBytes();
    this.freeInodes = reserve.freeInodes();
  }

  void registerMetrics(Metrics metrics) {
    if (usableBytes != DiskReserve.UNKNOWN) {
      metrics.diskFreeBytes.read(() -> usableBytes);
    }
    if (freeInodes != DiskReserve.UNKNOWN) {
      metrics.diskFreeInodes.read(() -> freeInodes);
    }
    metrics.diskReserveBytes.read(() -> reserve.reserveBytes() + workBytes.getAsLong());
  }

  /** Returns the free bytes beyond the reserve. Without inodes, none of them can be used. */
  long spareBytes() {
    return lacksInodes() ? -1 : usableBytes - reserve.reserveBytes();
  }

  private boolean lacksInodes() {
    return freeInodes < DiskLimit.RESERVED_INODES;
  }

  /**
   * Returns whether the journal may take any commands, and requests a measurement if space is
   * scarce.
   */
  boolean hasSpace() {
    if (spareBytes() - workBytes.getAsLong() < AMPLE_BYTES) {
      queries.execute(this::measure);
    }
    return usableBytes >= floorBytes && DiskReserve.allowWork(freeInodes);
  }

  /** Requests a measurement, and returns whether there is too little space for more data. */
  boolean isLow() {
    queries.execute(this::measure);
    return lacksRoom();
  }

  private boolean lacksRoom() {
    return spareBytes() < workBytes.getAsLong();
  }

  private void measure() {
    usableBytes = reserve.usableBytes();
    freeInodes = reserve.freeInodes();
    boolean isLow = lacksRoom();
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
    if (lacksInodes()) {
      LOG.atWarn()
          .addKeyValue("free", freeInodes)
          .addKeyValue("reserve", DiskLimit.RESERVED_INODES)
          .log("the disk has too few free inodes: writes are refused; " + DiskLimit.INODES_REMEDY);
      return;
    }
    LOG.atWarn()
        .addKeyValue("reserve", reserve.reserveBytes() + workBytes.getAsLong())
        .log(
            "the disk is nearly full: writes that store data are refused; delete keys and"
                + " compact, or enlarge the disk");
  }
}
