package io.conclave.api.v3;

import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.HealthCheckRequest;
import io.conclave.net.grpc.HealthCheckResponse;
import io.conclave.net.grpc.HealthCheckResponse.ServingStatus;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import java.util.Optional;

/**
 * The service {@code grpc.health.v1.Health}, for probes and load balancers. As in etcd, it needs no
 * credentials, knows only the server as a whole (the empty service name), and reports a started
 * member as serving even without a quorum, because a restart would not bring the quorum back.
 */
public final class HealthCalls {

  private HealthCalls() {}

  public static Reply check(Message request) {
    return isKnown(request)
        ? Reply.of(response(ServingStatus.SERVING))
        : EtcdError.UNKNOWN_HEALTH_SERVICE.reply();
  }

  /** Sends the status once and stays open until the client cancels or the member stops. */
  public static StreamedCall watch() {
    return new Watch();
  }

  private static boolean isKnown(Message request) {
    return ((HealthCheckRequest) request).service().isEmpty();
  }

  private static Message response(ServingStatus status) {
    return new HealthCheckResponse().status(status);
  }

  private static final class Watch implements StreamedCall {
    private Optional<Message> response = Optional.empty();
    private boolean sent;
    private boolean clientEnded;

    @Override
    public void receive(Message request) {
      if (response.isEmpty()) {
        response =
            Optional.of(
                response(isKnown(request) ? ServingStatus.SERVING : ServingStatus.SERVICE_UNKNOWN));
      }
    }

    @Override
    public void clientEnds() {
      clientEnded = true;
    }

    @Override
    public Optional<Message> next() {
      Optional<Message> next = sent ? Optional.empty() : response;
      sent = response.isPresent();
      return next;
    }

    @Override
    public void takeBack() {
      sent = false;
    }

    @Override
    public Optional<Status> end() {
      return clientEnded && response.isEmpty()
          ? Optional.of(EtcdError.INCOMPLETE_MESSAGE.status())
          : Optional.empty();
    }

    @Override
    public void close() {}
  }
}
