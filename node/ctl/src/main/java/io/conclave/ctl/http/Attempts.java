package io.conclave.ctl.http;

import io.conclave.client.ClusterClient.NoResponse;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.client.Failover;
import io.conclave.client.Failover.Failed;
import io.conclave.ctl.http.Cluster.ErrorFormat;
import io.conclave.ctl.process.Failure;
import io.conclave.raft.core.ProposalTracker;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** One pass over the endpoints for one request. Builds the error message if all of them fail. */
final class Attempts {
  private static final String UNAVAILABLE = "client: etcd cluster is unavailable or misconfigured";
  private static final int UNREADY = 503;

  /** The causes of a server error after which a change certainly had no effect. */
  private static final List<String> WITHOUT_EFFECT =
      List.of(
          ProposalTracker.Failure.NOT_STARTED,
          new ProposalTracker.Failure.Busy().cause(),
          new ProposalTracker.Failure.DiskFull().cause());

  /** Timeout of the {@code /readyz} request that finds out why a member failed. */
  private static final Duration READINESS_TIMEOUT = Duration.ofSeconds(1);

  private final Transport transport;
  private final int endpointCount;
  private final boolean repeatable;
  private final Failover<Endpoint> failover;
  private final List<Endpoint> unable = new ArrayList<>();

  /** The cause that the last endpoint gave for its refusal. */
  String reason = "";

  Attempts(Transport transport, List<Endpoint> endpoints, boolean repeatable) {
    this.transport = transport;
    this.endpointCount = endpoints.size();
    this.repeatable = repeatable;
    this.failover = new Failover<>(endpoints, repeatable);
  }

  <T> T first(Failover.Attempt<Endpoint, T, Failure> attempt) throws Failure {
    return firstIfAny(attempt).orElseThrow(this::failure);
  }

  <T> Optional<T> firstIfAny(Failover.Attempt<Endpoint, T, Failure> attempt) throws Failure {
    return failover.first(endpoint -> {
      try {
        return attempt.at(endpoint);
      } catch (NoResponse why) {
        try {
          if (isTimeout(why)) {
            transport.nextTimeout(); // throws if the total timeout has expired
          }
        } catch (Failure expired) {
          throw new Failure(expired.status(), expired.getMessage() + doubt(why));
        }
        throw why;
      }
    });
  }

  NoResponse unable(Endpoint endpoint, String response) {
    unable.add(endpoint);
    String text = endpoint + " answered " + response;
    return WITHOUT_EFFECT.stream().anyMatch(response::endsWith)
        ? NoResponse.refused(text)
        : NoResponse.unusable(text);
  }

  private Failure failure() {
    boolean says = !reason.isEmpty() && !reason.equals("Internal Server Error");
    String why = unreadiness();
    List<Failed<Endpoint>> failed = failover.failed();
    String text =
        says ? reason : UNAVAILABLE + (failed.isEmpty() ? "" : doubt(failed.getLast().why()));
    return transport.errorFormat.failure(
        transport.errorFormat != ErrorFormat.IN_SHORT
            ? detailed() + (why.isEmpty() ? "" : why + '\n')
            : text + (why.isEmpty() ? "" : "; " + why));
  }

  /** Returns the words that a short error needs if a change was sent, but got no response. */
  private String doubt(NoResponse why) {
    return isInDoubt(why) && why.getCause() != null ? "; the change may still take effect" : "";
  }

  /** With a single endpoint, the commands on keys keep the exact errors of etcdctl 2. */
  private boolean isInDoubt(NoResponse why) {
    return !repeatable
        && why.maybeDone()
        && (endpointCount > 1 || transport.errorFormat == ErrorFormat.IN_SHORT);
  }

  /**
   * Returns the {@code /readyz} text of a member that timed out or responded with a server error;
   * empty if none reports that it is not ready.
   */
  private String unreadiness() {
    for (Failed<Endpoint> failed : failover.failed()) {
      Endpoint endpoint = failed.endpoint();
      if (!isTimeout(failed.why()) && !unable.contains(endpoint)) {
        continue;
      }
      try {
        Request ready = Request.get(endpoint.path() + "/readyz");
        Response response =
            transport.client(endpoint, READINESS_TIMEOUT).send(ready, READINESS_TIMEOUT);
        if (response.status() == UNREADY) {
          String says = response.body().utf8().strip();
          return says + " ('conclavectl doctor' suggests a remedy)";
        }
      } catch (IOException silent) {
        // Try the next endpoint.
      }
    }
    return "";
  }

  String detailed() {
    var text = new StringBuilder(UNAVAILABLE).append('\n');
    int count = 0;
    for (Failed<Endpoint> failed : failover.failed()) {
      String error =
          isTimeout(failed.why())
              ? "client: endpoint " + failed.endpoint() + " exceeded header timeout"
              : failed.why().getMessage();
      text.append("error #").append(count++).append(": ").append(error).append('\n');
    }
    if (count > 0 && isInDoubt(failover.failed().getLast().why())) {
      text.append("The change may have been made: no other endpoint was asked to make it.\n");
    }
    return text.toString();
  }

  boolean foundAllUnreachable() {
    return failover.failed().stream().allMatch(failed -> isUnreachable(failed.why()));
  }

  static boolean isUnreachable(NoResponse failure) {
    Throwable why = failure.getCause();
    return why instanceof ConnectException
        || why instanceof UnknownHostException
        || why instanceof NoRouteToHostException;
  }

  static boolean isTimeout(NoResponse why) {
    return why.getCause() instanceof SocketTimeoutException;
  }
}
