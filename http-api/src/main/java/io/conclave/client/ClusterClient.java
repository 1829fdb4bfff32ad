package io.conclave.client;

import io.conclave.http.MemberUrl;
import io.conclave.raft.core.Bytes;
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
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/**
 * Asks the endpoints of a cluster over HTTP/1.1: the first that answers counts, whatever its status
 * is, and is asked first from then on. An answer is what came: redirects are not followed, nothing
 * is cached, and a request that may have changed something is never sent a second time.
 *
 * <p>For any thread; the caller's waits. A command that asks once shall be done in a tenth of a
 * second (docs/adr/0006-http-client.md).
 */
public final class ClusterClient {
  /** So many times may an answer stop for as long as it may. */
  private static final int SILENCES_MAX = 10;

  private final List<MemberUrl> endpoints;
  private final Settings settings;
  private final Optional<HttpProxy> proxy;

  /** Index of the endpoint that answered last. */
  private volatile int preferred;

  /**
   * How to ask.
   *
   * @param connect longest wait for a connection to one address, and for the start of TLS
   * @param silence longest wait for the next bytes of an answer; zero waits for ever
   * @param answerBytesMax longest answer that {@link #ask} takes
   * @param tls for {@code https} endpoints; if empty, the authorities of this machine are trusted
   * @param credentials shown to each endpoint
   */
  public record Settings(
      Duration connect,
      Duration silence,
      int answerBytesMax,
      Optional<SSLContext> tls,
      Optional<Credentials> credentials) {

    /** Without TLS of its own, as nobody in particular. */
    public static Settings plain(Duration patience, int answerBytesMax) {
      return new Settings(patience, patience, answerBytesMax, Optional.empty(), Optional.empty());
    }
  }

  /** Of a user, as {@code Authorization: Basic}. */
  public record Credentials(String user, String password) {
    @Override
    public String toString() {
      return user;
    }
  }

  /**
   * What is asked.
   *
   * @param method as it is sent
   * @param target path and query as they are sent: {@code /v2/keys/a%2Fb?recursive=true}
   * @param headers on top of Host, Connection, Authorization and Content-Length
   * @throws IllegalArgumentException if a text could end its line or its word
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

    /** Whether a request may be sent again when nobody knows what became of it. */
    public static boolean isSafe(String method) {
      return method.equals("GET") || method.equals("HEAD");
    }

    private static void requireText(String text, char lowest) {
      for (int i = 0; i < text.length(); i++) {
        if (text.charAt(i) < lowest || text.charAt(i) > '~') {
          throw new IllegalArgumentException("not in the form of HTTP: " + text);
        }
      }
    }
  }

  /**
   * What one endpoint said.
   *
   * @param headers by their names in small letters; several of one name joined by commas
   */
  public record Answer(MemberUrl endpoint, int status, Map<String, String> headers, Bytes body) {}

  /**
   * No endpoint answered. The message says for each in one sentence why; the cause is the trouble
   * with the last one.
   */
  public static final class Unanswered extends IOException {
    private static final long serialVersionUID = 1L;

    private final boolean maybeDone;

    private Unanswered(String message, boolean maybeDone, Throwable last) {
      super(message, last);
      this.maybeDone = maybeDone;
    }

    /** For an answer that came, but does not tell what became of the request. */
    public static Unanswered unusable(String message) {
      return new Unanswered(message, true, null);
    }

    /** Whether an endpoint may have done what was asked; false if certainly none has. */
    public boolean maybeDone() {
      return maybeDone;
    }
  }

  /**
   * @param endpoints in the order in which they are asked
   */
  public ClusterClient(List<MemberUrl> endpoints, Settings settings) {
    this(endpoints, settings, Optional.empty());
  }

  /**
   * @param proxy on the way to all of them
   */
  public ClusterClient(List<MemberUrl> endpoints, Settings settings, Optional<HttpProxy> proxy) {
    this.endpoints = List.copyOf(endpoints);
    this.settings = settings;
    this.proxy = proxy;
  }

  /**
   * Reads a whole answer.
   *
   * @throws Unanswered if no endpoint gave one that is complete, short enough and there in time
   */
  public Answer ask(Request request) throws Unanswered {
    return ask(request, settings.silence().multipliedBy(SILENCES_MAX));
  }

  /**
   * The same.
   *
   * @param whole longest time that one endpoint gets for all of its answer; zero for no limit
   */
  public Answer ask(Request request, Duration whole) throws Unanswered {
    return first(request, Optional.empty(), whole).answer();
  }

  /** Begins an answer that may be silent without limit. */
  public Exchange open(Request request) throws Unanswered {
    return open(request, Duration.ZERO);
  }

  /**
   * Begins an answer that may go on for hours, as a watch does. The kernel notices an endpoint that
   * is gone within a minute.
   *
   * @param silence longest wait for more of its body, after which a read fails with a {@link
   *     java.net.SocketTimeoutException}; zero waits for ever
   * @return to be closed by the caller, on any thread; that ends a read, too
   * @throws Unanswered if no endpoint began one
   */
  public Exchange open(Request request, Duration silence) throws Unanswered {
    return first(request, Optional.of(silence), Duration.ZERO);
  }

  private Exchange first(Request request, Optional<Duration> silence, Duration whole)
      throws Unanswered {
    List<MemberUrl> inOrder = new ArrayList<>(endpoints);
    Collections.rotate(inOrder, -preferred);
    var failover = new Failover<>(inOrder, false);
    return failover
        .first(endpoint -> exchange(endpoint, request, silence, whole))
        .orElseThrow(() -> together(failover.failed()));
  }

  private Exchange exchange(
      MemberUrl endpoint, Request request, Optional<Duration> silence, Duration whole)
      throws Unanswered {
    Exchange exchange = new Exchange(endpoint, settings, proxy, whole);
    try {
      exchange.send(request);
      if (silence.isEmpty()) {
        exchange.readWhole();
      } else {
        exchange.goOn(silence.get());
      }
      preferred = endpoints.indexOf(endpoint);
      return exchange;
    } catch (IOException failed) {
      exchange.close();
      boolean maybeDone = exchange.sent() && !Request.isSafe(request.method());
      throw new Unanswered(endpoint + ": " + reason(failed), maybeDone, failed);
    }
  }

  private static Unanswered together(List<Failover.Failed<MemberUrl>> all) {
    if (all.isEmpty()) {
      return new Unanswered("no endpoint is given", false, null);
    }
    List<String> reasons = all.stream().map(one -> one.why().getMessage()).toList();
    Unanswered last = all.getLast().why();
    return new Unanswered(String.join("; ", reasons), last.maybeDone, last.getCause());
  }

  private static boolean isOfNoCa(Throwable failure) {
    return failure instanceof CertPathBuilderException
        || failure != null && isOfNoCa(failure.getCause());
  }

  private static String reason(IOException failure) {
    return switch (failure) {
      case SocketTimeoutException silent -> "no answer in time";
      case UnknownHostException unknown -> "no such host";
      case SSLException refused when isOfNoCa(refused) ->
          "its certificate is signed by no CA that is trusted here";
      default ->
          failure.getMessage() == null ? failure.getClass().getSimpleName() : failure.getMessage();
    };
  }
}
