package io.conclave.ctl.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient;
import io.conclave.client.ClusterClient.Credentials;
import io.conclave.client.ClusterClient.NoResponse;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.client.ClusterClient.Settings;
import io.conclave.client.Exchange;
import io.conclave.client.Failover;
import io.conclave.client.Failover.Failed;
import io.conclave.client.V2Off;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Option;
import io.conclave.diagnosis.Diagnosis;
import io.conclave.net.http.MemberUrl;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/**
 * The HTTP client of {@code conclavectl}: sends each request to the cluster's endpoints in turn,
 * with the timeouts, TLS files and credentials of the command line.
 *
 * <p>The first response with a status below 500 is used. A write is retried at another endpoint
 * only if the first certainly did not apply it, or if it is idempotent.
 */
public final class Cluster {
  private static final String UNAVAILABLE = "client: etcd cluster is unavailable or misconfigured";

  /**
   * The header that members send with successful responses. It distinguishes them from other
   * servers.
   */
  private static final String CLUSTER_ID = "x-etcd-cluster-id";

  private static final Pattern WITHOUT_CLUSTER_ID = Pattern.compile("/version|" + Diagnosis.PATH);

  private static final String V2_OFF =
      "this command line needs the v2 API, which is switched off (--enable-v2=false):"
          + " 'ETCDCTL_API=3 conclavectl help' lists the v3 commands";

  private static final Pattern VERSION_3 = Pattern.compile("\"etcdserver\":\"3\\.");
  private static final Duration KEEP_ALIVE = Duration.ofSeconds(10);
  private static final String NO_MEMBER = " is not a member of a cluster";
  private static final String DEADLINE_EXCEEDED = "context deadline exceeded";
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final Duration TOTAL_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration NO_LIMIT = Duration.ofDays(10_000);
  private static final int RESPONSE_BYTES_MAX = 1 << 30;
  private static final int ERROR_BYTES_MAX = 1000;
  private static final int REDIRECTS_MAX = 10;
  private static final int BAD_REQUEST = 400;
  private static final int UNREADY = 503;

  /** Matches the response of an https port, Conclave's or Go's, to a request without TLS. */
  private static final Pattern WANTS_HTTPS = Pattern.compile("speaks HTTPS|to an HTTPS server");

  /** Timeout of the {@code /readyz} request that finds out why a member failed. */
  private static final Duration READINESS_TIMEOUT = Duration.ofSeconds(1);

  private final Console console;
  private final boolean debug;
  private final Duration timeout;
  private final boolean given;
  private final Duration total;
  private long deadlineNanos;
  private final Optional<Credentials> credentials;
  private final Optional<SSLContext> tls;
  private final List<Endpoint> endpoints;
  private String serverError = "";

  /**
   * The endpoint that supplied the member list, if its URL is not in that list. It is tried first.
   */
  private Optional<Endpoint> seedEndpoint = Optional.empty();

  private final boolean secured;
  private final ErrorFormat errorFormat;

  /** The format in which failures are reported. */
  public enum ErrorFormat {
    /** {@code Error: } followed by each endpoint's error. Used by the key commands. */
    IN_DETAIL,
    /** One sentence. Used by most other commands. */
    IN_SHORT
  }

  private Cluster(Arguments arguments, Console console, ErrorFormat errorFormat) throws Failure {
    this.console = console;
    this.errorFormat = errorFormat;
    this.debug = arguments.is(Option.DEBUG);
    this.given = arguments.is(Option.NO_SYNC);
    this.timeout = arguments.duration(Option.TIMEOUT, TIMEOUT);
    this.endpoints = ConnectionOptions.endpoints(arguments, console);
    this.secured = endpoints.stream().anyMatch(endpoint -> endpoint.url().isHttps());
    this.tls = ConnectionOptions.tls(arguments, console);
    this.credentials = ConnectionOptions.credentials(arguments, console);
    this.total = arguments.duration(Option.TOTAL_TIMEOUT, TOTAL_TIMEOUT);
    restartDeadline();
  }

