package io.conclave.net.http;

import io.conclave.base.Bytes;
import io.conclave.metrics.Metrics;
import io.conclave.net.clients.ClientRequest;
import io.conclave.net.wire.PendingBody;
import io.conclave.net.wire.TransferBudget;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongSupplier;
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

  /**
   * Creates the reader for one server, whose connections share the budget for bodies. Its waiting
   * requests take at most {@code queueRoom}.
   */
  public RequestBodies(HttpSettings settings, LongSupplier queueRoom) {
    this.formBytesMax = settings.formBytesMax();
    this.budget =
        new TransferBudget(
            settings.bodiesBytesMax(),
            () -> Math.min(settings.waitingBodiesBytesMax(), queueRoom.getAsLong()),
            settings.idleTimeout(),
            System::nanoTime);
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
   * @param waits see {@link #read(HttpRequest, int, boolean, Function)}
   */
  public <T> CompletionStage<T> readForm(
      HttpRequest request,
      boolean wanted,
      boolean waits,
      Function<Optional<RequestBody>, CompletionStage<T>> use) {
    return wanted && MediaType.parse(contentType(request)).isForm()
        ? read(request, formBytesMax, waits, use)
        : use.apply(Optional.of(RequestBody.EMPTY));
  }

  /**
   * Reads like {@link #read(HttpRequest, int)}, but keeps the body's reservation until the result
   * of {@code use} has come. So the budget also limits the writes that wait for Raft.
   *
   * @param waits whether the request may wait for other clients, and so keeps the reservation only
   *     until {@code use} has returned
   */
  public <T> CompletionStage<T> read(
      HttpRequest request,
      int bytesMax,
      boolean waits,
      Function<Optional<RequestBody>, CompletionStage<T>> use) {
    Optional<PendingBody> pending = request.getAttribute(PENDING_BODY);
    if (pending.isEmpty()) {
      return use.apply(Optional.of(strict(request, bytesMax)));
    }
    if (pending.get().bodyBytes() > bytesMax) {
      // The body is not requested, so a client that waits for 100 Continue does not send it.
      return use.apply(Optional.of(RequestBody.tooLarge(pending.get().bodyBytes())));
    }
    Executor loop = request.getAttribute(RequestHandler.EVENT_LOOP).orElse(Runnable::run);
    var collector =
        new BodyCollector(
            budget,
            pending.get(),
            bytesMax,
            ClientRequest.of(request),
            ClientAddress.from(request),
            ClientGone.of(request),
            loop);
    CompletionStage<CompletionStage<T>> begun =
        collector
            .read()
            .thenApply(body -> {
              refusals.add(body.isEmpty() ? 1 : 0);
              return use.apply(body);
            });
    CompletionStage<T> result = begun.thenCompose(used -> used);
    CompletionStage<?> holding = waits ? begun : result;
    holding.whenComplete((used, failure) -> collector.release());
    return result;
  }

  /**
   * Reads the body, or only its length if it exceeds {@code bytesMax}. The result is empty if the
   * queue for the memory of bodies is full, and fails if the rest of the body does not arrive.
   */
  public CompletionStage<Optional<RequestBody>> read(HttpRequest request, int bytesMax) {
    return read(request, bytesMax, false, CompletableFuture::completedFuture);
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
    metrics.bodiesWaiting.read(budget::waiters);
    metrics.bodiesRefused.read(refusals::sum);
  }
}
