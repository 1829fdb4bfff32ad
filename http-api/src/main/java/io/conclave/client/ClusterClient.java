package io.conclave.client;

import io.conclave.base.Bytes;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.tls.TlsPolicy;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/**
 * A blocking HTTP/1.1 client that fails over between the endpoints of a cluster. It returns the
 * first response, whatever its status, and tries that endpoint first from then on. Redirects are
 * not followed, nothing is cached, and a request that may have changed something is never sent
 * twice.
 *
 * <p>Thread-safe; each call blocks the calling thread. It starts fast, because a command that sends
 * one request should finish in a tenth of a second (docs/adr/0006-http-client.md).
 */
public final class ClusterClient {
  /** The status with which a server refuses the host name of a request. */
  private static final int MISDIRECTED = 421;

  /** Default time limit for a whole response, as a multiple of the read timeout. */
  private static final int TOTAL_TIMEOUT_FACTOR = 10;

  private static final int REFUSAL_BYTES_MAX = 512;

  private final List<MemberUrl> endpoints;
  private final Settings settings;
  private final Optional<HttpProxy> proxy;

  /** Index of the endpoint that responded last. */
  private volatile int preferred;

  /**
   * Timeouts, limits and credentials of a client.
   *
   * @param connectTimeout the timeout for connecting to one address, and for reads in the TLS
   *     handshake
   * @param readTimeout the read timeout while receiving a response; zero waits for ever
   * @param responseBytesMax the largest response body that {@link #send} accepts
   * @param tls the context for {@code https} endpoints; if empty, this machine's CAs are trusted
   * @param tlsPolicy the TLS versions and cipher suites to offer
   * @param credentials the credentials to send to each endpoint
   */
  public record Settings(
      Duration connectTimeout,
      Duration readTimeout,
      int responseBytesMax,
      Optional<SSLContext> tls,
      TlsPolicy tlsPolicy,
      Optional<Credentials> credentials) {

    /** Creates settings with the default TLS versions and cipher suites. */
    public Settings(
        Duration connectTimeout,
        Duration readTimeout,
        int responseBytesMax,
        Optional<SSLContext> tls,
        Optional<Credentials> credentials) {
      this(connectTimeout, readTimeout, responseBytesMax, tls, TlsPolicy.DEFAULT, credentials);
    }

    /** Returns settings with one timeout for everything, default TLS and no credentials. */
    public static Settings plain(Duration timeout, int responseBytesMax) {
      return new Settings(timeout, timeout, responseBytesMax, Optional.empty(), Optional.empty());
    }
  }

  /** A user name and password, sent as {@code Authorization: Basic}. */
  public record Credentials(String user, String password) {
    @Override
    public String toString() {
      return user;
    }
  }

  /**
   * An HTTP request. Its constructor throws an {@link IllegalArgumentException} if the method, the
   * target or a header contains a character that could break HTTP's syntax.
   *
   * @param method the HTTP method
   * @param target the path and query, already encoded: {@code /v2/keys/a%2Fb?recursive=true}
   * @param headers the headers other than Host, Connection, Authorization and Content-Length
   */
  public record Request(String method, String target, Map<String, String> headers, Bytes body) {
    public Request {
      requireText(method, '!');
      requireText(target, '!');
      headers = Map.copyOf(headers);
      for (Map.Entry<String, String> header : headers.entrySet()) {
        requireText(header.getKey(), '!');
        requireText(header.getValue(), ' ');
      }
    }

    public static Request get(String target) {
      return new Request("GET", target, Map.of(), Bytes.EMPTY);
    }

    /** Returns whether a request with this method may be repeated when its outcome is unknown. */
    public static boolean isSafe(String method) {
      return method.equals("GET") || method.equals("HEAD");
    }

    private static void requireText(String text, char lowest) {
      for (int i = 0; i < text.length(); i++) {
        if (text.charAt(i) < lowest || text.charAt(i) > '~') {
          throw new IllegalArgumentException("not valid in an HTTP request: " + text);
        }
      }
    }
  }

  /**
   * The response of one endpoint.
   *
   * @param headers the values by lower-case name; repeated headers are joined by commas
   */
  public record Response(MemberUrl endpoint, int status, Map<String, String> headers, Bytes body) {}

  /**
   * Signals that no endpoint responded. The message gives the reason for each endpoint; the cause
   * is the failure of the last one.
   */
  public static final class NoResponse extends IOException {
    private static final long serialVersionUID = 1L;

    private final boolean maybeDone;

    private NoResponse(String message, boolean maybeDone, Throwable last) {
      super(message, last);
      this.maybeDone = maybeDone;
    }

    /** Creates the exception for a response that leaves the outcome of the request unknown. */
    public static NoResponse unusable(String message) {
      return new NoResponse(message, true, null);
    }

    /** Creates the exception for a response which shows that the request had no effect. */
    public static NoResponse refused(String message) {
      return new NoResponse(message, false, null);
    }

    /** Returns whether an endpoint may have executed the request; false if certainly none has. */
    public boolean maybeDone() {
      return maybeDone;
    }
  }

