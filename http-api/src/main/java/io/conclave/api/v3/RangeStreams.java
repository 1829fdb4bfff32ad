package io.conclave.api.v3;

import io.conclave.api.v3.response.ProducedStream;
import io.conclave.keyspace.ValueStore;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeRequest.SortOrder;
import io.conclave.net.grpc.RangeRequest.SortTarget;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.RangeStreamResponse;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.wire.TransferBudget.Reservation;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * Implements the call {@code RangeStream}. It runs one {@code Range}, whose result is a lazy list
 * over an immutable tree, and cuts that list into messages while the client reads. The call holds
 * the value files, so a compaction does not affect it.
 */
public final class RangeStreams {
  /** A message ends at this size, so that the progress of a slow reader is visible. */
  private static final int MESSAGE_BYTES = 256 << 10;

  /** The heap of a message while memory is plentiful. */
  private static final int HEAP_BYTES = 128 << 10;

  /** One message is being filled, while another one is encoded and sent. */
  private static final int MESSAGES_IN_MEMORY = 4;

  private static final int KEY_OVERHEAD_BYTES = 256;

  private final KeyCalls keys;
  private final ValueStore files;
  private final LongResponses longResponses;
  private final Duration stallTimeout;

  /**
   * Creates the service. A client that stops reading loses its stream after {@code stallTimeout}.
   */
  public RangeStreams(
      KeyCalls keys, ValueStore files, LongResponses longResponses, Duration stallTimeout) {
    this.keys = keys;
    this.files = files;
    this.longResponses = longResponses;
    this.stallTimeout = stallTimeout;
  }

  StreamedCall open(Credentials from, Runnable wakeUp) {
    return new ProducedStream(
        new RangeRequest(),
        (request, stream) -> start((RangeRequest) request, from, stream),
        wakeUp,
        stallTimeout);
  }

  private void start(RangeRequest request, Credentials from, ProducedStream stream) {
    if (request.sortOrder() == SortOrder.DESCEND
        || (request.sortOrder() == SortOrder.ASCEND && request.sortTarget() != SortTarget.KEY)) {
      stream.finish(EtcdError.STREAM_SORTED.status());
    } else if (request.minModRevision() != 0
        || request.maxModRevision() != 0
        || request.minCreateRevision() != 0
        || request.maxCreateRevision() != 0) {
      stream.finish(EtcdError.STREAM_FILTERED.status());
    } else {
      keys.handle(KvService.RANGE, request, from)
          .whenComplete((reply, failure) -> {
            switch (reply) {
              case null -> stream.finish(longResponses.statusOf(failure));
              case Reply.Failed(Status status) -> stream.finish(status);

              case Reply.Done done ->
                  Thread.startVirtualThread(
                      () -> run((RangeResponse) done.message(), done.reservation(), stream));
            }
          });
    }
  }

  private void run(RangeResponse result, Optional<Reservation> memory, ProducedStream stream) {
    int heapBytes =
        memory.isEmpty() || memory.get().ensureSendBytes(MESSAGES_IN_MEMORY * HEAP_BYTES)
            ? HEAP_BYTES
            : longResponses.sendBytes() / MESSAGES_IN_MEMORY;
    // The connection needs no further memory, for which streams could wait for each other.
    memory.ifPresent(held -> {
      held.pin(true);
      stream.sendWithin(held);
    });
    Runnable evict = () -> stream.abort(EtcdError.READ_TOO_SLOWLY.status());
    Runnable untrack = longResponses.track(evict);
    Runnable releaseFiles = files.holdWhileRoom();
    try {

      Iterator<KeyValue> rest = result.kvs().iterator();
      do {
        List<KeyValue> next = take(rest, heapBytes);
        RangeResponse part = (rest.hasNext() ? new RangeResponse() : result.withoutKvs()).kvs(next);
        stream.send(new RangeStreamResponse().rangeResponse(part));
      } while (rest.hasNext());
      stream.drain();
      stream.finish(Status.OK);
    } catch (IOException stalledOrEnded) {
      evict.run();
    } catch (RuntimeException failure) {
      stream.finish(longResponses.statusOf(failure));
    } finally {
      releaseFiles.run();
      untrack.run();
      memory.ifPresent(held -> held.pin(false));
      memory.ifPresent(Reservation::release);
    }
  }

  /** A message also ends at {@code heapBytesMax}. Values on disk are loaded only as it is sent. */
  private static List<KeyValue> take(Iterator<KeyValue> rest, int heapBytesMax) {
    List<KeyValue> taken = new ArrayList<>();
    long bytes = 0;
    long heapBytes = 0;
    while (rest.hasNext() && bytes < MESSAGE_BYTES && heapBytes < heapBytesMax) {
      KeyValue key = rest.next();
      taken.add(key);
      bytes += key.encodedBytes();
      heapBytes += key.encodedBytes() - key.storedBytes() + KEY_OVERHEAD_BYTES;
    }
    return taken;
  }
}
