package io.conclave.net.http;

import io.conclave.net.tls.ServerTls;
import io.conclave.net.wire.Http2ServerConnection;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * Identifies the client connection on which a request arrived. Every request carries it as an
 * attribute.
 *
 * @param address the remote address of the connection
 * @param commonName the common name of the verified client certificate, or "" if there is none
 * @param isTls whether the connection uses TLS
 * @param isHttp1OverTcp whether the connection is to our own server, and of the only kind that a
 *     browser opens without TLS
 */
public record ClientAddress(
    InetAddress address, String commonName, boolean isTls, boolean isHttp1OverTcp) {
  private static final AttributeKey<ClientAddress> KEY =
      AttributeKey.create("client", ClientAddress.class);

  /** The default for requests without a connection, as in tests. */
  public static final ClientAddress NONE = new ClientAddress(InetAddress.getLoopbackAddress(), "");

  /** Creates a client that has a certificate if, and only if, its connection uses TLS. */
  public ClientAddress(InetAddress address, String commonName) {
    this(address, commonName, !commonName.isEmpty(), false);
  }

  /**
   * Describes the client of a connection whose TLS handshake, if any, is complete. The client of a
   * Unix socket has the loopback address.
   */
  public static ClientAddress of(Channel connection) {
    return new ClientAddress(
        addressOf(connection),
        ServerTls.commonName(connection),
        connection.pipeline().get(SslHandler.class) != null,
        connection.remoteAddress() instanceof InetSocketAddress && !isHttp2(connection));
  }

  /** Returns the remote address of a connection, or the loopback address for a Unix socket. */
  public static InetAddress addressOf(Channel connection) {
    return connection.remoteAddress() instanceof InetSocketAddress remote
        ? remote.getAddress()
        : InetAddress.getLoopbackAddress();
  }

  /**
   * Like {@link #of}, for requests that are not gRPC calls. An HTTP/2 client that has not offered
   * HTTP/1.1 gets no name: it may be a proxy, which forwards such connections unmarked and with its
   * own certificate.
   */
  static ClientAddress ofHttp(Channel connection) {
    ClientAddress client = of(connection);
    return isHttp2(connection) && !ServerTls.hasOfferedHttp1(connection)
        ? client.withoutName()
        : client;
  }

  private static boolean isHttp2(Channel connection) {
    return connection.pipeline().get(Http2ServerConnection.class) != null;
  }

  /** Returns this client without the name from its certificate. */
  public ClientAddress withoutName() {
    return new ClientAddress(address, "", isTls, isHttp1OverTcp);
  }

  /** Returns {@code request} with this client attached. */
  public HttpRequest attachTo(HttpRequest request) {
    return request.addAttribute(KEY, this);
  }

  public static ClientAddress from(HttpRequest request) {
    return request.getAttribute(KEY).orElse(NONE);
  }
}
