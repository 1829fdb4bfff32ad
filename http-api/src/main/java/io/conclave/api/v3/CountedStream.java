package io.conclave.api.v3;

import io.conclave.metrics.GrpcMetrics;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import java.util.Optional;

/** Counts the messages and the status of a streaming call at the JSON gateway. */
final class CountedStream extends StreamedCall.Filter {
  private final GrpcMetrics.Method counters;
  private final long start;

  /** Whether the last response is not counted yet, because it may still be taken back. */
  private boolean hasUncounted;

  /** The code with which the call has ended; a call that is closed earlier was canceled. */
  private Status.Code code = Status.Code.CANCELED;

  private boolean closed;

  CountedStream(StreamedCall call, GrpcMetrics.Method counters) {
    super(call);
    this.counters = counters;
    this.start = counters.started();
  }

  @Override
  public void receive(Message request) {
    counters.received();
    call.receive(request);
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
