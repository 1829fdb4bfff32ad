package io.conclave.net.http;

import io.conclave.base.HeapTooSmall;
import io.conclave.member.MemberAccess;
import io.conclave.metrics.Metrics;
import io.conclave.net.wire.TransferBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * The memory budget shared by all responses. A response is counted from before it is built until
 * the kernel has accepted its last byte; otherwise many slow readers of large values, or listings
 * of many keys, would fill the heap. Small responses are not counted, since a connection holds one
 * response at a time. A client that stops reading keeps its reservation only until another response
 * needs the memory. Thread-safe.
 */
public final class ResponseBudget {
  /** Responses up to this size are not counted: 20,000 connections hold at most 40 MB of them. */
  public static final int SMALL_BYTES = 2 << 10;

  private static final AttributeKey<Reservation> RESERVATION =
      AttributeKey.create("response-reservation", Reservation.class);

  private static final int SPARE_DIVISOR = 8;

  private final TransferBudget budget;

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
    this.budget = new TransferBudget(bytesMax, idleTimeout, System::nanoTime);
    this.spare =
        new TransferBudget(Math.ceilDiv(bytesMax, SPARE_DIVISOR), idleTimeout, System::nanoTime);
  }

  /** Reserves memory for a response. Returns empty if the budget has too little left. */
  public Optional<Reservation> reserve(long bytes) {
    Optional<Reservation> reservation = budget.reserve(bytes);
    if (reservation.isEmpty()) {
      refused.increment();
    }
    return reservation;
  }

  /** Like {@link #reserve}, for a caller that has a fallback, so that no refusal is counted. */
  public Optional<Reservation> tryReserve(long bytes) {
    return budget.reserve(bytes);
  }

  /**
   * Waits for memory after {@link #reserve} has failed; see {@link TransferBudget#whenAvailable}.
   */
  public CompletableFuture<Void> whenAvailable(long bytes) {
    return budget.whenAvailable(bytes);
  }

  /**
   * Reserves memory for a batch of values of a response that has been admitted. A batch that is too
   * large for the budget is still sent, to few clients at once.
   */
  public Optional<Reservation> reserveBatch(long bytes) {
    return budget
        .reserve(Math.min(bytes, budget.bytesMax() / 2))
        .or(() -> spare.reserve(Math.min(bytes, spare.bytesMax())));
  }

  /** Like {@link #whenAvailable}, after {@link #reserveBatch} has failed. */
  public CompletableFuture<?> whenBatchAvailable(long bytes) {
    var inBudget = budget.whenAvailable(Math.min(bytes, budget.bytesMax() / 2));
    var inSpare = spare.whenAvailable(Math.min(bytes, spare.bytesMax()));
    CompletableFuture<?> either = CompletableFuture.anyOf(inBudget, inSpare);
    either.whenComplete(
        (done, failure) -> {
          inBudget.cancel(false);
          inSpare.cancel(false);
        });
    return either;
  }

  /**
   * Reserves memory for the response to a write that is applied, even if that exceeds the budget: a
   * client would repeat the write after a refusal. Callers refuse further writes before proposing
   * them while the budget {@link #isOverdrawn}.
   */
  public Reservation reserveAnyway(long bytes) {
    return budget.reserveAnyway(bytes);
  }

  /** Whether the budget is exceeded, even after evicting stalled responses. */
  public boolean isOverdrawn() {
    if (budget.reserved() <= budget.bytesMax()) {
      return false;
    }
    Optional<Reservation> probe = reserve(1);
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
   * Builds a response if memory can be reserved for it. The connection that sends it releases the
   * reservation.
   *
   * @param bytesMax upper bound on the memory that the response holds
   * @param refusal builds a small error response instead, given the reason for the refusal
   */
  public HttpResponse buildWithinBudget(
      long bytesMax, Supplier<HttpResponse> response, Function<String, HttpResponse> refusal) {
    if (bytesMax <= SMALL_BYTES) {
      return response.get();
    }
    Optional<Reservation> reservation = reserve(bytesMax);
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
    return bytes <= budget.bytesMax();
  }

  /** Returns the error message for refusing a response of this size. */
  public String refusalMessage(long bytes) {
    return canEverFit(bytes)
        ? MemberAccess.TOO_MANY_REQUESTS
        : ("the response needs %s of memory, but all responses together are limited to %s;"
                + " read parts of it, or "
                + HeapTooSmall.REMEDY)
            .formatted(size(bytes), size(budget.bytesMax()));
  }

  private static String size(long bytes) {
    return bytes < 1 << 20 ? bytes + " bytes" : (bytes >> 20) + " MiB";
  }

  /** Registers the metrics for reserved bytes and refused responses. */
  public void registerMetrics(Metrics metrics) {
    metrics.responseBytes.read(() -> budget.reserved() + spare.reserved());
    metrics.responsesRefused.read(refused::sum);
  }
}
