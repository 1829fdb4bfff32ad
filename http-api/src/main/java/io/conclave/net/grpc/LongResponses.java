package io.conclave.net.grpc;

import io.conclave.base.UnreadableValue;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.reading.ReadThreads;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Sends responses of any size in bounded memory, each as a {@link PiecewiseBody}.
 *
 * <p>Such a response reads from an immutable tree, and so keeps values alive that have been
 * overwritten since. When these and the current keys together take more than one and a half times
 * the budget for keys, the oldest responses are evicted. Safe for any thread.
 */
public final class LongResponses {
  private static final int SMALL_PIECE_BYTES = 4 << 10;
  private static final int PIECE_BYTES = 32 << 10;

  /** A reservation of this size is enough to send any response, if need be in small pieces. */
  public static final int SEND_BYTES_MIN = PiecewiseBody.PIECES_IN_MEMORY * SMALL_PIECE_BYTES;

  private static final int SEND_BYTES = PiecewiseBody.PIECES_IN_MEMORY * PIECE_BYTES;

  private final ReadThreads threads;
  private final ResponseBudget budget;
  private final Supplier<KeySpace> newest;
  private final long keptBytesMax;

  /** The responses that keep a tree alive. */
  private final Map<Evictable, Source> open = new ConcurrentHashMap<>();

  /** A response that can be ended to release its tree. */
  @FunctionalInterface
  public interface Evictable {
    /** May be called from any thread, and repeatedly. */
    void evict();
  }

  /**
   * The size of the tree that was current when a response began.
   *
   * @param releasedBytes the bytes that its change history had released so far
   * @param bytes the heap of its keys and its history: the most that the response can keep alive
   */
  private record Source(long releasedBytes, long bytes) {
    private static Source of(KeySpace tree) {
      return new Source(
          tree.changes().releasedBytes(), tree.treeHeapBytes() + tree.changes().heapBytes());
    }

    /** Returns an upper bound of what this tree keeps alive and a later one does not. */
    private long bytesBeside(Source later) {
      long released = later.releasedBytes - releasedBytes;
      return released < 0 ? bytes : Math.min(released, bytes); // a snapshot resets the count
    }
  }

  /**
   * @param treeBytesMax the budget for keys
   */
  public LongResponses(
      ResponseBudget budget, Supplier<KeySpace> newest, long treeBytesMax, ReadThreads threads) {
    this.threads = threads;
    this.budget = budget;
    this.newest = newest;
    this.keptBytesMax = treeBytesMax + Math.min(treeBytesMax / 2, Long.MAX_VALUE - treeBytesMax);
  }

  /**
   * Decides whether a message is sent in pieces. If it can be encoded at once, this enlarges its
   * reservation as needed.
   *
   * @param reserved the reservation of the message, if it has one: at least {@link #SEND_BYTES_MIN}
   */
  public boolean needsPieces(Message message, Optional<Reservation> reserved) {
    if (message.isLazy() || reserved.isEmpty()) {
      return message.isLazy();
    }
    long bytes = message.encodedBytes();
    return bytes > SEND_BYTES_MIN && (bytes > SEND_BYTES || !reserved.get().tryGrow(2 * bytes));
  }

  /**
   * Returns the body of a message that {@link #needsPieces}, which the caller has to close. Empty
   * if the message has no reservation and there is no memory for one.
   */
  public Optional<PiecewiseBody> open(
      Message message, Optional<Reservation> reserved, PiecewiseBody.Encoding encoding) {
    return open(
        reserved,
        (pieceBytes, values, pieces) ->
            encoding.encode(message.loading(values), pieceBytes, pieces));
  }

  /** Like {@link #open(Message, Optional, PiecewiseBody.Encoding)}, for any content. */
  public Optional<PiecewiseBody> open(
      Optional<Reservation> reserved, PiecewiseBody.Content content) {
    return open(reserved, content, new AtomicLong());
  }

  /** Opens a body whose content may set {@code length} before it writes its first piece. */
  private Optional<PiecewiseBody> open(
      Optional<Reservation> reserved, PiecewiseBody.Content content, AtomicLong length) {
    PiecewiseBody.Content checked =
        (pieceBytes, values, pieces) -> {
          try {
            content.write(pieceBytes, values, pieces);
          } catch (UnreadableValue unreadable) {
            throw new LongReply.Refused(EtcdError.of(unreadable, newest.get()));
          }
        };
    return reserved
        .or(() -> budget.reserve(SEND_BYTES_MIN))
        .map(
            reservation -> {
              int pieceBytes =
                  reservation.tryGrow(SEND_BYTES - SEND_BYTES_MIN)
                      ? PIECE_BYTES
                      : SMALL_PIECE_BYTES;
              var body =
                  new PiecewiseBody(
                      checked, length, pieceBytes, budget, threads, reservation, open::remove);
              open.put(body, Source.of(newest.get()));
              return body;
            });
  }

  /**
   * Opens the body of a message in JSON between two ASCII texts, and counts it as traffic. The
   * message is measured first, so that its pieces can form one chunk or frame.
   */
  public Optional<PiecewiseBody> openJson(
      Message message,
      Optional<Reservation> reserved,
      String before,
      String after,
      LongConsumer sentBytes) {
    var length = new AtomicLong();
    return open(
        reserved,
        (pieceBytes, values, pieces) -> {
          length.set(MessageJsonWriter.length(message) + before.length() + after.length());
          sentBytes.accept(message.encodedBytes());
          MessageJsonWriter.between(before, after)
              .encode(message.loading(values), pieceBytes, pieces);
        },
        length);
  }

  /**
   * Counts a stream that keeps {@code tree} alive like a long response, until the result is run.
   */
  public Runnable track(KeySpace tree, Evictable stream) {
    open.put(stream, Source.of(tree));
    return () -> open.remove(stream);
  }

  /**
   * Like {@link #track(KeySpace, Evictable)}, for a stream that is about to read the newest tree.
   */
  public Runnable track(Evictable stream) {
    return track(newest.get(), stream);
  }

  /** Evicts the responses whose trees take too much memory. To be called every second. */
  public void sweep() {
    List<Map.Entry<Evictable, Source>> newestFirst = new ArrayList<>(open.entrySet());
    newestFirst.sort(Comparator.comparingLong(each -> -each.getValue().releasedBytes));
    KeySpace tree = newest.get();
    Source later = Source.of(tree);
    long keptBytes = tree.treeHeapBytes();
    for (Map.Entry<Evictable, Source> each : newestFirst) {
      keptBytes += each.getValue().bytesBeside(later);
      later = each.getValue();
      if (keptBytes > Math.max(keptBytesMax, tree.treeHeapBytes())) {
        each.getKey().evict();
      }
    }
  }
}
