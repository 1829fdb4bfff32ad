package io.conclave.net.clients;

import io.conclave.auth.AuthState;
import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.access.AccessLog;
import java.net.InetAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/** What a server needs to attribute requests to clients, and to log them. */
public record ClientTracking(ClientTable table, Users users, Log log, Optional<AccessLog> access) {
  /** Receives the requests that it wants. */
  public interface Log {
    /**
     * Returns whether a request of this duration is to be logged.
     *
     * @param isTimed false for a request that waits by design, such as a watch
     */
    default boolean wants(boolean isTimed, long nanos) {
      return false;
    }

    default void add(EndedRequest request) {}
  }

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
   * A request whose response has been sent or abandoned.
   *
   * @param status the HTTP status, or the code of gRPC
   * @param keys the first keys that a v3 request names
   */
  public record EndedRequest(
      ClientId client,
      String method,
      String path,
      Optional<KeyRange> keys,
      int status,
      long receivedBytes,
      long sentBytes,
      boolean isTimed,
      long nanos) {}

  /** Returns the tracking for a server that has no users and logs no requests. */
  public static ClientTracking withoutUsers() {
    return new ClientTracking(
        new ClientTable(System::nanoTime), new Users() {}, new Log() {}, Optional.empty());
  }
}
