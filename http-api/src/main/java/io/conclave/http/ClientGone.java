package io.conclave.http;

import java.util.function.BooleanSupplier;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * Tells whoever keeps a request waiting that its client has gone, as an attribute of the request.
 * One for each connection, which has one request in progress at a time. Safe for any thread.
 */
public final class ClientGone {
  /** Where a request carries it. */
  public static final AttributeKey<ClientGone> KEY =
      AttributeKey.create("client-gone", ClientGone.class);

  private static final Runnable NOTHING = () -> {};

  private Runnable wanted = NOTHING;
  private volatile boolean gone;

  /** Returns a check of whether the client of a request has closed its connection. */
  public static BooleanSupplier of(HttpRequest request) {
    return () -> request.getAttribute(KEY).filter(client -> client.gone).isPresent();
  }

  /** Runs {@code then} when the client goes before it has an answer; now, if it has gone. */
  public void then(Runnable then) {
    synchronized (this) {
      if (!gone) {
        wanted = then;
        return;
      }
    }
    then.run();
  }

  /** The request is answered: nobody has to be told any more. */
  synchronized void answered() {
    wanted = NOTHING;
  }

  void happened() {
    Runnable then;
    synchronized (this) {
      gone = true;
      then = wanted;
      wanted = NOTHING;
    }
    then.run();
  }
}