  /**
   * Creates a client for the endpoints that the members publish, or the given ones with {@code
   * --no-sync}.
   */
  public static Cluster connect(Arguments arguments, Console console, ErrorFormat errorFormat)
      throws Failure {
    var cluster = new Cluster(arguments, console, errorFormat);
    if (!cluster.given) {
      cluster.sync();
    }
    cluster.trace("Cluster-Endpoints: " + cluster.list(", "));
    return cluster;
  }

  /** Creates a client for the given endpoints only. */
  public static Cluster given(Arguments arguments, Console console, ErrorFormat errorFormat)
      throws Failure {
    var cluster = new Cluster(arguments, console, errorFormat);
    cluster.trace("Cluster-Endpoints: " + cluster.list(", "));
    return cluster;
  }

  private Cluster(Cluster other, boolean debug) {
    this.console = other.console;
    this.errorFormat = other.errorFormat;
    this.debug = debug;
    this.given = other.given;
    this.timeout = other.timeout;
    this.total = other.total;
    this.seedEndpoint = other.seedEndpoint;
    this.credentials = other.credentials;
    this.tls = other.tls;
    this.deadlineNanos = other.deadlineNanos;
    this.endpoints = new ArrayList<>(other.endpoints);
    this.secured = other.secured;
  }

  /** Returns a copy with the same endpoints and user, because an instance is not thread-safe. */
  public Cluster forAnotherThread() {
    return new Cluster(this, debug);
  }

  /** Returns a copy whose requests {@code --debug} does not print. */
  public Cluster withoutDebug() {
    return new Cluster(this, false);
  }

  /** Restarts the total timeout, for example after waiting for the user's input. */
  public void restartDeadline() {
    deadlineNanos = System.nanoTime() + total.toNanos();
  }

  /** Removes the total timeout, as watches need. */
  public void removeDeadline() {
    deadlineNanos = System.nanoTime() + NO_LIMIT.toNanos();
  }

  /** Fetches the published endpoints again. If no endpoint responds, the known ones are kept. */
  public void refresh() {
    try {
      if (!given) {
        sync();
      }
    } catch (Failure unavailable) {
      // The next request will report the failure.
    }
  }

  /** Prints a line to stderr if {@code --debug} is set. */
  public void trace(String line) {
    if (debug) {
      console.err().println(line);
    }
  }

  public String list(String separator) {
    List<String> texts = new ArrayList<>();
    endpoints.forEach(endpoint -> texts.add(endpoint.toString()));
    return String.join(separator, texts);
  }

  /**
   * Sends a request to one endpoint after the other, until one responds.
   *
   * @param repeatable whether the request is idempotent
   * @return a response with a status below 500
   */
  public Response send(Request request, boolean repeatable) throws Failure {
    var attempts = new Attempts(repeatable);
    return attempts.first(
        endpoint -> {
          Response response = follow(endpoint, request);
          if (response.headers().containsKey(V2Off.HEADER)) {
            throw failure(V2_OFF);
          }
          if (wantsHttps(response)) {
            attempts.reason = endpoint + " speaks https: the URL must begin with https://";
            throw NoResponse.unusable(attempts.reason);
          }
          if (response.status() / 100 == 2
              && !response.headers().containsKey(CLUSTER_ID)
              && !WITHOUT_CLUSTER_ID.matcher(request.target()).matches()) {
            throw NoResponse.unusable(endpoint + NO_MEMBER);
          }
          if (response.status() >= 500) {
            attempts.reason = reason(response.body());
            throw attempts.unable(endpoint, response.status() + ": " + attempts.reason);
          }
          prefer(endpoint);
          return response;
        });
  }

  private static boolean wantsHttps(Response response) {
    return response.status() == BAD_REQUEST && WANTS_HTTPS.matcher(response.body().utf8()).find();
  }

  /** Returns whether the first endpoint that responds serves only v3; empty if none responds. */
  public Optional<Boolean> lacksV2() throws Failure {
    return new Attempts(true)
        .firstIfAny(
            endpoint -> {
              Response response = follow(endpoint, Request.get("/v2/machines"));
              if (wantsHttps(response) || response.status() >= 500) {
                throw NoResponse.unusable(endpoint + " answered " + response.status());
              }
              prefer(endpoint);
              // etcd 3 does not mark its 404, and a proxy may hide single paths.
              return response.headers().containsKey(V2Off.HEADER)
                  || response.status() == 404
                      && follow(endpoint, Request.get("/v2/keys/")).status() == 404
                      && reportsV3();
            });
  }

