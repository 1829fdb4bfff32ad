package io.conclave.api.v3;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.clients.Client;
import io.conclave.net.grpc.Status;
import io.conclave.watch.range.WatchResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * A future that completes when any of the given keys may have changed. It uses a watch stream with
 * the permissions of the client. The result is empty after a change, and holds the status if the
 * stream fails. Cancel the future to close the watch.
 */
final class NextChange extends CompletableFuture<Optional<Status>> {
  /** The watch stream, which is used on one event loop only. */
  private WatchCall watch;

  /**
   * @param from the first revision whose changes count
   */
  NextChange(WatchCalls watches, Caller caller, Client sender, List<Bytes> keys, long from) {
    Executor loop = watches.anyLoop();
    loop.execute(() -> begin(watches, caller, sender, keys, from));
    whenComplete((done, cancelled) -> loop.execute(() -> watch.close()));
  }

  private void begin(
      WatchCalls watches, Caller caller, Client sender, List<Bytes> keys, long from) {
    watch = watches.open(caller, sender, this::poll);
    keys.forEach(key -> watch.watch(KeyRange.of(key), from));
    poll();
  }

  private void poll() {
    Optional<WatchResponse> next = watch.nextResponse();
    while (!isDone() && next.isPresent()) {
      if (!(next.get() instanceof WatchResponse.Created)) {
        complete(Optional.empty());
      }
      next = watch.nextResponse();
    }
    if (watch.end().isPresent()) {
      complete(watch.end());
    }
  }
}
