package io.conclave.api;

import io.conclave.log.LogInterval;
import io.conclave.member.MemberView;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.ElectionService;
import io.conclave.net.grpc.LockService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.http.RequestTarget;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs slow requests, together with the member state that may explain the delay. It logs at most
 * one line a second: when all requests stall, one line is as informative as many. Thread-safe.
 */
public final class SlowRequests {
  private static final Logger LOG = LoggerFactory.getLogger(SlowRequests.class);
  private static final int PATH_CHARS_MAX = 200;

  /**
   * Monitoring paths, which are never logged: the first scrape after a start loads classes, and no
   * user waits for it.
   */
  private static final Set<String> MONITORING_PATHS = Set.of("/metrics", "/v2/stats/cluster");

  /** The calls that wait for another client by design. */
  private static final Set<Rpc<?, ?>> WAITING_CALLS =
      Set.of(LockService.LOCK, ElectionService.CAMPAIGN);

  private final MemberGateways gateways;
  private final long slowNanos;
  private final LogInterval lines = new LogInterval(Duration.ofSeconds(1));
  private final AtomicLong suppressed = new AtomicLong();

  /**
   * @param slow the duration from which a request is logged
   */
  public SlowRequests(MemberGateways gateways, Duration slow) {
    this.gateways = gateways;
    this.slowNanos = slow.toNanos();
  }

  /** Logs the request if its response is slow. A response that is already complete is not timed. */
  public CompletionStage<HttpResponse> timed(
      HttpRequest request, RequestTarget target, CompletionStage<HttpResponse> pending) {
    boolean isWork = !MONITORING_PATHS.contains(target.pathText());
    if (isWork && !pending.toCompletableFuture().isDone()) {
      long begunNanos = System.nanoTime();
      pending.thenAccept(
          response -> {
            long nanos = System.nanoTime() - begunNanos;
            if (nanos >= slowNanos) {
              log(request.method().value(), target.pathText(), response.status().intValue(), nanos);
            }
          });
    }
    return pending;
  }

  /** Returns {@code calls} with a log of its slow unary calls. The status is that of gRPC. */
  public Calls timed(Calls calls) {
    return new Calls() {
      @Override
      public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
        CompletionStage<Reply> pending = calls.handle(call, request, from);
        if (!pending.toCompletableFuture().isDone() && !WAITING_CALLS.contains(call)) {
          long begunNanos = System.nanoTime();
          pending.thenAccept(
              reply -> {
                long nanos = System.nanoTime() - begunNanos;
                if (nanos >= slowNanos) {
                  int code = reply instanceof Reply.Failed(Status why) ? why.code().number() : 0;
                  log("gRPC", call.path(), code, nanos);
                }
              });
        }
        return pending;
      }

      @Override
      public StreamedCall open(Rpc<?, ?> call, Credentials from, Runnable wakeUp) {
        return calls.open(call, from, wakeUp);
      }
    };
  }

  private void log(String method, String path, int status, long nanos) {
    if (!lines.isDue()) {
      suppressed.incrementAndGet();
      return;
    }
    MemberView view = gateways.published().view().get();
    LOG.atWarn()
        .addKeyValue("method", method)
        .addKeyValue("path", path.substring(0, Math.min(path.length(), PATH_CHARS_MAX)))
        .addKeyValue("status", status)
        .addKeyValue("millis", Duration.ofNanos(nanos).toMillis())
        .addKeyValue("leader", view.hasLeader() ? view.leader() : "none")
        .addKeyValue("waitingWrites", gateways.member().proposals())
        .addKeyValue("notApplied", Math.max(0, view.commitIndex() - view.appliedIndex()))
        .addKeyValue("others", suppressed.getAndSet(0))
        .log("a request was slow");
  }
}
