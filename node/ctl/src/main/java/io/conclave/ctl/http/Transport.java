package io.conclave.ctl.http;

import io.conclave.client.ClusterClient;
import io.conclave.client.ClusterClient.NoResponse;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.client.ClusterClient.Settings;
import io.conclave.client.Exchange;
import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.ctl.http.Cluster.ErrorFormat;
import io.conclave.ctl.process.Failure;
import io.conclave.net.http.MemberUrl;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Sends a request to one endpoint, within the total timeout of the command. */
final class Transport {
  private static final String DEADLINE_EXCEEDED = "context deadline exceeded";
  private static final int RESPONSE_BYTES_MAX = 1 << 30;
  private static final int REDIRECTS_MAX = 10;

  final ConnectionSettings settings;
  final ErrorFormat errorFormat;

  /** Whether any given endpoint is https. */
  private final boolean secured;

  private long deadlineNanos;

  Transport(ConnectionSettings settings, ErrorFormat errorFormat, boolean secured) {
    this.settings = settings;
    this.errorFormat = errorFormat;
    this.secured = secured;
    expireAfter(settings.commandTimeout());
  }

  /** Returns a copy with other settings and the same deadline. */
  Transport with(ConnectionSettings other) {
    var copy = new Transport(other, errorFormat, secured);
    copy.deadlineNanos = deadlineNanos;
    return copy;
  }

  void expireAfter(Duration total) {
    deadlineNanos = System.nanoTime() + ConnectionSettings.ofFirstRequest(total).toNanos();
  }

  /** Sends a request whose response is streamed; see {@link Cluster#open}. */
  Exchange open(
      Endpoint endpoint,
      Request request,
      Duration headerTimeout,
      Duration readTimeout,
      boolean continued)
      throws NoResponse, Failure {
    requireSecrets(endpoint);
    Duration left = nextTimeout();
    ClusterClient client =
        client(List.of(endpoint.url()), left, headerTimeout.isZero() ? left : headerTimeout);
    return client.open(prepared(endpoint, at(endpoint, request, !continued)), readTimeout);
  }

  /** Sends a request to one URL, whatever its scheme. No secret is sent without TLS. */
  Response send(Endpoint endpoint, Request request, Duration timeout) throws NoResponse, Failure {
    return client(endpoint, timeout).send(prepared(endpoint, request));
  }

  /** Refuses an endpoint that would get the user's request without its password or token. */
  private void requireSecrets(Endpoint endpoint) throws NoResponse {
    if (settings.hasSecret() && !maySendSecrets(List.of(endpoint.url()))) {
      throw NoResponse.refused(endpoint + ": " + ConnectionSettings.NO_SECRETS_WITHOUT_TLS);
    }
  }

  Response follow(Endpoint endpoint, Request request) throws NoResponse, Failure {
    Endpoint at = endpoint;
    Request asked = at(endpoint, request, true);
    for (int redirects = 0; ; redirects++) {
      requireSecrets(at);
      Response response =
          client(at, nextTimeout())
              .send(prepared(at, asked), Duration.ofNanos(deadlineNanos - System.nanoTime()));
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
      if (endpoint.url().isHttps() && !at.url().isHttps()) {
        throw NoResponse.refused(endpoint + " redirects to " + at + ", which has no TLS");
      }
      String target = path < 0 ? "/" : location.substring(path);
      asked = new Request(request.method(), target, request.headers(), request.body());
    }
  }

  private Request at(Endpoint endpoint, Request request, boolean shown) {
    String target = endpoint.path() + request.target();
    if (settings.debug().isPresent() && shown) {
      String body = request.body().utf8().replace("\\", "\\\\").replace("\"", "\\\"");
      boolean hasBody = request.headers().containsKey("Content-Type");
      String curl = "curl -X " + request.method() + " " + endpoint.url() + target;
      settings
          .debug()
          .get()
          .println("cURL Command: " + curl + (hasBody ? " -d \"" + body + "\"" : ""));
    }
    return new Request(request.method(), target, request.headers(), request.body());
  }

  /** Checks the size of a request, and adds the user's token. */
  private Request prepared(Endpoint endpoint, Request request) throws Failure {
    Optional<String> refusal = settings.options().requestRefusal(request.body().length());
    if (refusal.isPresent()) {
      throw errorFormat.failure(refusal.get());
    }
    String token = settings.options().token();
    if (token.isEmpty() || !maySendSecrets(List.of(endpoint.url()))) {
      return request;
    }
    Map<String, String> headers = new HashMap<>(request.headers());
    headers.putIfAbsent("Authorization", "Bearer " + token);
    return new Request(request.method(), request.target(), headers, request.body());
  }

  ClusterClient client(Endpoint endpoint, Duration requestTimeout) {
    return client(List.of(endpoint.url()), requestTimeout, requestTimeout);
  }

  ClusterClient client(List<MemberUrl> urls, Duration connectTimeout, Duration requestTimeout) {
    long limit = settings.options().responseBytesMax();
    return new ClusterClient(
        urls,
        new Settings(
            connectTimeout,
            requestTimeout,
            (int) (limit > 0 ? Math.min(limit, RESPONSE_BYTES_MAX) : RESPONSE_BYTES_MAX),
            settings.tls(),
            maySendSecrets(urls) ? settings.credentials() : Optional.empty()));
  }

  /** If any given endpoint is https, no password or token is sent without TLS. */
  private boolean maySendSecrets(List<MemberUrl> urls) {
    return !secured || urls.stream().allMatch(MemberUrl::isHttps);
  }

  /** Returns the timeout for the next endpoint, or fails if the total timeout has expired. */
  Duration nextTimeout() throws Failure {
    Duration left = Duration.ofNanos(deadlineNanos - System.nanoTime());
    if (left.toMillis() <= 0) {
      throw errorFormat.failure(DEADLINE_EXCEEDED);
    }
    Duration timeout = settings.dialTimeout();
    return timeout.isPositive() && timeout.compareTo(left) < 0 ? timeout : left;
  }
}
