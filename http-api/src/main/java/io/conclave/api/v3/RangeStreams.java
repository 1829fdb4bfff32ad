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
import java.util.concurrent.Semaphore;

/**
 * Implements the call {@code RangeStream}. It runs one {@code Range}, whose result is a lazy list
 * over an immutable tree, and cuts that list into messages while the client reads. The call holds
 * the value files, so a compaction does not affect it.
 */
public final class RangeStreams {
  /** A message ends at this size, so that the progress of a slow reader is visible. */
  private static final int MESSAGE_BYTES = 256 << 10;

  /**
   * A message also ends when it takes this much heap. Values on disk are loaded only as it is sent.
   */
  private static final int HEAP_BYTES = 128 << 10;

  /**
   * Replaces {@link #HEAP_BYTES} if memory is short. Every reservation covers two such messages.
   */
  private static final int SMALL_HEAP_BYTES = LongResponses.SEND_BYTES_MIN / 2;

  private static final int KEY_OVERHEAD_BYTES = 256;

  /**
   * Limits the streams that begin while more than half of the budget is reserved. Each message
   * needs memory of its own, so streams that filled the budget would wait for each other.
   */
  private final Semaphore tightStreams = new Semaphore(64);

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
          .whenComplete(
              (reply, failure) -> {
                switch (reply) {
                  case null -> stream.finish(longResponses.statusOf(failure));
                  case Reply.Failed(Status status) -> stream.finish(status);
                  case Reply.OverBudget overBudget ->
                      stream.finish(EtcdError.TOO_MANY_REQUESTS.status());
                  case Reply.Done done ->
                      Thread.startVirtualThread(
                          () -> run((RangeResponse) done.message(), done.reservation(), stream));
                }
              });
    }
  }

  private void run(RangeResponse result, Optional<Reservation> memory, ProducedStream stream) {
    // One message is being filled while another one is sent.
    boolean hasRoom = memory.isEmpty() || memory.get().tryGrow(2 * HEAP_BYTES);
    if (!hasRoom && !tightStreams.tryAcquire()) {
      memory.ifPresent(Reservation::release);
      stream.finish(EtcdError.TOO_MANY_REQUESTS.status());
      return;
    }
    Runnable evict = () -> stream.abort(EtcdError.READ_TOO_SLOWLY.status());
    Runnable untrack = longResponses.track(evict);
    Runnable releaseFiles = files.holdWhileRoom();
    try {
      memory.ifPresent(held -> held.awaitReader(MESSAGE_BYTES, evict));
      Iterator<KeyValue> rest = result.kvs().iterator();
      do {
        List<KeyValue> next = take(rest, hasRoom ? HEAP_BYTES : SMALL_HEAP_BYTES);
        RangeResponse part = (rest.hasNext() ? new RangeResponse() : result.withoutKvs()).kvs(next);
        int bytes = Math.toIntExact(part.encodedBytes());
        stream.send(new RangeStreamResponse().rangeResponse(part));
        memory.ifPresent(held -> held.recordProgress(bytes));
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
      tightStreams.release(hasRoom ? 0 : 1);
      memory.ifPresent(Reservation::release);
    }
  }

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
