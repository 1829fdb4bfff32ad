package io.conclave.proxy;

import io.conclave.net.wire.Response;
import io.conclave.net.wire.StreamedBody;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.AsciiString;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * A response to a client of the proxy, either built locally or forwarded from a member.
 *
 * @param body the whole body; empty if there is a stream
 */
record ProxyResponse(
    HttpResponseStatus httpStatus,
    HttpHeaders headers,
    ByteBuffer body,
    Optional<StreamedBody> stream)
    implements Response {
  /** The headers that the client's connection writes itself. */
  private static final List<AsciiString> NOT_PASSED =
      List.of(
          HttpHeaderNames.CONNECTION,
          HttpHeaderNames.CONTENT_LENGTH,
          HttpHeaderNames.CONTENT_TYPE,
          HttpHeaderNames.DATE,
          HttpHeaderNames.TRANSFER_ENCODING);

  @Override
  public int status() {
    return httpStatus.code();
  }

  @Override
  public String reason() {
    return httpStatus.reasonPhrase();
  }

  @Override
  public void writeHeaders(BiConsumer<String, String> to) {
    Iterator<Map.Entry<String, String>> all = headers.iteratorAsString();
    while (all.hasNext()) {
      Map.Entry<String, String> header = all.next();
      if (NOT_PASSED.stream().noneMatch(own -> own.contentEqualsIgnoreCase(header.getKey()))) {
        to.accept(header.getKey(), header.getValue());
      }
    }
  }

  @Override
  public String contentType() {
    return headers.get(HttpHeaderNames.CONTENT_TYPE, "");
  }

  @Override
  public boolean closes() {
    return headers.contains(HttpHeaderNames.CONNECTION);
  }

  @Override
  public void onFinished() {}
}