  /** Returns whether the server reports a version that has the v3 API. */
  public boolean reportsV3() throws Failure {
    return VERSION_3.matcher(send(Request.get("/version"), true).body().utf8()).find();
  }

  /** Returns whether v2 and v3 share keys, users and roles, unlike in etcd 3. */
  public boolean hasOneStore() throws Failure {
    return reportsV3() && send(Request.get(Diagnosis.PATH), true).status() == 200;
  }

  /** Returns a v3 client with these endpoints, certificates and timeouts. The caller closes it. */
  public Client v3Client() throws Failure {
    return new Client(
        inOrder().stream().map(Endpoint::toString).toList(),
        new Client.Settings(
            tls,
            false,
            credentials.or(() -> ConnectionOptions.v3Credentials(console)),
            timeout,
            total,
            KEEP_ALIVE,
            KEEP_ALIVE,
            debug ? Optional.of(console.err()) : Optional.empty()));
  }

  /** Returns whether the endpoints are the default ones. */
  public boolean usesDefaults() {
    return list(",").equals(ConnectionOptions.DEFAULT_ENDPOINTS);
  }

  /** Sends a request to one URL only, and returns the response whatever its status. */
  public Response sendTo(String url, Request request) throws IOException, Failure {
    return client(Endpoint.parse(url), timeout).send(request);
  }

  /**
   * Sends a request whose response is streamed and may never end.
   *
   * @param headerTimeout timeout for the response headers; zero for the timeout of ordinary
   *     requests
   * @param readTimeout timeout for each read of the body
   * @param continued whether this continues an earlier request, so that {@code --debug} does not
   *     print it again
   * @return a response with a status below 500, which the caller must close
   */
  public Exchange open(
      Request request, Duration headerTimeout, Duration readTimeout, boolean continued)
      throws Failure {
    var attempts = new Attempts(true);
    return attempts.first(
        endpoint -> {
          Duration left = nextTimeout();
          List<MemberUrl> url = List.of(endpoint.url());
          var settings =
              new Settings(
                  left,
                  headerTimeout.isZero() ? left : headerTimeout,
                  RESPONSE_BYTES_MAX,
                  tls,
                  credentialsFor(url));
          Exchange exchange =
              new ClusterClient(url, settings).open(at(endpoint, request, !continued), readTimeout);
          if (exchange.header(V2Off.HEADER).isPresent()) {
            exchange.close();
            throw failure(V2_OFF);
          }
          if (exchange.status() >= 500) {
            serverError = errorText(exchange);
            throw attempts.unable(endpoint, "" + exchange.status());
          }
          prefer(endpoint);
          return exchange;
        });
  }

  private static String errorText(Exchange failed) {
    try (failed) {
      return new String(failed.body().readNBytes(ERROR_BYTES_MAX), UTF_8).strip();
    } catch (IOException unreadable) {
      return "";
    }
  }

  /**
   * Returns the body of the last response with a status of 500 or more that {@link #open} got, or
   * "".
   */
  public String serverError() {
    return serverError;
  }

  /** Creates a failure with the format and exit status of the current command. */
  public Failure failure(String text) {
    return errorFormat == ErrorFormat.IN_DETAIL
        ? Failure.error(Failure.SERVER, text)
        : new Failure(Failure.REFUSED, text);
  }

  /**
   * Replaces the endpoints with those that the members publish. The one that responded stays first.
   * Fails only if no endpoint accepts a connection; any other problem recurs with the command's own
   * request.
   */
  private void sync() throws Failure {
    trace("start to sync cluster using endpoints(" + list(",") + ")");
    var attempts = new Attempts(true);
    if (attempts.firstIfAny(this::syncWith).isPresent()) {
      trace("got endpoints(" + list(",") + ") after sync");
    } else if (attempts.failover.failed().stream().allMatch(Cluster::isUnreachable)) {
      throw Failure.error(Failure.NO_CONNECTION, attempts.detailed());
    }
  }

