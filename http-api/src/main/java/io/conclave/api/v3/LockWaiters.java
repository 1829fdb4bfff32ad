package io.conclave.api.v3;

import io.conclave.net.grpc.EtcdError;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The calls of {@code Lock} and {@code Campaign} that are in progress at this member. A stop ends
 * their waits while Raft still runs, so that they can remove their keys. Thread-safe.
 */
public final class LockWaiters {
  private final Map<Object, CompletableFuture<Void>> calls = new ConcurrentHashMap<>();
  private final Set<NextChange> waits = ConcurrentHashMap.newKeySet();
  private volatile boolean stopped;

  /** Registers a call, which must complete the result after its last write. */
  CompletableFuture<Void> begin() {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    Object call = new Object();
    calls.put(call, ended);
    var _ = ended.thenRun(() -> calls.remove(call));
    return ended;
  }

  /** Makes a wait fail when the member stops, or at once if it is stopping. */
  void failAtStop(NextChange wait) {
    waits.add(wait);
    var _ = wait.whenComplete((done, canceled) -> waits.remove(wait));
    if (stopped) {
      fail(wait);
    }
  }

  /**
   * Fails all waits, also later ones. A call that need not wait still gets its lock.
   *
   * @return completes when the present calls have ended, including those whose clients have left
   */
  public CompletableFuture<Void> stop() {
    stopped = true;
    waits.forEach(LockWaiters::fail);
    return CompletableFuture.allOf(calls.values().toArray(CompletableFuture<?>[]::new));
  }

  private static void fail(NextChange wait) {
    wait.complete(Optional.of(EtcdError.STOPPED.status()));
  }
}
