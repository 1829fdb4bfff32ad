package io.conclave.ctl.archive.copy;

import io.conclave.ctl.archive.format.ArchiveLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Runs a {@link Copier} beside the archiver, which therefore never waits for the target. */
public final class CopyThread implements AutoCloseable {
  /** The time that a stopping archiver gives the last round. */
  public static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration POLL = Duration.ofMillis(200);
  private static final int ROUNDS_PER_REMINDER = 8;

  private final ArchiveLog log;
  private final Copier copier;
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final ExecutorService threads =
      Executors.newFixedThreadPool(2, Thread.ofPlatform().daemon().name("copy-", 0).factory());
  private int failures;

  /** Starts to copy. */
  public CopyThread(Path directory, Copier.Settings settings, ArchiveLog log) {
    this.log = log;
    this.copier = new Copier(directory, settings, threads, System::nanoTime, log);
    threads.execute(this::run);
  }

  public CopyState state() {
    return copier.state();
  }

  private void run() {
    try (copier) {
      long due = System.nanoTime();
      do {
        long now = System.nanoTime();
        if (now - due >= 0 || copier.hasNews()) {
          boolean awaitsFirstBase = attempt() && !state().hasWorked();
          due = awaitsFirstBase ? now : now + Copier.INTERVAL.toNanos();
        }
      } while (!stopping.await(POLL.toMillis(), TimeUnit.MILLISECONDS));
      attempt();
      // A round without changes also sends the last mark.
      while (!attempt() && (failures == 0 || copier.hasLeftBase())) {
        Thread.sleep(POLL);
      }
    } catch (InterruptedException | IOException abandoned) {
      // The next run copies the rest.
    } finally {
      stopped.countDown();
    }
  }

  /** Returns whether the target has everything. */
  private boolean attempt() {
    try {
      boolean isComplete = copier.round();
      if (failures > 0) {
        log.accept("the copy to " + state().target() + " works again");
      }
      failures = 0;
      return isComplete;
    } catch (IOException | RuntimeException failed) {
      if (failures++ % ROUNDS_PER_REMINDER == 0) {
        log.problem(
            "cannot copy to " + state().target() + ", and will try again: " + state().error());
      }
      return false;
    }
  }

  /** Copies the last changes, unless that takes longer than {@link #STOP_TIMEOUT}. */
  @Override
  public void close() {
    stopping.countDown();
    try {
      boolean isDone = stopped.await(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      CopyState state = state();
      log.accept(
          "the copy in %s has revision %d%s"
              .formatted(
                  state.target(),
                  state.revision(),
                  isDone && state.error().isEmpty() ? "" : "; the next run copies the rest"));
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      threads.shutdownNow();
    }
  }
}
