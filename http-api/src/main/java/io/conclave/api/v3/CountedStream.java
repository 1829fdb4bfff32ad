package io.conclave.api.v3;

import io.conclave.metrics.GrpcMetrics;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Counts the messages and the status of a streaming call at the JSON gateway. */
final class CountedStream implements StreamedCall {
  private final StreamedCall call;
  private final GrpcMetrics.Method counters;
  private final long start;

  /** Whether the last response is not counted yet, because it may still be taken back. */
  private boolean hasUncounted;

  /** The code with which the call has ended; a call that is closed earlier was canceled. */
  private Status.Code code = Status.Code.CANCELED;

  private boolean closed;

  CountedStream(StreamedCall call, GrpcMetrics.Method counters) {
    this.call = call;
    this.counters = counters;
    this.start = counters.started();
  }

  @Override
  public void receive(Message request) {
    counters.received();
    call.receive(request);
  }

  @Override
  public void clientEnds() {
    call.clientEnds();
  }

  @Override
  public CompletionStage<Void> decided() {
    return call.decided();
  }

  @Override
  public boolean isFinite() {
    return call.isFinite();
  }

  @Override
  public Optional<Message> next() {
    countSent();
    Optional<Message> next = call.next();
    hasUncounted = next.isPresent();
    return next;
  }

  private void countSent() {
    if (hasUncounted) {
      hasUncounted = false;
      counters.sent();
    }
  }

  @Override
  public boolean discardAsCompacted(Message response) {
    return call.discardAsCompacted(response);
  }

  @Override
  public void takeBack() {
    hasUncounted = false;
    call.takeBack();
  }

  @Override
  public Optional<Status> end() {
    Optional<Status> end = call.end();
    if (end.isPresent()) {
      code = end.get().code();
    }
    return end;
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      countSent();
      counters.handled(code.number(), start);
    }
    call.close();
  }
}
