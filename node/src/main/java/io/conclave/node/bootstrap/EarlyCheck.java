package io.conclave.node.bootstrap;

import io.conclave.etcd.EtcdDirectory;
import io.conclave.etcd.v3.ImportRefused;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.log.StartupLog;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/**
 * Finds the obstacles to a move while etcd still serves: peers that this host cannot connect to,
 * and data that cannot be imported. It runs once, on threads of its own, so that it never delays
 * the move. Reading the data also warms up the code for the import.
 */
final class EarlyCheck implements AutoCloseable {
  private static final Duration TIME_MAX = Duration.ofSeconds(20);

  private final boolean keepsPeers;
  private final StartupLog log;
  private final long deadlineNanos = System.nanoTime() + TIME_MAX.toNanos();
  private final Future<Boolean> reachesPeers;
  private final Future<?> data;
  private boolean hasReported;

  /**
   * Starts the check.
   *
   * @param peers empty unless the new cluster has the peer URLs of etcd's members
   */
  EarlyCheck(
      EtcdDirectory directory, Optional<PeerCheck> peers, NodeSettings settings, StartupLog log) {
    this.keepsPeers = peers.isPresent();
    this.log = log;
    this.reachesPeers = start(new FutureTask<>(() -> peers.isEmpty() || peers.get().passes()));
    this.data =
        start(
            new FutureTask<>(() -> {
              directory.read(EtcdMove.options(settings, log).withoutRetries());
              return true; // The result must not keep the keys in the heap.
            }));
  }

  private static <T> Future<T> start(FutureTask<T> task) {
    Thread.ofPlatform().name("early-check").daemon().start(task);
    return task;
  }

  /**
   * Logs the result once, when the check has ended or its time is over.
   *
   * @throws IOException if the data cannot be imported
   */
  void reportIfEnded() throws IOException {
    boolean isLate = System.nanoTime() - deadlineNanos >= 0;
    if (hasReported || !(isLate || (data.isDone() && reachesPeers.isDone()))) {
      return;
    }
    hasReported = true;
    close();
    String ofData = describeData();
    if (reachesPeers.state() == Future.State.SUCCESS && reachesPeers.resultNow()) {
      log.info(
          "ready for the move: %s%s. Stop etcd when all members are ready, its leader last"
              .formatted(ofData, keepsPeers ? ", and every peer responds" : ""));
    } else {
      log.errorAlsoOnStderr(
          ("not ready for the move: %s, but the connections to the peers have failed their check."
                  + " Unless a peer is down, correct the error above, and start this member again"
                  + " before you stop etcd")
              .formatted(ofData));
    }
  }

  private String describeData() throws IOException {
    if (data.isCancelled()) {
      return "etcd's data shows no fault within %d s".formatted(TIME_MAX.toSeconds());
    }
    try {
      data.get();
      return "etcd's data can be imported";
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof ImportRefused.StillWritten) {
        return "etcd's files can be read, but change too often for a full check";
      }
      throw failed.getCause() instanceof IOException cause
          ? cause
          : new IOException(String.valueOf(failed.getCause()), failed);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new IOException("the start was interrupted", stopped);
    }
  }

  /** Ends what still runs. */
  @Override
  public void close() {
    data.cancel(true);
    reachesPeers.cancel(true);
  }
}
