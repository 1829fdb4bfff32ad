package io.conclave.net.http;

import io.conclave.base.HeapTooSmall;
import io.conclave.member.MemberAccess;
import io.conclave.metrics.Metrics;
import io.conclave.net.clients.ClientRequest;
import io.conclave.net.wire.TransferBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.net.wire.Waiter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * The memory budget shared by all responses. A response is counted from before it is built until
 * the kernel has accepted its last byte; otherwise many slow readers of large values, or listings
 * of many keys, would fill the heap. Small responses are not counted, since a connection holds one
 * response at a time. A client that stops reading keeps its reservation only until another response
 * needs the memory.
 *
 * <p>Reads wait for their turn in the main part of the budget. Small ones may use an eighth more
 * beside large ones, and pass those that wait. An eighth is kept for the responses to writes, lease
 * renewals and probes, which no crowd of readers can take. Thread-safe.
 */
public final class ResponseBudget {
  /** Responses up to this size are not counted: 20,000 connections hold at most 40 MB of them. */
  public static final int SMALL_BYTES = 2 << 10;

  private static final AttributeKey<Reservation> RESERVATION =
      AttributeKey.create("response-reservation", Reservation.class);

  private static final int PART_DIVISOR = 8;

  private final long bytesMax;
  private final TransferBudget main;
  private final TransferBudget writes;

  /**
   * Additional memory that only batches of values use. Long responses wait for a batch while they
   * hold a reservation, so without it they could fill the budget and wait for each other.
   */
  private final TransferBudget spare;

  private final LongAdder refused = new LongAdder();

  /**
   * @param idleTimeout a response can be evicted in favor of others once its client has stalled for
   *     a hundredth of this time, but at least a second
   */
  public ResponseBudget(long bytesMax, Duration idleTimeout) {
    this(bytesMax, idleTimeout, () -> Long.MAX_VALUE);
  }

  /** Creates a budget in each of whose queues the requests take at most {@code queueRoom}. */
  public ResponseBudget(long bytesMax, Duration idleTimeout, LongSupplier queueRoom) {
    LongSupplier waitingBytesMax = () -> Math.min(bytesMax / 2, queueRoom.getAsLong());
    this.bytesMax = bytesMax;
    long part = Math.ceilDiv(bytesMax, PART_DIVISOR);
    this.main =
        new TransferBudget(
            Math.max(1, bytesMax - part), part, waitingBytesMax, idleTimeout, System::nanoTime);
    this.writes = new TransferBudget(part, waitingBytesMax, idleTimeout, System::nanoTime);
    this.spare = new TransferBudget(part, idleTimeout, System::nanoTime);
  }

  public long bytesMax() {
    return bytesMax;
  }

  /**
   * Runs a read, and repeats it whenever it has had to wait for its memory. A waiting read holds no
   * tree.
   *
   * @param first makes the first attempt
   * @param again makes each later attempt, and must retain little memory
   * @param refusal builds the result if the read cannot wait, given the reason
   */
  public <T> CompletionStage<T> read(
      Waiter waiter,
      ReadMemory.Attempt<T> first,
      ReadMemory.Attempt<T> again,
      Function<String, T> refusal) {
    return new ReadMemory(this, main, Optional.empty()).run(waiter, first, again, refusal);
  }

  /** Like {@link #read(Waiter, ReadMemory.Attempt, ReadMemory.Attempt, Function)}, in v1 and v2. */
  public CompletionStage<HttpResponse> read(
      HttpRequest request,
      ReadMemory.Attempt<HttpResponse> first,
      ReadMemory.Attempt<HttpResponse> again,
      Function<String, HttpResponse> refusal) {
    var waiter =
        new Waiter(
            ClientRequest.of(request).sender().id().tenant(),
            ClientAddress.from(request),
            2 * Waiter.REQUEST_BYTES,
            ClientGone.of(request));
    return read(waiter, first, again, refusal);
  }

  /** Reserves memory for the next message of a reader; see {@link TransferBudget#await}. */
  public CompletableFuture<Optional<Reservation>> awaitForRead(long bytes, Waiter waiter) {
    Optional<Reservation> now = bytes <= 2 * SMALL_BYTES ? main.reserve(bytes) : Optional.empty();
    return now.isPresent() ? CompletableFuture.completedFuture(now) : main.await(bytes, waiter);
  }

  /** Reserves memory for the response to a write; see {@link TransferBudget#await}. */
  public CompletableFuture<Optional<Reservation>> awaitForWrite(long bytes, Waiter waiter) {
    if (bytes > writes.bytesMax() / 2) {
      return main.await(bytes, waiter);
    }
    Optional<Reservation> now = main.reserveInTurn(bytes);
    return now.isPresent() ? CompletableFuture.completedFuture(now) : writes.await(bytes, waiter);
  }

  /**
   * Reserves memory for a batch of values of a response that has been admitted. A batch that is too
   * large for the budget is still sent, to few clients at once.
   */
  public CompletableFuture<Optional<Reservation>> awaitBatch(long bytes) {
    Optional<Reservation> now = main.reserve(Math.min(bytes, bytesMax / 2));
    return now.isPresent()
        ? CompletableFuture.completedFuture(now)
        : spare.await(bytes, Waiter.admitted(spare));
  }

  /** Reserves memory for a read, ahead of those that wait. Returns empty if too little is left. */
  public Optional<Reservation> reserve(long bytes) {
    return counted(tryReserve(bytes));
  }