  /** Creates a client that tries {@code endpoints} in the given order. */
  public ClusterClient(List<MemberUrl> endpoints, Settings settings) {
    this(endpoints, settings, Optional.empty());
  }

  /** Creates a client that reaches all endpoints through {@code proxy}, if one is given. */
  public ClusterClient(List<MemberUrl> endpoints, Settings settings, Optional<HttpProxy> proxy) {
    this.endpoints = List.copyOf(endpoints);
    this.settings = settings;
    this.proxy = proxy;
  }

  /**
   * Sends a request and reads the whole response.
   *
   * @throws NoResponse if no endpoint returned a complete response within the size and time limits
   */
  public Response send(Request request) throws NoResponse {
    return send(request, settings.readTimeout().multipliedBy(TOTAL_TIMEOUT_FACTOR));
  }

  /**
   * Sends a request and reads the whole response, with an explicit time limit.
   *
   * @param totalTimeout the time that each endpoint gets for its whole response; zero for no limit
   */
  public Response send(Request request, Duration totalTimeout) throws NoResponse {
    Response response = first(request, Optional.empty(), totalTimeout).response();
    Optional<Request> instead = V2Off.replacement(request, response);
    return instead.isEmpty()
        ? response
        : first(instead.get(), Optional.empty(), totalTimeout).response();
  }

  /** Sends a request whose response body is streamed, without a read timeout. */
  public Exchange open(Request request) throws NoResponse {
    return open(request, Duration.ZERO);
  }

  /**
   * Sends a request whose response body is streamed and may last for hours, as a watch does. TCP
   * keep-alive detects a vanished endpoint within a minute.
   *
   * @param readTimeout the read timeout for the body, after which a read fails with a {@link
   *     java.net.SocketTimeoutException}; zero waits for ever
   * @return the open exchange, which the caller must close; closing it from any thread aborts a
   *     read
   * @throws NoResponse if no endpoint began a response
   */
  public Exchange open(Request request, Duration readTimeout) throws NoResponse {
    return first(request, Optional.of(readTimeout), Duration.ZERO);
  }

  private Exchange first(Request request, Optional<Duration> readTimeout, Duration totalTimeout)
      throws NoResponse {
    List<MemberUrl> inOrder = new ArrayList<>(endpoints);
    Collections.rotate(inOrder, -preferred);
    var failover = new Failover<>(inOrder, false);
    return failover
        .first(endpoint -> exchange(endpoint, request, readTimeout, totalTimeout))
        .orElseThrow(() -> combineFailures(failover.failed()));
  }

  private Exchange exchange(
      MemberUrl endpoint, Request request, Optional<Duration> readTimeout, Duration totalTimeout)
      throws NoResponse {
    Exchange exchange = new Exchange(endpoint, settings, proxy, totalTimeout);
    try {
      exchange.send(request);
      if (exchange.status() == MISDIRECTED) {
        throw misdirected(exchange);
      }
      if (readTimeout.isEmpty()) {
        exchange.readWhole();
      } else {
        exchange.startStreaming(readTimeout.get());
      }
    } catch (IOException failed) {
      exchange.close();
      boolean maybeDone = exchange.sent() && !Request.isSafe(request.method());
      throw new NoResponse(endpoint + ": " + reason(failed), maybeDone, failed);
    }
    preferred = endpoints.indexOf(endpoint);
    return exchange;
  }

  /** Closes an exchange with status 421, and returns a failure with the server's explanation. */
  private static NoResponse misdirected(Exchange exchange) {
    String text;
    try (exchange) {
      text = Bytes.adopt(exchange.body().readNBytes(REFUSAL_BYTES_MAX)).utf8();
    } catch (IOException unread) {
      text = ""; // the status alone shows that the request had no effect
    }
    Matcher json = Pattern.compile("\"message\":\"([^\"]*)\"").matcher(text);
    String message = (json.find() ? json.group(1) : text).replaceAll("\\p{Cc}+", " ").strip();
    String why = message.isEmpty() ? "" : ", " + message;
    return new NoResponse(exchange.endpoint() + ": status 421" + why, false, null);
  }

  private static NoResponse combineFailures(List<Failover.Failed<MemberUrl>> all) {
    if (all.isEmpty()) {
      return new NoResponse("no endpoint is given", false, null);
    }
    List<String> reasons = all.stream().map(one -> one.why().getMessage()).toList();
    NoResponse last = all.getLast().why();
    return new NoResponse(String.join("; ", reasons), last.maybeDone, last.getCause());
  }

  private static boolean isUntrustedIssuer(Throwable failure) {
    return failure instanceof CertPathBuilderException
        || failure != null && isUntrustedIssuer(failure.getCause());
  }

  private static String reason(IOException failure) {
    return switch (failure) {
      case SocketTimeoutException silent -> "the request timed out";
      case UnknownHostException unknown -> "no such host";
      case SSLException refused when isUntrustedIssuer(refused) ->
          "its certificate is not signed by a trusted CA";
      default ->
          failure.getMessage() == null ? failure.getClass().getSimpleName() : failure.getMessage();
    };
  }
}
