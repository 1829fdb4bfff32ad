package io.conclave.api.v3;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * A future that completes when any of the given keys may have changed. It uses an ordinary watch
 * stream, like a client. The result is empty after a change, and holds the status if the stream
 * fails. Cancel the future to close the watch.
 */
final class NextChange extends CompletableFuture<Optional<Status>> {
  /** The watch stream, which is used on one event loop only. */
  private StreamedCall watch;

  /**
   * @param from the first revision whose changes count
   */
  NextChange(WatchCalls watches, Caller caller, List<Bytes> keys, long from) {
    Executor loop = watches.anyLoop();
    loop.execute(() -> begin(watches, caller, keys, from));
    whenComplete((done, cancelled) -> loop.execute(() -> watch.close()));
  }

  private void begin(WatchCalls watches, Caller caller, List<Bytes> keys, long from) {
    watch = watches.open(caller, this::poll);
    for (Bytes key : keys) {
      Message create = Message.of("WatchCreateRequest").set("key", key).set("start_revision", from);
      watch.receive(Message.of("WatchRequest").set("create_request", create));
    }
    poll();
  }

  private void poll() {
    Optional<Message> next = watch.next();
    while (!isDone() && next.isPresent()) {
      if (next.get().flag("canceled") || !next.get().messages("events").isEmpty()) {
        complete(Optional.empty());
      }
      next = watch.next();
    }
    if (watch.end().isPresent()) {
      complete(watch.end());
    }
  }
}