  /** Like {@link #reserve}, for a caller that has a fallback, so that no refusal is counted. */
  public Optional<Reservation> tryReserve(long bytes) {
    return main.reserve(bytes);
  }

  /** Reserves memory for the response to a write or a probe, if that is possible at once. */
  public Optional<Reservation> reserveForWrite(long bytes) {
    return counted(
        canEverFit(bytes)
            ? main.reserve(Math.min(bytes, main.bytesMax())).or(() -> writes.reserve(bytes))
            : Optional.empty());
  }

  private Optional<Reservation> counted(Optional<Reservation> reservation) {
    if (reservation.isEmpty()) {
      countRefusal();
    }
    return reservation;
  }

  /** Counts a response that was refused because it could not wait for its memory. */
  public void countRefusal() {
    refused.increment();
  }

  /**
   * Reserves memory for the response to a write that is applied, even if that exceeds the budget: a
   * client would repeat the write after a refusal. Callers refuse further writes before proposing
   * them while the budget {@link #isOverdrawn}.
   */
  public Reservation reserveAnyway(long bytes) {
    return main.reserve(bytes).orElseGet(() -> writes.reserveAnyway(bytes));
  }

  /**
   * Whether the part for writes is exceeded by half, even after evicting stalled responses. Writes
   * that wait for their turn can keep that part full, but do not exceed it.
   */
  public boolean isOverdrawn() {
    if (writes.reserved() - writes.bytesMax() <= writes.bytesMax() / 2) {
      return false;
    }
    Optional<Reservation> probe = counted(writes.reserve(1));
    probe.ifPresent(Reservation::release);
    return probe.isEmpty();
  }

  /** Attaches a reservation to a response. The connection releases it when the response is sent. */
  public static HttpResponse withReservation(HttpResponse response, Reservation reservation) {
    return response.addAttribute(RESERVATION, reservation);
  }

  /** Counts the response to an applied write; see {@link #reserveAnyway}. */
  public HttpResponse countedAnyway(HttpResponse response) {
    return isUncounted(response)
        ? withReservation(response, reserveAnyway(lengthOf(response)))
        : response;
  }

  /**
   * Builds a response that cannot wait, if memory can be reserved for it. The connection that sends
   * it releases the reservation.
   *
   * @param bytesMax upper bound on the memory that the response holds
   * @param refusal builds a small error response instead, given the reason for the refusal
   */
  public HttpResponse buildWithinBudget(
      long bytesMax, Supplier<HttpResponse> response, Function<String, HttpResponse> refusal) {
    if (bytesMax <= SMALL_BYTES) {
      return response.get();
    }
    Optional<Reservation> reservation = reserveForWrite(bytesMax);
    if (reservation.isEmpty()) {
      return refusal.apply(refusalMessage(bytesMax));
    }
    try {
      return withReservation(response.get(), reservation.get());
    } catch (RuntimeException | Error bug) {
      reservation.get().release();
      throw bug;
    }
  }

  /**
   * Reserves memory for a response whose route did not, because it is rarely large. If the budget
   * is exhausted, the response is replaced by a 503.
   */
  public CompletionStage<HttpResponse> counted(CompletionStage<HttpResponse> response) {
    return response instanceof CompletableFuture<HttpResponse> done
            && done.state() == CompletableFuture.State.SUCCESS
            && !isUncounted(done.resultNow())
        ? response
        : response.thenApply(this::counted);
  }

  private HttpResponse counted(HttpResponse response) {
    return isUncounted(response)
        ? buildWithinBudget(
            lengthOf(response), () -> response, cause -> MessageErrors.tooManyRequests())
        : response;
  }

  private static boolean isUncounted(HttpResponse response) {
    return lengthOf(response) > SMALL_BYTES && reservationOf(response).isEmpty();
  }

  /** Returns the bytes that a connection holds for a response. A streamed body counts its own. */
  static long lengthOf(HttpResponse response) {
    return response.entity() instanceof HttpEntity.Strict strict ? strict.getData().length() : 0;
  }

  static Optional<Reservation> reservationOf(HttpResponse response) {
    return response.getAttribute(RESERVATION);
  }

  /** Releases the reservation of a response that has been sent or discarded. */
  public static void drop(HttpResponse response) {
    reservationOf(response).ifPresent(Reservation::release);
  }

  /** Returns false if a response of this size exceeds the whole budget. */
  public boolean canEverFit(long bytes) {
    return bytes <= bytesMax;
  }

  /** Returns the error message for refusing a response of this size. */
  public String refusalMessage(long bytes) {
    return canEverFit(bytes)
        ? MemberAccess.TOO_MANY_REQUESTS
        : ("the response needs %s of memory, but all responses together are limited to %s;"
                + " read parts of it, or "
                + HeapTooSmall.REMEDY)
            .formatted(size(bytes), size(bytesMax));
  }

  private static String size(long bytes) {
    return bytes < 1 << 20 ? bytes + " bytes" : (bytes >> 20) + " MiB";
  }

  /** Registers the metrics for reserved bytes and refused responses. */
  public void registerMetrics(Metrics metrics) {
    metrics.responseBytes.read(() -> main.reserved() + writes.reserved() + spare.reserved());
    metrics.responsesWaiting.read(() -> main.waiters() + writes.waiters());
    metrics.responsesRefused.read(refused::sum);
  }
}
