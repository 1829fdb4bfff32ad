package io.conclave.net.http;

import java.net.InetAddress;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * Identifies the client connection on which a request arrived. Every request carries it as an
 * attribute.
 *
 * @param address the remote address of the connection
 * @param commonName the common name of the verified client certificate, or "" if there is none
 */
public record ClientAddress(InetAddress address, String commonName) {
  private static final AttributeKey<ClientAddress> KEY =
      AttributeKey.create("client", ClientAddress.class);

  /** The default for requests without a connection, as in tests. */
  public static final ClientAddress NONE = new ClientAddress(InetAddress.getLoopbackAddress(), "");

  /** Returns {@code request} with this client attached. */
  public HttpRequest attachTo(HttpRequest request) {
    return request.addAttribute(KEY, this);
  }

  public static ClientAddress from(HttpRequest request) {
    return request.getAttribute(KEY).orElse(NONE);
  }
}
