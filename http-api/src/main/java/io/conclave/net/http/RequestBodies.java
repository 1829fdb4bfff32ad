package io.conclave.net.http;

import io.conclave.base.Bytes;
import io.conclave.metrics.Metrics;
import io.conclave.net.wire.Exchange;
import io.conclave.net.wire.PendingBody;
import io.conclave.net.wire.TransferBudget;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/** Reads whole request bodies into memory, within a limit for each and a budget for all. */
public final class RequestBodies {
  /**
   * The request attribute for a body that did not arrive together with the head. The entity of such
   * a request is empty.
   */
  static final AttributeKey<PendingBody> PENDING_BODY =
      AttributeKey.create("pending-body", PendingBody.class);

  private final int formBytesMax;
  private final TransferBudget budget;
  private final LongAdder refusals = new LongAdder();

  /** Creates the reader for one server, whose connections share the budget for bodies. */
  public RequestBodies(HttpSettings settings) {
    this.formBytesMax = settings.formBytesMax();
    this.budget =
        new TransferBudget(settings.bodiesBytesMax(), settings.idleTimeout(), System::nanoTime);
  }

  /** Returns the budget for bodies that are being received, which other client input also uses. */
  public TransferBudget budget() {
    return budget;
  }

  /** Returns the Content-Type header as sent, or "" if there is none. */
  public static String contentType(HttpRequest request) {
    return request.getHeader("Content-Type").map(HttpHeader::value).orElse("");
  }

  /**
   * Reads a form body, up to the limit for forms. Any other body is ignored and treated as empty.
   *
   * @param wanted whether the request can have a form; if false, the body is treated as empty
   */
  public <T> CompletionStage<T> readForm(
      HttpRequest request,
      boolean wanted,
      Function<Optional<RequestBody>, CompletionStage<T>> use) {
    return wanted && MediaType.parse(contentType(request)).isForm()
        ? read(request, formBytesMax, use)
        : use.apply(Optional.of(RequestBody.EMPTY));
  }

  /**
   * Reads like {@link #read(HttpRequest, int)}, but keeps the body's reservation until {@code use}
   * has returned, because decoding and encoding the body takes as much memory again.
   */
  public <T> CompletionStage<T> read(
      HttpRequest request, int bytesMax, Function<Optional<RequestBody>, CompletionStage<T>> use) {
    Optional<PendingBody> pending = request.getAttribute(PENDING_BODY);
    if (pending.isEmpty()) {
      return use.apply(Optional.of(strict(request, bytesMax)));
    }
    if (pending.get().bodyBytes() > bytesMax) {
      // The body is not requested, so a client that waits for 100 Continue does not send it.
      return use.apply(Optional.of(RequestBody.tooLarge(pending.get().bodyBytes())));
    }
    BodyCollector collector = new BodyCollector(pending.get(), bytesMax);
    return collector
        .whole
        .thenApply(use)
        .whenComplete((used, failure) -> collector.release())
        .thenCompose(used -> used);
  }

  /**
   * Reads the body, or only its length if it exceeds {@code bytesMax}. The result is empty if the
   * budget for bodies is exhausted, and fails if the rest of the body does not arrive.
   */
  public CompletionStage<Optional<RequestBody>> read(HttpRequest request, int bytesMax) {
    return read(request, bytesMax, CompletableFuture::completedFuture);
  }

  private static RequestBody strict(HttpRequest request, int bytesMax) {
    var data = ((HttpEntity.Strict) request.entity()).getData();
    return data.length() > bytesMax
        ? RequestBody.tooLarge(data.length())
        : RequestBody.of(Bytes.adopt(data.toArray()));
  }

  /** Registers the metrics for reserved bytes and refused bodies. */
  public void registerMetrics(Metrics metrics) {
    metrics.bodyBytes.read(budget::reserved);
    metrics.bodiesRefused.read(refusals::sum);
  }

  /**
   * Collects one body as it arrives. Used only on the connection's event loop, except for {@link
   * #dropBuffer}.
   */
  private final class BodyCollector implements Exchange.BodyReader {
    private final CompletableFuture<Optional<RequestBody>> whole = new CompletableFuture<>();
    private final TransferBudget.Reservation reservation = budget.newReservation(this::dropBuffer);
    private final int bufferBytesMax;

    /**
     * The bytes received so far, in one array: a list of tiny pieces would cost many times the
     * body's length.
     */
    private volatile byte[] buffer = {};

    private int length;

    BodyCollector(PendingBody pending, int bytesMax) {
      this.bufferBytesMax = pending.bodyBytes() < 0 ? bytesMax : (int) pending.bodyBytes();
      pending.read(this);
    }

    @Override
    public boolean add(byte[] bytes, int from, int count) {
      reservation.recordProgress(count);
      if (count > bufferBytesMax - length) {
        release();
        whole.complete(Optional.of(RequestBody.tooLarge((long) length + count)));
      } else if (!append(bytes, from, count)) {
        refuse();
      }
      return !whole.isDone();
    }

    private boolean append(byte[] bytes, int from, int count) {
      byte[] into = buffer;
      if (into.length < length + count) {
        int larger = (int) Math.min(Math.max(length + count, 2L * into.length), bufferBytesMax);
        if (!reservation.hold(larger, true)) {
          return false;
        }
        into = Arrays.copyOf(into, larger);
        buffer = into;
      }
      System.arraycopy(bytes, from, into, length, count);
      length += count;
      return !reservation.isEvicted();
    }

    @Override
    public void end() {
      byte[] all = buffer;
      if (reservation.hold(all.length, false)) {
        whole.complete(Optional.of(RequestBody.of(Bytes.adopt(all).slice(0, length))));
      } else {
        refuse();
      }
    }

    @Override
    public void broken() {
      whole.completeExceptionally(
          new IllegalStateException("the rest of the request body did not arrive"));
    }

    private void refuse() {
      refusals.increment();
      release();
      whole.complete(Optional.empty());
    }

    void release() {
      dropBuffer();
      reservation.release();
    }

    /** Drops the buffer. Called from any thread when the reservation is evicted. */
    private void dropBuffer() {
      buffer = new byte[0];
    }
  }
}
