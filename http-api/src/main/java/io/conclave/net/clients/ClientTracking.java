package io.conclave.net.clients;

import io.conclave.auth.AuthState;
import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import java.net.InetAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/** What a server needs to attribute requests to clients, and to report the slow ones. */
public record ClientTracking(
    ClientTable table, Users users, long slowNanos, Consumer<SlowRequest> slowLog) {
  /** Finds the users behind credentials. The results serve for counting, and never grant access. */
  public interface Users {
    /** Returns the users and roles. The instance stays the same until they change. */
    default AuthState state() {
      return AuthState.NONE;
    }

    /** Returns the name of the user who has this valid token, or else no bytes. */
    default Bytes ofToken(String token, InetAddress from) {
      return Bytes.EMPTY;
    }

    /**
     * Checks the credentials of a request ahead of its handler, and tells its {@link
     * ClientRequest}.
     */
    default CompletionStage<?> identify(HttpRequest request) {
      return CompletableFuture.completedFuture(request);
    }
  }

  /**
   * A request whose response was sent late.
   *
   * @param status the HTTP status, or the code of gRPC
   * @param keys the first keys that a v3 request names
   */
  public record SlowRequest(
      ClientId client,
      String method,
      String path,
      Optional<KeyRange> keys,
      int status,
      long receivedBytes,
      long sentBytes,
      long nanos) {}

  /** Returns the tracking for a server that has no users and logs no slow requests. */
  public static ClientTracking withoutUsers() {
    return new ClientTracking(
        new ClientTable(System::nanoTime), new Users() {}, Long.MAX_VALUE, slow -> {});
  }
}