  private Response syncWith(Endpoint endpoint) throws NoResponse, Failure {
    Response response = follow(endpoint, Request.get("/v2/members"));
    if (response.status() != 200) {
      throw NoResponse.unusable(endpoint + " answered " + response.status());
    }
    try {
      use(endpoint, Json.parse(response.body()));
      return response;
    } catch (IOException noJson) {
      throw NoResponse.unusable(endpoint + NO_MEMBER);
    }
  }

  private static boolean isUnreachable(Failed<Endpoint> failed) {
    Throwable why = failed.why().getCause();
    return why instanceof ConnectException
        || why instanceof UnknownHostException
        || why instanceof NoRouteToHostException;
  }

  private static boolean isTimeout(NoResponse why) {
    return why.getCause() instanceof SocketTimeoutException;
  }

  private void use(Endpoint asked, Json members) throws Failure {
    List<Endpoint> published = new ArrayList<>();
    for (Json member : members.at("members").items()) {
      for (String url : member.at("clientURLs").texts()) {
        if (MemberUrl.isUnix(url)) {
          continue;
        }
        Endpoint endpoint = Endpoint.parse(url);
        if (endpoint.url().isHttps() || !asked.url().isHttps()) {
          published.add(endpoint.equals(asked) ? 0 : published.size(), endpoint);
        }
      }
    }
    if (!published.isEmpty()) {
      seedEndpoint = Optional.of(asked).filter(one -> !published.contains(one));
      endpoints.clear();
      endpoints.addAll(published);
    }
  }

  private List<Endpoint> inOrder() {
    return Stream.concat(seedEndpoint.stream(), endpoints.stream()).toList();
  }

  private void prefer(Endpoint endpoint) {
    if (seedEndpoint.equals(Optional.of(endpoint))) {
      return;
    }
    seedEndpoint = Optional.empty();
    if (!endpoints.getFirst().equals(endpoint)) {
      endpoints.remove(endpoint);
      endpoints.addFirst(endpoint);
    }
  }

  private Response follow(Endpoint endpoint, Request request) throws NoResponse, Failure {
    Endpoint at = endpoint;
    Request asked = at(endpoint, request, true);
    for (int redirects = 0; ; redirects++) {
      Duration whole = Duration.ofNanos(deadlineNanos - System.nanoTime());
      Response response = client(at, nextTimeout()).send(asked, whole);
      String location = response.headers().getOrDefault("location", "");
      if (response.status() / 100 != 3 || location.isEmpty() || redirects == REDIRECTS_MAX) {
        return response;
      }
      int path = location.indexOf('/', location.indexOf("://") + 3);
      if (location.startsWith("/")) {
        path = 0;
      } else {
        at = Endpoint.parse(path < 0 ? location : location.substring(0, path));
      }
      String target = path < 0 ? "/" : location.substring(path);
      asked = new Request(asked.method(), target, asked.headers(), asked.body());
    }
  }

  private Request at(Endpoint endpoint, Request request, boolean shown) {
    String target = endpoint.path() + request.target();
    if (debug && shown) {
      String body = request.body().utf8().replace("\\", "\\\\").replace("\"", "\\\"");
      boolean hasBody = request.headers().containsKey("Content-Type");
      String curl = "curl -X " + request.method() + " " + endpoint.url() + target;
      trace("cURL Command: " + curl + (hasBody ? " -d \"" + body + "\"" : ""));
    }
    return new Request(request.method(), target, request.headers(), request.body());
  }

  private ClusterClient client(Endpoint endpoint, Duration requestTimeout) {
    return client(List.of(endpoint.url()), requestTimeout);
  }

  private ClusterClient client(List<MemberUrl> urls, Duration requestTimeout) {
    var settings =
        new Settings(requestTimeout, requestTimeout, RESPONSE_BYTES_MAX, tls, credentialsFor(urls));
    return new ClusterClient(urls, settings);
  }

