package io.conclave.net.http;

import io.conclave.net.wire.Http2Setup;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;

/**
 * gRPC, as an {@link HttpServer} sees it: it takes over the HTTP/2 connections, and passes the
 * streams that are not gRPC calls back to the server.
 */
@FunctionalInterface
public interface OtherProtocol {
  /** The content type of gRPC, which may have a suffix such as {@code +proto}. */
  AsciiString GRPC = AsciiString.cached("application/grpc");

  /** Takes over a connection, starting from its first byte. Called on the channel's event loop. */
  void accept(Channel channel, Http2Setup setup);

  /** Whether these request headers begin a gRPC call. */
  static boolean isCall(Http2Headers headers) {
    CharSequence type = headers.get(HttpHeaderNames.CONTENT_TYPE);
    return type != null
        && AsciiString.of(type).startsWith(GRPC)
        && HttpMethod.POST.asciiName().contentEquals(headers.method());
  }
}
