package io.conclave.net.http;

import io.conclave.base.Bytes;
import io.conclave.log.Causes;
import io.conclave.net.wire.Response;
import io.conclave.net.wire.StreamedBody;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpCharsets;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.ResponseEntity;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.util.ByteString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Factories for common HTTP responses, and the content types as etcd spells them. */
public final class Responses {
  /** The JSON content type without a charset, as etcd sends it. */
  public static final ContentType JSON = ContentTypes.APPLICATION_JSON;

  /** Plain text with a lower-case charset. Pekko's own constant would be written {@code UTF-8}. */
  public static final ContentType TEXT =
      MediaTypes.TEXT_PLAIN.toContentType(HttpCharsets.custom("utf-8"));

  public static final ContentType HTML =
      MediaTypes.TEXT_HTML.toContentType(HttpCharsets.custom("utf-8"));

  private static final Logger LOG = LoggerFactory.getLogger(Responses.class);

  private static final Pattern NOT_ASCII = Pattern.compile("[\\x80-\\xff]");

  private static final HttpHeader NO_SNIFF = RawHeader.create("X-Content-Type-Options", "nosniff");

  private Responses() {}

  /** Returns a response with a complete body of known length. */
  public static HttpResponse of(int status, ContentType type, ByteString body) {
    return HttpResponse.create().withStatus(status).withEntity(HttpEntities.create(type, body));
  }

  public static HttpResponse of(
      int status, ContentType type, ByteString body, Iterable<HttpHeader> headers) {
    ResponseEntity entity = HttpEntities.create(type, body);
    return HttpResponse.create().withStatus(status).withHeaders(headers).withEntity(entity);
  }

  public static HttpResponse of(int status, ContentType type, String body) {
    return of(status, type, ByteString.fromString(body));
  }

  /** Returns a successful response with a document in JSON. */
  public static HttpResponse json(Bytes document, Iterable<HttpHeader> headers) {
    return of(200, JSON, ByteString.fromArrayUnsafe(document.unsafeArray()), headers);
  }

  /** Returns a response without a body or a Content-Type. */
  public static HttpResponse empty(int status) {
    return HttpResponse.create().withStatus(status);
  }

  /** Returns a response whose body is produced while the client reads it. */
  public static HttpResponse streamed(HttpResponse head, ContentType type, StreamedBody body) {
    return head.addAttribute(PekkoExchanges.STREAM, body)
        .withEntity(HttpEntities.create(type, ByteString.emptyByteString()));
  }

  /** Adapts a response to the interface through which a connection sends it. */
  public static Response toWire(HttpResponse response) {
    return new PekkoExchanges.ResponseAdapter(response);
  }

  /** Returns the 404 response for a path that has no route. */
  public static HttpResponse notFound() {
    return plainError(404, "404 page not found\n");
  }

  /**
   * @param allowed the value of the Allow header; "" omits the header
   */
  public static HttpResponse methodNotAllowed(String allowed) {
    HttpResponse response = plainError(405, "Method Not Allowed\n");
    return allowed.isEmpty() ? response : response.addHeader(RawHeader.create("Allow", allowed));
  }

  /**
   * Returns the 500 response for a handler that failed. The failure is logged at debug level only,
   * because a client can cause one by disconnecting in the middle of a body.
   */
  static HttpResponse failed(HttpRequest request, Throwable failure) {
    LOG.atDebug()
        .addKeyValue("method", request.method().value())
        .setCause(Causes.unwrapped(failure))
        .log("request failed");
    return of(500, TEXT, "Internal Server Error\n");
  }

  /** Returns a plain-text error, with a header that stops browsers from sniffing another type. */
  public static HttpResponse plainError(int status, String text) {
    return of(status, TEXT, text).addHeader(NO_SNIFF);
  }

  /** Returns the 400 response for a request that cannot be parsed. */
  public static HttpResponse badRequest(String reason) {
    return of(400, TEXT, reason.isEmpty() ? "400 Bad Request" : "400 Bad Request: " + reason);
  }

  /** Returns the 431 response for a request line or headers that exceed the limits. */
  public static HttpResponse headTooLarge(String reason) {
    return of(431, TEXT, "431 Request Header Fields Too Large: " + reason);
  }

  /**
   * Returns a 301 redirect to the cleaned path. Only a GET gets a body (spec v2-keys §18).
   *
   * @param to the location, one character for each byte; non-ASCII bytes are escaped as Go does
   */
  public static HttpResponse redirect(String to, String method) {
    String location =
        NOT_ASCII.matcher(to).replaceAll(one -> "%%%x".formatted((int) one.group().charAt(0)));
    HttpResponse redirect =
        HttpResponse.create()
            .withStatus(StatusCodes.MOVED_PERMANENTLY)
            .addHeader(RawHeader.create("Location", location));
    return switch (method) {
      case "GET" ->
          redirect.withEntity(
              HttpEntities.create(HTML, ByteString.fromString(redirectText(location))));
      case "HEAD" -> redirect.withEntity(HttpEntities.create(HTML, ByteString.emptyByteString()));
      default -> redirect;
    };
  }

  private static String redirectText(String location) {
    String escaped =
        location
            .replace("&", "&amp;")
            .replace("<", "&lt;")
            .replace(">", "&gt;")
            .replace("\"", "&#34;")
            .replace("'", "&#39;");
    return "<a href=\"" + escaped + "\">Moved Permanently</a>.\n\n";
  }

  public static CompletionStage<HttpResponse> now(HttpResponse response) {
    return CompletableFuture.completedFuture(response);
  }
}
