package io.conclave.api.v2;

import io.conclave.api.keys.OpenWatches;
import io.conclave.api.keys.WatchQueue;
import io.conclave.net.wire.StreamedBody;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.pekko.util.ByteString;

/** The streamed response body of a v2 watch, with one line of JSON per event. */
final class WatchBody implements StreamedBody {
  private final WatchQueue queue;
  private final OpenWatches watches;
  private boolean hasSentEvent;

  /**
   * @param watches the registry in which {@code queue} is open
   */
  WatchBody(WatchQueue queue, OpenWatches watches) {
    this.queue = queue;
    this.watches = watches;
  }

  @Override
  public long length() {
    return -1;
  }

  @Override
  public void begin(Runnable wakeUp) {
    queue.attach(wakeUp);
  }

  @Override
  public Optional<ByteBuffer> next() {
    Optional<ByteString> line = queue.poll();
    hasSentEvent |= line.isPresent();
    return line.map(ByteString::asByteBuffer);
  }

  /**
   * Reports a watch that ends without any event as broken. Clients retry after a dropped
   * connection, but can't parse an empty response.
   */
  @Override
  public State state() {
    if (queue.isEvicted()) {
      return State.BROKEN;
    }
    if (!queue.isFinished()) {
      return State.GOING_ON;
    }
    return hasSentEvent ? State.WHOLE : State.BROKEN;
  }

  @Override
  public void readerGone() {
    watches.readerGone(queue);
  }

  @Override
  public void close() {
    watches.remove(queue);
  }
}
