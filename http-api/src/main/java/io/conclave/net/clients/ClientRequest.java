package io.conclave.net.clients;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.access.AccessLine;
import io.conclave.net.access.HttpAccess;
import java.net.InetAddress;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * Accounts for the HTTP request in progress on one HTTP/1.1 connection or HTTP/2 stream. All its
 * requests carry the same instance as an attribute. Thread-safe; only the threads that handle the
 * request take its lock, one after the other.
 */
public final class ClientRequest {
  public static final AttributeKey<ClientRequest> KEY =
      AttributeKey.create("client-request", ClientRequest.class);

  private final ClientConnection connection;
  private volatile Client sender;
  private Optional<Slots.Slot> slot = Optional.empty();
  private boolean inProgress;
  private boolean isCounted;
  private boolean isTimed;
  private String method = "";
  private Bytes path = Bytes.EMPTY;
  private Optional<KeyRange> keys = Optional.empty();
  private Bytes user = Bytes.EMPTY;

  /** The request's line of the access log, until it is written. */
  private volatile Optional<HttpAccess> access = Optional.empty();

  private long begunNanos;
  private long receivedBytes;
  private long sentBytes;

  public ClientRequest(ClientConnection connection) {
    this.connection = connection;
    this.sender = connection.withoutUser();
  }

  /**
   * Returns the account of a request. That of a request without a server is in no member's table.
   */
  public static ClientRequest of(HttpRequest request) {
    return request
        .getAttribute(KEY)
        .orElseGet(() ->
            new ClientRequest(
                new ClientConnection(
                    ClientTracking.withoutUsers(), InetAddress.getLoopbackAddress())));
  }

  /** Starts the next request, of which {@code bytes} are known so far. */
  public synchronized void begin(String method, Bytes path, long bytes) {
    this.method = method;
    this.path = path;
    receivedBytes = bytes;
    sentBytes = 0;
    inProgress = true;
    isTimed = true;
    isCounted = false;
    begunNanos = System.nanoTime();
    sender = connection.withoutUser();
    sender.addHttpRequests(1);
    user = Bytes.EMPTY;
    if (connection.tracking().access().isPresent()) {
      access = Optional.of(new HttpAccess(method, path));
    }
  }

  /** Adds to the request's line of the access log, if there is one. */
  public void note(Consumer<HttpAccess> addition) {
    if (access.isPresent()) {
      synchronized (this) {
        access.ifPresent(addition);
      }
    }
  }

  /** Omits the request from the access log, because the v3 call in it has a line of its own. */
  public void skipAccessLine() {
    access = Optional.empty();
  }

  /** Writes the request's line of the access log, unless that has been done. */
  public void logAccess(int status) {
    note(request -> {
      access = Optional.empty();
      String name = user.isEmpty() ? connection.certificate() : user.utf8();
      AccessLine line = request.end(name, connection.address(), status);
      connection.tracking().access().ifPresent(log -> log.add(line));
    });
  }

  /** Returns the client, which has the user's name once the credentials have been checked. */
  public Client sender() {
    return sender;
  }

  /** Attributes the request to a user whose password has been verified. */
  public void setUser(Bytes name) {
    setSender(name, connection.ofUser(name));
  }

  /** Attributes the request to the user of a token, if that is valid. */
  public void setToken(String token) {
    setUser(connection.userOf(token));
  }

  private synchronized void setSender(Bytes name, Client client) {
    user = name;
    if (inProgress && !client.equals(sender)) {
      sender.addHttpRequests(-1);
      client.addHttpRequests(1);
    }
    sender = client;
    if (slot.isPresent()) {
      slot.get().assign(client);
    }
  }

  /** Makes the slot of an HTTP/2 stream follow the user of its request. */
  public synchronized void setSlot(Slots.Slot ofStream) {
    slot = Optional.of(ofStream);
  }

  /** Names the keys of a v3 call for the log of requests. */
  public synchronized void setKeys(Optional<KeyRange> keys) {
    this.keys = keys;
  }

  /** Marks a request that waits by design, such as a watch, and so is never slow. */
  public synchronized void markWaiting() {
    isTimed = false;
    countOnce();
  }

  /** Counts a part of the body that arrives after the head. */
  public synchronized void countReceivedBytes(long bytes) {
    receivedBytes += bytes;
  }

  public synchronized void countSentBytes(long bytes) {
    countOnce();
    sentBytes += bytes;
    sender.countSentBytes(bytes);
  }

  /** A request is not counted at its start, because its user is unknown then. */
  private void countOnce() {
    if (!isCounted) {
      isCounted = true;
      sender.countRequest(receivedBytes);
    }
  }

  /** Ends the request when its response has been sent or abandoned. Idempotent. */
  public void end(int status) {
    finish(status).ifPresent(connection.tracking().log()::add);
  }

  private synchronized Optional<ClientTracking.EndedRequest> finish(int status) {
    if (!inProgress) {
      return Optional.empty();
    }
    inProgress = false;
    countOnce();
    sender.addHttpRequests(-1);
    long nanos = System.nanoTime() - begunNanos;
    Optional<ClientTracking.EndedRequest> logged =
        connection.tracking().log().wants(isTimed, nanos)
            ? Optional.of(
                new ClientTracking.EndedRequest(
                    sender.id(),
                    method,
                    path.utf8(),
                    keys,
                    status,
                    receivedBytes,
                    sentBytes,
                    isTimed,
                    nanos))
            : Optional.empty();
    path = Bytes.EMPTY; // an idle connection must not keep a long path
    keys = Optional.empty();
    return logged;
  }
}
