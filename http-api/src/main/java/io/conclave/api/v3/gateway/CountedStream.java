package io.conclave.api.v3.gateway;

import io.conclave.metrics.GrpcMetrics;
import io.conclave.net.grpc.CallCounters;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import java.util.Optional;

/** Counts the messages and the status of a streaming call at the JSON gateway. */
final class CountedStream extends StreamedCall.Filter {
  private final GrpcMetrics.Method counters;
  private final CallCounters traffic;
  private final long start;

  /** Whether the last response is not counted yet, because it may still be taken back. */
  private boolean hasUncounted;

  /** The code with which the call has ended; a call that is closed earlier was canceled. */
  private Status.Code code = Status.Code.CANCELED;

  private boolean closed;

  CountedStream(StreamedCall call, Rpc<?, ?> method, CallCounters traffic) {
    super(call);
    this.traffic = traffic;
    this.counters = traffic.of(method);
    this.start = counters.started();
  }

  @Override
  public void receive(Message request) {
    counters.received();
    traffic.countReceivedBytes(request.encodedBytes());
    call.receive(request);
  }

  @Override
  public Optional<Message> next() {
    countSent();
    Optional<Message> next = call.next();
    hasUncounted = next.isPresent();
    return next;
  }

  /** Counts the protobuf size of a response. May be called from any thread. */
  void countSentBytes(long bytes) {
    traffic.countSentBytes(bytes);
  }

  /** Records the status of a call that the gateway ends itself. */
  void countAs(Status status) {
    code = status.code();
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
