package io.conclave.testkit.torture;

import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;

/** One client's keep-alive connections to all members. Not thread-safe. */
final class MemberConnections implements AutoCloseable {
  private static final int ATTEMPTS_MAX = 30;

  private final List<URI> members;
  private final Duration timeout;
  private final WireConnection[] open;

  /**
   * @param timeout how long to wait for a response
   */
  MemberConnections(List<URI> members, Duration timeout) {
    this.members = List.copyOf(members);
    this.timeout = timeout;
    this.open = new WireConnection[members.size()];
  }

  int size() {
    return members.size();
  }

  /**
   * Sends a request to a member and returns the response.
   *
   * @throws NotSent if the member certainly did not receive the request
   * @throws IOException if it may have received it
   */
  JsonResponse exchange(int member, WireRequest request) throws IOException {
    WireConnection connection = connection(member);
    try {
      var response = connection.exchange(request);
      if (response.head().header("Connection").orElse("").equalsIgnoreCase("close")) {
        drop(member);
      }
      return JsonResponse.of(response);
    } catch (IOException e) {
      drop(member);
      WrongResponse.checkUnavailable(e);
      throw e;
    }
  }

  /**
   * Retries a request at one member after another, since each may be stalled for longer than the
   * timeout. Only unavailability is retried, up to the last attempt.
   *
   * @param request builds the request for each attempt; any attempt may have taken effect
   */
  JsonResponse exchangeWithRetries(IntFunction<WireRequest> request) throws IOException {
    for (int attempt = 0; ; attempt++) {
      try {
        JsonResponse answer = exchange(attempt % size(), request.apply(attempt));
        if (!answer.isUnavailable() || attempt == ATTEMPTS_MAX) {
          return answer;
        }
      } catch (IOException late) {
        if (attempt == ATTEMPTS_MAX) {
          throw late;
        }
      }
    }
  }

  @Override
  public void close() {
    for (int member = 0; member < open.length; member++) {
      drop(member);
    }
  }

  private WireConnection connection(int member) throws NotSent {
    if (open[member] == null) {
      try {
        open[member] = WireConnection.open(members.get(member), timeout);
      } catch (IOException e) {
        throw new NotSent(e);
      }
    }
    return open[member];
  }

  private void drop(int member) {
    if (open[member] != null) {
      open[member].close();
      open[member] = null;
    }
  }
}
