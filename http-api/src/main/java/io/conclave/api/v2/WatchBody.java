package io.conclave.api.v2;

import io.conclave.api.keys.OpenWatch;
import io.conclave.net.wire.StreamedBody;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.pekko.util.ByteString;

/**
 * The streamed response body of a v2 watch, with one line of JSON per event. It does not depend on
 * an event loop: any thread may drive it.
 */
final class WatchBody implements StreamedBody {
  private final OpenWatch watch;
  private volatile boolean hasSentEvent;
  private volatile boolean hasSentError;

  WatchBody(OpenWatch watch) {
    this.watch = watch;
  }

  @Override
  public void begin(Runnable wakeUp) {
    watch.attach(wakeUp);
  }

  @Override
  public Optional<ByteBuffer> next() {
    Optional<ByteString> line = watch.poll();
    if (line.isEmpty() && !hasSentError && watch.failure().isPresent()) {
      hasSentError = true;
      return watch.failure().map(error -> V2Json.error(error).asByteBuffer());
    }
    if (!hasSentEvent && line.isPresent()) {
      hasSentEvent = true;
    }
    return line.map(ByteString::asByteBuffer);
  }

  /**
   * Reports a watch that ends without any event as broken. Clients retry after a dropped
   * connection, but can't parse an empty response.
   */
  @Override
  public State state() {
    if (watch.isEvicted() || hasSentError) {
      return State.BROKEN;
    }
    if (!watch.isFinished()) {
      return State.GOING_ON;
    }
    return hasSentEvent ? State.WHOLE : State.BROKEN;
  }

  @Override
  public void readerGone() {
    watch.cancel();
  }

  @Override
  public void close() {
    watch.close();
  }
}
