package io.conclave.ctl.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient;
import io.conclave.client.ClusterClient.NoResponse;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.client.Exchange;
import io.conclave.client.V2Off;
import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Option;
import io.conclave.diagnosis.Diagnosis;
import io.conclave.net.http.MemberUrl;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The HTTP client of {@code conclavectl}: sends each request to the cluster's endpoints in turn,
 * with the timeouts, TLS files and credentials of the command line.
 *
 * <p>The first response with a status below 500 is used. A write is retried at another endpoint
 * only if the first certainly did not apply it, or if a late copy of it is harmless.
 */
public final class Cluster {

  /**
   * The header that members send with successful responses. It distinguishes them from other
   * servers.
   */
  private static final String CLUSTER_ID = "x-etcd-cluster-id";

  private static final Pattern WITHOUT_CLUSTER_ID =
      Pattern.compile("/version|/v2/stats/store|/admin/overruled|" + Diagnosis.PATH);

  private static final String V2_OFF =
      "this command line uses the v2 API, which the server has closed: set ETCDCTL_API=3, and use"
          + " the commands that 'conclavectl help' then lists, or start the server with"
          + " --enable-v2";

  /** Matches the paths that only a server with v2 has. */
  private static final Pattern OF_V2 = Pattern.compile("/v2/(keys|members|auth)\\b.*");

  private static final Pattern VERSION_3 = Pattern.compile("\"etcdserver\":\"3\\.");
  private static final String NO_MEMBER = " is not a member of a cluster";
  private static final int ERROR_BYTES_MAX = 1000;
  private static final int BAD_REQUEST = 400;

  /** Matches the response of an https port, Conclave's or Go's, to a request without TLS. */
  private static final Pattern WANTS_HTTPS = Pattern.compile("speaks HTTPS|to an HTTPS server");

  private final boolean given;
  private final ConnectionOptions options;
  private final EndpointOrder endpoints;
  private final Transport transport;
  private String serverError = "";

  /** The format in which failures are reported. */
  public enum ErrorFormat {
    /** {@code Error: } followed by each endpoint's error. Used by the key commands. */
    IN_DETAIL,
    /** Each endpoint's error, with the exit status of {@link #IN_SHORT}. */
    WITH_CAUSES,
    /** One sentence. Used by most other commands. */
    IN_SHORT;

    Failure failure(String text) {
      return this == IN_DETAIL
          ? Failure.error(Failure.SERVER, text)
          : new Failure(Failure.REFUSED, text);
    }
  }

