package io.conclave.ctl.archive;

import io.conclave.ctl.archive.store.ObjectStore;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Runs a {@link Copier} beside the archiver, which therefore never waits for the target. */
public final class CopyThread implements AutoCloseable {
  /** The time that a stopping archiver gives the last round. */
  public static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  /** With one upload in each round, a day has 10,800 of them. */
  static final Duration INTERVAL = Duration.ofSeconds(8);

  private static final Duration POLL = Duration.ofMillis(200);
  private static final int ROUNDS_PER_REMINDER = 8;

  private final Path directory;
  private final Consumer<String> log;
  private final Copier copier;
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final ExecutorService threads =
      Executors.newFixedThreadPool(2, Thread.ofPlatform().daemon().name("copy-", 0).factory());
  private volatile CopyState state;
  private int failures;

  /** Starts to copy. */
  public CopyThread(
      Path directory, ObjectStore store, Copier.Settings settings, Consumer<String> log) {
    this.directory = directory;
    this.log = log;
    this.copier = new Copier(directory, store, settings, threads, System::nanoTime, log);
    this.state = lastState(directory, store.location());
    save(state.error());
    threads.execute(this::run);
  }

  private static CopyState lastState(Path directory, String target) {
    var none = new CopyState(target, 0, Instant.EPOCH, "");
    try {
      return CopyState.read(directory).filter(last -> last.target().equals(target)).orElse(none);
    } catch (IOException damaged) {
      return none;
    }
  }

  private void run() {
    try {
      long due;
      do {
        due = System.nanoTime();
        attempt();
        due += (copier.copied().isEmpty() && failures == 0 ? POLL : INTERVAL).toNanos();
      } while (!stopping.await(due - System.nanoTime(), TimeUnit.NANOSECONDS));
      attempt();
      // A round without changes also sends the last mark.
      while (failures == 0 && !attempt()) {
        Thread.sleep(POLL);
      }
    } catch (InterruptedException abandoned) {
      Thread.currentThread().interrupt();
    } finally {
      stopped.countDown();
    }
  }

  /** Returns whether the target has everything. */
  private boolean attempt() {
    try {
      boolean isComplete = copier.round();
      if (failures > 0 && isComplete) {
        log.accept("the copy to " + state.target() + " works again");
        failures = 0;
        copier.forget(); // The target may have lost files during its outage.
      }
      save(failures > 0 ? state.error() : "");
      return isComplete;
    } catch (IOException | RuntimeException failed) {
      // The message of a failed file operation may be only a path.
      String reason =
          failed.getMessage() == null
                  || (failed instanceof FileSystemException file && file.getReason() == null)
              ? failed.toString()
              : String.valueOf(failed.getMessage());
      if (failures++ % ROUNDS_PER_REMINDER == 0) {
        log.accept("cannot copy to " + state.target() + ", and will try again: " + reason);
        copier.forget();
      }
      save(reason);
      return false;
    }
  }

  private void save(String error) {
    CopyState last = state;
    state =
        new CopyState(
            last.target(),
            copier.copied().map(FileName::revision).orElse(last.revision()),
            copier.copied().map(FileName::time).orElse(last.time()),
            error);
    try {
      if (!threads.isShutdown()) {
        state.write(directory);
      }
    } catch (IOException full) {
      // The archiver reports a full disk, and the copy goes on.
    }
  }

  /** Copies the last changes, unless that takes longer than {@link #STOP_TIMEOUT}. */
  @Override
  public void close() {
    stopping.countDown();
    try {
      boolean isDone = stopped.await(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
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
