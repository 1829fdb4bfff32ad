package io.conclave.persistence.snapshot;

import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.PersistenceSettings;
import io.conclave.persistence.values.ValueLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the {@link ValueLog} of an actor system, and runs its background work on one thread. It is
 * an extension because the snapshot store plugin, which Pekko creates, needs the same log as the
 * key space. The log outlives restarts of the actors, like the published tree that refers to it.
 */
public final class ValueWorker implements Extension {
  private static final Logger LOG = LoggerFactory.getLogger(ValueWorker.class);
  private static final Id ID = new Id();

  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ScheduledThreadPoolExecutor thread =
      new ScheduledThreadPoolExecutor(
          1,
          Thread.ofPlatform().name("conclave-values").daemon().factory(),
          new ThreadPoolExecutor.DiscardPolicy());
  private final AtomicBoolean writeScheduled = new AtomicBoolean();
  private final long rewriteBytesPerSecond;
  private final ValueLog log;

  /** Whether the last attempt failed, so that a lasting failure is logged once. */
  private boolean failing;

  private ValueWorker(PersistenceSettings settings) throws IOException {
    PersistenceSettings.Values values = settings.values();
    DiskReserve reserve = DiskReserve.of(settings.directory(), settings.diskReserveBytes()).floor();
    this.rewriteBytesPerSecond = values.rewriteBytesPerSecond();
    this.log =
        new ValueLog(
            ValueDirectory.beside(settings.path(DataFile.SNAPSHOTS), reserve),
            new ValueLog.Options(values.fileBytes(), values.cacheBytes(), reserve.reserveBytes()),
            System::nanoTime,
            this::scheduleWrite);
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    thread.schedule(this::maintain, IDLE_NANOS, TimeUnit.NANOSECONDS);
  }

  /**
   * Returns the log of {@code system}.
   *
   * @throws UncheckedIOException if a value file can't be opened
   */
  public static ValueLog logOf(ClassicActorSystemProvider system) {
    return ID.get(system).log;
  }

  /** Less than a batch waits for {@link #maintain}. The log has these values too. */
  private void scheduleWrite() {
    if (log.hasFullBatch() && !writeScheduled.get() && writeScheduled.compareAndSet(false, true)) {
      thread.execute(this::write);
    }
  }

  private void write() {
    writeScheduled.set(false);
    try {
      log.writeQueued();
    } catch (IOException failed) {
      report(failed); // maintain() tries again
    }
  }

  /** Takes one step of rewriting, and then pauses for as long as the rate demands. */
  private void maintain() {
    long pauseNanos = IDLE_NANOS;
    try {
      log.closeDeleted();
      log.writeQueued();
      long rewritten = log.rewrite();
      if (rewritten > 0) {
        pauseNanos = TimeUnit.SECONDS.toNanos(rewritten) / rewriteBytesPerSecond;
      }
      failing = false;
    } catch (IOException | RuntimeException failed) {
      report(failed);
    }
    thread.schedule(this::maintain, pauseNanos, TimeUnit.NANOSECONDS);
  }

  private void report(Exception failed) {
    if (!failing) {
      LOG.atWarn()
          .addKeyValue("reason", failed.toString())
          .log("could not write a value file; nothing is lost, and the write will be repeated");
    }
    failing = true;
  }

  /** Returns once no file is written any more, so that another member may use the directory. */
  private void stop() {
    thread.close();
    try {
      log.close();
    } catch (IOException failed) {
      LOG.atWarn().setCause(failed).log("could not close the value files");
    }
  }

  private static final class Id extends AbstractExtensionId<ValueWorker> {
    @Override
    public ValueWorker createExtension(ExtendedActorSystem system) {
      try {
        ValueWorker worker = new ValueWorker(PersistenceSettings.of(system));
        system.registerOnTermination((Runnable) worker::stop);
        return worker;
      } catch (IOException failed) {
        throw new UncheckedIOException("A value file can't be opened: " + failed, failed);
      }
    }
  }
}