  /**
   * Returns the credentials for these URLs. If any given endpoint is https, none are sent without
   * TLS.
   */
  private Optional<Credentials> credentialsFor(List<MemberUrl> urls) {
    return secured && !urls.stream().allMatch(MemberUrl::isHttps) ? Optional.empty() : credentials;
  }

  /** Returns a plain client for all endpoints, for callers that send their own requests. */
  public ClusterClient client() throws Failure {
    List<MemberUrl> urls = new ArrayList<>();
    inOrder().forEach(endpoint -> urls.add(endpoint.url()));
    return client(urls, nextTimeout());
  }

  /** Returns the timeout for the next endpoint, or fails if the total timeout has expired. */
  private Duration nextTimeout() throws Failure {
    Duration left = Duration.ofNanos(deadlineNanos - System.nanoTime());
    if (left.toMillis() <= 0) {
      throw failure(DEADLINE_EXCEEDED);
    }
    return timeout.isPositive() && timeout.compareTo(left) < 0 ? timeout : left;
  }

  /** Extracts the message and cause from an error response; empty if the body is not JSON. */
  private static String reason(Bytes body) {
    try {
      Json error = Json.parse(body);
      String cause = error.at("cause").text();
      String message = error.at("message").text();
      return cause.isEmpty() ? message : message + ": " + cause;
    } catch (IOException none) {
      return "";
    }
  }

  /** One pass over the endpoints for one request. Builds the error message if all of them fail. */
  private final class Attempts {
    private final Failover<Endpoint> failover;
    private final List<Endpoint> unable = new ArrayList<>();
    private String reason = "";

    private Attempts(boolean repeatable) {
      this.failover = new Failover<>(inOrder(), repeatable);
    }

    private <T> T first(Failover.Attempt<Endpoint, T, Failure> attempt) throws Failure {
      return firstIfAny(attempt).orElseThrow(this::failure);
    }

    private <T> Optional<T> firstIfAny(Failover.Attempt<Endpoint, T, Failure> attempt)
        throws Failure {
      return failover.first(
          endpoint -> {
            try {
              return attempt.at(endpoint);
            } catch (NoResponse why) {
              if (isTimeout(why)) {
                nextTimeout(); // throws if the total timeout has expired
              }
              throw why;
            }
          });
    }

    private NoResponse unable(Endpoint endpoint, String response) {
      unable.add(endpoint);
      return NoResponse.unusable(endpoint + " answered " + response);
    }

    private Failure failure() {
      boolean says = !reason.isEmpty() && !reason.equals("Internal Server Error");
      String why = unreadiness();
      String text = says ? reason : UNAVAILABLE;
      return Cluster.this.failure(
          errorFormat == ErrorFormat.IN_DETAIL
              ? detailed() + (why.isEmpty() ? "" : why + '\n')
              : text + (why.isEmpty() ? "" : "; " + why));
    }

    /**
     * Returns the {@code /readyz} text of a member that timed out or responded with a server error;
     * empty if none reports that it is not ready.
     */
    private String unreadiness() {
      for (Failed<Endpoint> failed : failover.failed()) {
        Endpoint endpoint = failed.endpoint();
        if (!isTimeout(failed.why()) && !unable.contains(endpoint)) {
          continue;
        }
        try {
          Request ready = Request.get(endpoint.path() + "/readyz");
          Response response = client(endpoint, READINESS_TIMEOUT).send(ready, READINESS_TIMEOUT);
          if (response.status() == UNREADY) {
            String says = response.body().utf8().strip();
            return says + " ('conclavectl doctor' suggests a remedy)";
          }
        } catch (IOException silent) {
          // Try the next endpoint.
        }
      }
      return "";
    }

    private String detailed() {
      var text = new StringBuilder(UNAVAILABLE).append('\n');
      int count = 0;
      for (Failed<Endpoint> failed : failover.failed()) {
        String error =
            isTimeout(failed.why())
                ? "client: endpoint " + failed.endpoint() + " exceeded header timeout"
                : failed.why().getMessage();
        text.append("error #").append(count++).append(": ").append(error).append('\n');
      }
      if (count < inOrder().size()) {
        text.append("The change may have been made: no other endpoint was asked to make it.\n");
      }
      return text.toString();
    }
  }
}