  private Cluster(Arguments arguments, Console console, ErrorFormat errorFormat) throws Failure {
    this.options = new ConnectionOptions(arguments, console);
    this.given = arguments.is(Option.NO_SYNC);
    this.endpoints = new EndpointOrder(options.endpoints());
    boolean secured = endpoints.inOrder().stream().anyMatch(endpoint -> endpoint.url().isHttps());
    this.transport = new Transport(options.settings(), errorFormat, secured);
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

  private Cluster(Cluster other, ConnectionSettings settings) {
    this.given = other.given;
    this.options = other.options;
    this.endpoints = other.endpoints.copy();
    this.transport = other.transport.with(settings);
  }

  /** Returns a copy with the same endpoints and user, because an instance is not thread-safe. */
  public Cluster forAnotherThread() {
    return new Cluster(this, transport.settings);
  }

  /** Returns a copy whose requests {@code --debug} does not print. */
  public Cluster withoutDebug() {
    return new Cluster(this, transport.settings.withoutDebug());
  }

  /** Restarts the total timeout, for example after waiting for the user's input. */
  public void restartDeadline() {
    transport.expireAfter(transport.settings.commandTimeout());
  }

  /** Removes the total timeout, as watches need. */
  public void removeDeadline() {
    transport.expireAfter(Client.NO_TIMEOUT);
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
    transport.settings.debug().ifPresent(log -> log.println(line));
  }

  /** Returns the endpoint that has responded last. */
  public String preferredUrl() {
    return endpoints.inOrder().getFirst().toString();
  }

  /** Makes one of the endpoints the first that is asked. */
  public void prefer(String url) {
    endpoints.inOrder().stream()
        .filter(endpoint -> endpoint.toString().equals(url))
        .findFirst()
        .ifPresent(endpoints::prefer);
  }

  public String list(String separator) {
    return String.join(separator, endpoints.texts());
  }

  /**
   * Sends a request to one endpoint after the other, until one responds.
   *
   * @param repeatable whether the request is a read, or is harmless if it takes effect again after
   *     the command has ended. A plain set is not, because it would overwrite a newer value
   * @return a response with a status below 500
   */
  public Response send(Request request, boolean repeatable) throws Failure {
    var attempts = new Attempts(transport, endpoints.inOrder(), repeatable);
    return attempts.first(endpoint -> {
      Response response = transport.follow(endpoint, request);
      if (response.headers().containsKey(V2Off.HEADER)
          || isClosedByEtcd(
              request, response.status(), response.headers().containsKey(CLUSTER_ID))) {
        throw failure(V2_OFF);
      }
      if (wantsHttps(response)) {
        attempts.reason = endpoint + " speaks https: the URL must begin with https://";
        throw NoResponse.refused(attempts.reason);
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
      endpoints.prefer(endpoint);
      return response;
    });
  }

  /** Unlike Conclave, etcd 3 does not mark the 404 for a path of v2 that it does not serve. */
  private boolean isClosedByEtcd(Request request, int status, boolean hasClusterId) throws Failure {
    return status == 404
        && !hasClusterId
        && OF_V2.matcher(request.target()).matches()
        && withoutDebug().lacksV2().orElse(false);
  }

  /** Returns whether an https port has refused a request without TLS. */
  public static boolean wantsHttps(Response response) {
    return response.status() == BAD_REQUEST && WANTS_HTTPS.matcher(response.body().utf8()).find();
  }

  /** Returns whether the first endpoint that responds serves only v3; empty if none responds. */
  public Optional<Boolean> lacksV2() throws Failure {
    return new Attempts(transport, endpoints.inOrder(), true)
        .firstIfAny(endpoint -> {
          Response response = transport.follow(endpoint, Request.get("/v2/machines"));
          if (wantsHttps(response) || response.status() >= 500) {
            throw NoResponse.unusable(endpoint + " answered " + response.status());
          }
          endpoints.prefer(endpoint);
          // etcd 3 does not mark its 404, and a proxy may hide single paths.
          return response.headers().containsKey(V2Off.HEADER)
              || response.status() == 404
                  && transport.follow(endpoint, Request.get("/v2/keys/")).status() == 404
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
        endpoints.inOrder().stream().map(Endpoint::toString).toList(), transport.settings);
  }

  /** Returns the cause and the remedy if an endpoint that has failed with HTTP/1.1 serves gRPC. */
  public Optional<String> onlyGrpcAt(String url) {
    try (var probe = new Client(List.of(url), transport.settings.forProbe())) {
      return probe.reachesMemberByGrpc() && !servesHttp(url)
          ? Optional.of(
              url
                  + " passes on only gRPC, but this command needs HTTP/1.1: name a member, one of"
                  + " its --listen-client-http-urls, or a proxy that also forwards HTTP.")
          : Optional.empty();
    } catch (Failure invalid) {
      return Optional.empty();
    }
  }

  private boolean servesHttp(String url) throws Failure {
    try {
      return sendTo(url, Request.get("/version")).body().utf8().contains("\"etcdserver\"");
    } catch (IOException failed) {
      return false;
    }
  }

  /** Returns whether the endpoints are the default ones. */
  public boolean usesDefaults() {
    return options.usesDefaults();
  }

  /** Sends a request to one URL only, and returns the response whatever its status. */
  public Response sendTo(String url, Request request) throws IOException, Failure {
    return transport.send(Endpoint.parse(url), request, transport.settings.dialTimeout());
  }

  /**
   * Like {@link #sendTo}, but allows the longer of the two timeouts, as a check of a password
   * needs.
   */
  public Response sendPatientlyTo(String url, Request request) throws IOException, Failure {
    Duration timeout =
        Collections.max(
            List.of(transport.settings.dialTimeout(), transport.settings.commandTimeout()));
    return transport.send(Endpoint.parse(url), request, timeout);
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
    var attempts = new Attempts(transport, endpoints.inOrder(), true);
    return attempts.first(endpoint -> {
      Exchange exchange = transport.open(endpoint, request, headerTimeout, readTimeout, continued);
      if (exchange.header(V2Off.HEADER).isPresent()
          || isClosedByEtcd(request, exchange.status(), exchange.header(CLUSTER_ID).isPresent())) {
        exchange.close();
        throw failure(V2_OFF);
      }
      if (exchange.status() >= 500) {
        serverError = errorText(exchange);
        throw attempts.unable(endpoint, "" + exchange.status());
      }
      endpoints.prefer(endpoint);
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

  /** Returns the certificate that this client presents and its issuers, or none without TLS. */
  public List<X509Certificate> ownCertificates() {
    return endpoints.inOrder().stream().anyMatch(endpoint -> endpoint.url().isHttps())
        ? options.ownCertificates()
        : List.of();
  }

  /** Creates a failure with the format and exit status of the current command. */
  public Failure failure(String text) {
    return transport.errorFormat.failure(text);
  }

  /**
   * Replaces the endpoints with those that the members publish. The one that responded stays first.
   * Fails only if no endpoint accepts a connection; any other problem recurs with the command's own
   * request.
   */
  private void sync() throws Failure {
    trace("start to sync cluster using endpoints(" + list(",") + ")");
    var attempts = new Attempts(transport, endpoints.inOrder(), true);
    if (attempts.firstIfAny(this::syncWith).isPresent()) {
      trace("got endpoints(" + list(",") + ") after sync");
    } else if (attempts.foundAllUnreachable()) {
      throw Failure.error(Failure.NO_CONNECTION, attempts.detailed());
    }
  }

  private Response syncWith(Endpoint endpoint) throws NoResponse, Failure {
    Response response = transport.follow(endpoint, Request.get("/v2/members"));
    if (response.status() != 200) {
      throw NoResponse.unusable(endpoint + " answered " + response.status());
    }
    try {
      endpoints.use(endpoint, Json.parse(response.body()));
      return response;
    } catch (IOException noJson) {
      throw NoResponse.unusable(endpoint + NO_MEMBER);
    }
  }

  /** Returns a plain client for all endpoints, for callers that send their own requests. */
  public ClusterClient client() throws Failure {
    List<MemberUrl> urls = new ArrayList<>();
    endpoints.inOrder().forEach(endpoint -> urls.add(endpoint.url()));
    Duration timeout = transport.nextTimeout();
    return transport.client(urls, timeout, timeout);
  }

  /** Extracts the message and cause from an error response; empty if the body is not JSON. */
  private static String reason(Bytes body) {
    Json error = Json.parseOrNone(body);
    String cause = error.at("cause").text();
    String message = error.at("message").text();
    return cause.isEmpty() ? message : message + ": " + cause;
  }
}
