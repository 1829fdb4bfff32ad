package io.conclave.net.grpc;

import io.conclave.base.UnreadableValue;
import io.conclave.json.JsonBytes;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.reading.ReadThreads;
import io.conclave.reading.ValueReads;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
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

  /** Each piece costs two thread switches, and waits for a turn of a busy event loop. */
  private static final int LARGE_PIECE_BYTES = 256 << 10;

  /** Large pieces are used only while all responses take less than this fraction of the budget. */
  private static final int LARGE_PIECES_DIVISOR = 8;

  /** A reservation of this size is enough to send any response, if need be in small pieces. */
  public static final int SEND_BYTES_MIN = PiecewiseBody.PIECES_IN_MEMORY * SMALL_PIECE_BYTES;

  /** A small budget has smaller pieces, so that it can send this many responses at once. */
  private static final int RESPONSES_MIN = 32;

  /** The memory for sending a response in pieces, and the size of the largest that has none. */
  private final int sendBytes;

  private final ValueBatches batches;

  private final ReadThreads threads;
  private final ResponseBudget budget;
  private final Supplier<KeySpace> newest;
  private final long keptBytesMax;

  /** The {@link Source#releasedBytes} at the last sweep. */
  private volatile long sweptReleasedBytes;

  /** The actions that evict the responses that keep a tree alive. */
  private final Map<Runnable, Source> open = new ConcurrentHashMap<>();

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
    this.sendBytes =
        PiecewiseBody.PIECES_IN_MEMORY
            * Math.clamp(
                budget.bytesMax() / RESPONSES_MIN / PiecewiseBody.PIECES_IN_MEMORY,
                SMALL_PIECE_BYTES,
                PIECE_BYTES);
    this.batches = new ValueBatches(budget);
    this.newest = newest;
    this.keptBytesMax = treeBytesMax + Math.min(treeBytesMax / 2, Long.MAX_VALUE - treeBytesMax);
  }

  public ResponseBudget budget() {
    return budget;
  }

  public ReadThreads threads() {
    return threads;
  }

  ValueBatches batches() {
    return batches;
  }

  /** Returns the memory with which a response of any size is sent in pieces of the usual size. */
  public int sendBytes() {
    return sendBytes;
  }

  /** Returns the memory with which a message is sent in the cheapest way. */
  public long sendBytes(Message message) {
    return isEncodedAtOnce(message) ? 2 * message.encodedBytes() : sendBytes;
  }

  /** Whether a message is short enough to be encoded in one piece, once its values are loaded. */
  public boolean isEncodedAtOnce(Message message) {
    return !message.hasLazyList() && message.encodedBytes() <= sendBytes;
  }

  /** Returns the status of a response that has failed, because of an unreadable value or a bug. */
  public Status statusOf(Throwable failure) {
    return ValueReads.unreadable(failure)
        .map(value -> EtcdError.of(value, newest.get()))
        .orElseGet(() -> EtcdError.INTERNAL.status(failure));
  }

  /**
   * Like {@link #statusOf(Throwable)}, for a response that is known. etcd's error for a compacted
   * revision would tell the client of a write that nothing has changed.
   */
  public Status statusOf(Throwable failure, Message response) {
    return ValueReads.isReleased(failure) && reportsWrite(response)
        ? EtcdError.RESPONSE_COMPACTED.status()
        : statusOf(failure);
  }

  private static boolean reportsWrite(Message response) {
    return response instanceof TxnResponse txn
        && txn.responses().stream()
            .anyMatch(part -> part.responseRange().isEmpty() && isWrite(part));
  }

  private static boolean isWrite(ResponseOp part) {
    return part.responseTxn().map(LongResponses::reportsWrite).orElse(true);
  }

  /**
   * Decides whether a message is sent in pieces. A read has reserved its {@link
   * #sendBytes(Message)}. A write has only {@link #SEND_BYTES_MIN}, and gets more if memory is
   * plentiful.
   */
  public boolean needsPieces(Message message, Optional<Reservation> reserved) {
    return message.isLazy()
        || (reserved.isPresent()
            && !(isEncodedAtOnce(message) && reserved.get().ensureSendBytes(sendBytes(message)))
            && message.encodedBytes() > SEND_BYTES_MIN);
  }

  /** Opens a body, which the caller has to close. */
  public PiecewiseBody open(Reservation memory, PiecewiseBody.Content content) {
    int pieceBytes =
        memory.ensureSendBytes(sendBytes)
            ? sendBytes / PiecewiseBody.PIECES_IN_MEMORY
            : SMALL_PIECE_BYTES;
    return new PiecewiseBody(this, memory, pieceBytes, content);
  }

  /** Like {@link #open(Reservation, PiecewiseBody.Content)}, for content that encodes a message. */
  PiecewiseBody open(Message message, Reservation memory, PiecewiseBody.Content content) {
    return open(
        memory,
        (body, pieceBytes) -> {
          try {
            content.write(body, pieceBytes);
          } catch (UnreadableValue | CompletionException failure) {
            throw new LongReply.Refused(statusOf(failure, message));
          }
        });
  }

  /**
   * Enlarges the reservation for a long message if memory is plentiful, and returns the size of its
   * pieces.
   */
  static int growForLargePieces(Reservation memory, int pieceBytes, long messageBytes) {
    long bytes = (long) PiecewiseBody.PIECES_IN_MEMORY * LARGE_PIECE_BYTES;
    return messageBytes > LARGE_PIECE_BYTES && memory.ensureSendBytes(bytes, LARGE_PIECES_DIVISOR)
        ? LARGE_PIECE_BYTES
        : pieceBytes;
  }

  /**
   * Opens the body of a message in JSON between two ASCII texts, and counts it as traffic. The
   * message is measured first, so that its pieces can form one chunk or frame.
   */
  public PiecewiseBody openJson(
      Message message, Reservation reserved, String before, String after, LongConsumer sentBytes) {
    return open(
        message,
        reserved,
        (body, pieceBytes) -> {
          body.announce(MessageJsonWriter.length(message) + before.length() + after.length());
          sentBytes.accept(message.encodedBytes());
          JsonBytes json = new JsonBytes(pieceBytes, body::put).raw(before);
          MessageJsonWriter.write(json, message.loading(body));
          body.put(json.raw(after).drain());
        });
  }

  /**
   * Counts a stream that keeps {@code tree} alive like a long response, until the result is run.
   * {@code evict} may run on any thread, and repeatedly.
   */
  public Runnable track(KeySpace tree, Runnable evict) {
    Source source = Source.of(tree);
    if (source.releasedBytes - sweptReleasedBytes > keptBytesMax / 4) {
      sweep(); // Writes of deep keys can replace the whole tree many times in a second.
    }
    open.put(evict, source);
    return () -> open.remove(evict);
  }

  /**
   * Like {@link #track(KeySpace, Runnable)}, for a stream that is about to read the newest tree.
   */
  public Runnable track(Runnable evict) {
    return track(newest.get(), evict);
  }

  /** Evicts the responses whose trees take too much memory. To be called every second. */
  public void sweep() {
    List<Map.Entry<Runnable, Source>> newestFirst = new ArrayList<>(open.entrySet());
    newestFirst.sort(Comparator.comparingLong(each -> -each.getValue().releasedBytes));
    KeySpace tree = newest.get();
    Source later = Source.of(tree);
    sweptReleasedBytes = later.releasedBytes;
    long keptBytes = tree.treeHeapBytes();
    for (Map.Entry<Runnable, Source> each : newestFirst) {
      keptBytes += each.getValue().bytesBeside(later);
      later = each.getValue();
      if (keptBytes > Math.max(keptBytesMax, tree.treeHeapBytes())) {
        each.getKey().run();
      }
    }
  }
}
