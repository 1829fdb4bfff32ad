package io.conclave.net.wire;

import io.netty.handler.codec.http2.Http2CodecUtil;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.function.LongSupplier;

/**
 * Decides with which flow control window the streams of each HTTP/2 connection of a server begin.
 *
 * <p>A request above its window costs a round trip. But a request that waits for memory holds what
 * its window has let in, and one request of each connection should fit into the queue. So all
 * connections have HTTP/2's usual window, as in etcd, while that holds. Beyond that, connections
 * lose the part that they have not used. If that is not enough, those that have gone longest
 * without a request above {@link #SMALL_BYTES} lose the rest. Such a request gets it back.
 *
 * <p>Thread-safe. No connection is called inside the monitor.
 */
final class StreamWindows {
  static final int USUAL_BYTES = Http2CodecUtil.DEFAULT_WINDOW_SIZE;

  /** A request that needs no reservation fits, with the prefix of gRPC. */
  static final int SMALL_BYTES = TransferBudget.OWN_BYTES + 5;

  /** There is room for this many usual windows, however many connections there are. */
  private static final int USUAL_WINDOWS_MIN = 128;

  private static final long SECOND_NANOS = 1_000_000_000;

  private final long queueBytes;
  private final LongSupplier nanoTime;

  /** The windows that are larger than their use, in the order in which they lose that part. */
  private final SequencedSet<Window> oversized = new LinkedHashSet<>();

  /** The windows of which more than {@link #SMALL_BYTES} is used, the latest use last. */
  private final SequencedSet<Window> used = new LinkedHashSet<>();

  private int connections;
  private long secondBeganNanos;
  private int arrivalsInSecond;

  /** The sum of what the windows have beyond {@link #SMALL_BYTES}. */
  private long extraBytes;

  /** The window of one connection. */
  static final class Window {
    private final Runnable onChange;
    private volatile int bytes = SMALL_BYTES;
    private int usedBytes = SMALL_BYTES;
    private boolean isOpen;

    /**
     * @param onChange makes the connection announce {@link #bytes}. It runs on any thread
     */
    Window(Runnable onChange) {
      this.onChange = onChange;
    }

    int bytes() {
      return bytes;
    }
  }

  /**
   * @param queueBytes the memory that the requests in the queue for bodies may take
   */
  StreamWindows(long queueBytes, LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.secondBeganNanos = nanoTime.getAsLong();
    this.queueBytes = queueBytes;
  }

  /**
   * Gives a new connection its window.
   *
   * @param requestsWait whether requests wait for memory. No window grows then, because a crowd
   *     that is still connecting would find the queue filled by its first members
   */
  void open(Window window, boolean requestsWait) {
    List<Window> shrunk;
    synchronized (this) {
      window.isOpen = true;
      connections++;
      if (!countArrivalInRush()
          && !requestsWait
          && extraBytes + USUAL_BYTES - SMALL_BYTES <= extraBytesMax()) {
        resize(window, USUAL_BYTES);
        oversized.addFirst(window);
      }
      shrunk = shrinkToFit();
    }
    shrunk.forEach(other -> other.onChange.run());
  }

  /**
   * Records a request that has got its memory. One above the usual window needs its round trip
   * anyway, and changes nothing.
   *
   * @param requestsWait see {@link #open}
   */
  void recordRequest(Window window, long bytes, boolean requestsWait) {
    if (bytes <= SMALL_BYTES || bytes > USUAL_BYTES) {
      return;
    }
    List<Window> shrunk;
    synchronized (this) {
      if (!window.isOpen || (requestsWait && bytes > window.bytes)) {
        return;
      }
      if (bytes > window.bytes) {
        resize(window, USUAL_BYTES);
      }
      // Rounding up to a power of two leaves room for the next, similar request.
      int rounded = Integer.highestOneBit((int) bytes) * 2;
      window.usedBytes = Math.clamp(rounded, window.usedBytes, window.bytes);
      used.addLast(window);
      oversized.remove(window);
      if (window.usedBytes < window.bytes) {
        oversized.addLast(window);
      }
      shrunk = shrinkToFit();
    }
    shrunk.forEach(other -> other.onChange.run());
  }

  synchronized void close(Window window) {
    if (window.isOpen) {
      window.isOpen = false;
      connections--;
      resize(window, SMALL_BYTES);
      oversized.remove(window);
      used.remove(window);
    }
  }

  /**
   * Counts a new connection, and returns whether a crowd is arriving. Its first members could send
   * a whole usual window before they learn that the later ones need the room.
   */
  private boolean countArrivalInRush() {
    long now = nanoTime.getAsLong();
    if (now - secondBeganNanos >= SECOND_NANOS) {
      secondBeganNanos = now;
      arrivalsInSecond = 0;
    }
    return connections > USUAL_WINDOWS_MIN && ++arrivalsInSecond > USUAL_WINDOWS_MIN;
  }

  private long extraBytesMax() {
    return Math.max(
        (long) USUAL_WINDOWS_MIN * (USUAL_BYTES - SMALL_BYTES),
        queueBytes - (long) connections * (Waiter.REQUEST_BYTES + SMALL_BYTES));
  }

  private List<Window> shrinkToFit() {
    List<Window> shrunk = new ArrayList<>();
    while (extraBytes > extraBytesMax()) {
      boolean isAllUsed = oversized.isEmpty();
      Window window = (isAllUsed ? used : oversized).removeFirst();
      if (isAllUsed) {
        window.usedBytes = SMALL_BYTES;
      }
      resize(window, window.usedBytes);
      shrunk.add(window);
    }
    return shrunk;
  }

  private void resize(Window window, int bytes) {
    extraBytes += bytes - window.bytes;
    window.bytes = bytes;
  }
}
