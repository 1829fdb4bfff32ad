package io.conclave.net.http;

import java.util.function.BooleanSupplier;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * A request attribute that notifies the handler of a waiting request when its client disconnects.
 * There is one for each HTTP/1.1 connection or HTTP/2 stream, which has one request in progress at
 * a time. Thread-safe.
 */
public final class ClientGone {
  /** The key of the request attribute. */
  public static final AttributeKey<ClientGone> KEY =
      AttributeKey.create("client-gone", ClientGone.class);

  private static final Runnable NOTHING = () -> {};

  private Runnable callback = NOTHING;
  private volatile boolean gone;

  /** Returns a check of whether the client of a request has closed its connection. */
  public static BooleanSupplier of(HttpRequest request) {
    return () -> request.getAttribute(KEY).filter(client -> client.gone).isPresent();
  }

  /**
   * Runs {@code action} if the client disconnects before the response is ready, or immediately if
   * it already has. Replaces any earlier callback.
   */
  public void onDisconnect(Runnable action) {
    synchronized (this) {
      if (!gone) {
        callback = action;
        return;
      }
    }
    action.run();
  }

  /** Removes the callback, because the response is ready. */
  synchronized void clearCallback() {
    callback = NOTHING;
  }

  public void notifyDisconnected() {
    Runnable action;
    synchronized (this) {
      gone = true;
      action = callback;
      callback = NOTHING;
    }
    action.run();
  }
}
