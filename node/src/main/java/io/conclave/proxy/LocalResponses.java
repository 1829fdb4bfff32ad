package io.conclave.proxy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.net.http.ClientAddress;
import io.conclave.net.http.HostCheck;
import io.conclave.net.http.HostWhitelist;
import io.conclave.net.wire.Head;
import io.conclave.net.wire.Header;
import io.conclave.proxy.Endpoints.Endpoint;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Builds the responses that the proxy sends without contacting a member (spec v2-cluster §16), adds
 * CORS headers, and keeps the proxy's metrics. Thread-safe.
 */
final class LocalResponses {
  private static final String JSON = "application/json";
  private static final String TEXT = "text/plain; charset=utf-8";
  private static final String METRICS = "text/plain; version=0.0.4";
  private static final String ANY = "*";
  private static final Pattern WEB_SOCKET = Pattern.compile("(?im)^upgrade:.*\\bwebsocket\\b");

  private static final HttpResponseStatus LOOP_DETECTED =
      new HttpResponseStatus(508, "Loop Detected");

  /**
   * The methods that get their own metric label. Others share one, which bounds the number of
   * metrics.
   */
  private static final Set<String> METHODS =
      Set.of("GET", "HEAD", "PUT", "POST", "DELETE", "OPTIONS");

  private final boolean readOnly;
  private final Set<String> origins;
  private final HostWhitelist hosts;
  private final String via;
  private final Supplier<List<Endpoint>> endpoints;
  private final Map<String, LongAdder> counted = new ConcurrentHashMap<>();

  /**
   * @param via the name of this proxy in {@code Via} headers, used to detect loops
   */
  LocalResponses(
      boolean readOnly,
      List<String> origins,
      HostWhitelist hosts,
      String via,
      Supplier<List<Endpoint>> endpoints) {
    this.readOnly = readOnly;
    this.origins = Set.copyOf(origins);
    this.hosts = hosts;
    this.via = via;
    this.endpoints = endpoints;
  }

  String via() {
    return "1.1 " + via;
  }

  /** Returns the proxy's own response to a request, or empty if the request must be forwarded. */
  Optional<ProxyResponse> responseTo(Head request, ClientAddress client) {
    count("etcd_proxy_requests_total", request.method(), "");
    Optional<String> refusal = HostCheck.refusal(hosts, request.host(), client);
    if (refusal.isPresent()) {
      return Optional.of(error(HttpResponseStatus.MISDIRECTED_REQUEST, refusal.get()));
    }
    boolean isGet = request.method().equals("GET");
    if (readOnly && !isGet) {
      return Optional.of(of(HttpResponseStatus.NOT_IMPLEMENTED, "", ""));
    }
    if (request.method().equals("OPTIONS")) {
      return Optional.of(of(HttpResponseStatus.OK, "", ""));
    }
    if (request.method().equals("CONNECT")) {
      return Optional.of(
          methodNotAllowed()); // a member's 200 would turn the connection into a tunnel
    }
    String target = request.target();
    if (isGet && target.startsWith("/v3") && WEB_SOCKET.matcher(request.lines()).find()) {
      return Optional.of(
          error(
              HttpResponseStatus.NOT_IMPLEMENTED,
              "WebSocket connections are not forwarded: connect to a member, or use POST or gRPC"));
    }
    int query = target.indexOf('?');
    switch (query < 0 ? target : target.substring(0, query)) {
      case "/v2/config/local/proxy" -> {
        return Optional.of(isGet ? endpoints() : methodNotAllowed());
      }
      case "/metrics" -> {
        return Optional.of(of(HttpResponseStatus.OK, METRICS, metrics()));
      }
      default -> {
        return request.lines().contains(via)
            ? Optional.of(error(LOOP_DETECTED, "the members' client URLs lead back to this proxy"))
            : Optional.empty();
      }
    }
  }

  private ProxyResponse endpoints() {
    String urls =
        Endpoints.urls(endpoints.get()).stream()
            .map(url -> '"' + url + '"')
            .collect(Collectors.joining(",", "{\"endpoints\":[", "]}\n"));
    return of(HttpResponseStatus.OK, TEXT, urls);
  }

  private static ProxyResponse methodNotAllowed() {
    ProxyResponse response =
        of(HttpResponseStatus.METHOD_NOT_ALLOWED, TEXT, "Method Not Allowed\n");
    response.headers().set("Allow", "GET").set("X-Content-Type-Options", "nosniff");
    return response;
  }

  /** Builds the error for a request to which no member responded. */
  ProxyResponse noMemberResponded(String method, int tried) {
    boolean none = tried == 0;
    count(
        "etcd_proxy_dropped_total",
        method,
        ",proxying_error=\"" + (none ? "zero_endpoints" : "failed_sending_request") + "\"");
    return none
        ? error(HttpResponseStatus.SERVICE_UNAVAILABLE, "zero endpoints currently available")
        : error(
            HttpResponseStatus.BAD_GATEWAY,
            "unable to get response from " + tried + " endpoint(s)");
  }

  /** Builds the response to a client beyond the connection limit. It closes the connection. */
  static ProxyResponse tooMany(int connectionsMax) {
    String text = "too many connections, the limit is " + connectionsMax + "\n";
    ProxyResponse response = of(HttpResponseStatus.SERVICE_UNAVAILABLE, TEXT, text);
    response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    return response;
  }

  private static ProxyResponse error(HttpResponseStatus status, String text) {
    return of(status, JSON, "{\"message\":\"proxy: " + text + "\"}");
  }

  private static ProxyResponse of(HttpResponseStatus status, String type, String body) {
    HttpHeaders headers = new DefaultHttpHeaders();
    if (!type.isEmpty()) {
      headers.set(HttpHeaderNames.CONTENT_TYPE, type);
    }
    return new ProxyResponse(
        status, headers, ByteBuffer.wrap(body.getBytes(UTF_8)), Optional.empty());
  }

  /** Whether the request has an {@code Origin} header that {@code --cors} allows. */
  boolean allows(Head request) {
    return request.headers().containsKey(Header.ORIGIN)
        && (origins.contains(ANY) || origins.contains(request.headers().get(Header.ORIGIN)));
  }

  /**
   * Counts a response, whether local or forwarded, and sets the headers that {@code --cors}
   * requires, replacing those of the member (§12).
   */
  void complete(Head request, ProxyResponse response) {
    count("etcd_proxy_handled_total", request.method(), ",code=\"" + response.status() + "\"");
    if (origins.contains(ANY) || allows(request)) {
      String origin = origins.contains(ANY) ? ANY : request.headers().get(Header.ORIGIN);
      response
          .headers()
          .set("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE")
          .set("Access-Control-Allow-Origin", origin)
          .set("Access-Control-Allow-Headers", "accept, content-type, authorization");
    }
  }

  /**
   * @param more further labels, which follow the method label
   */
  private void count(String name, String method, String more) {
    String known = METHODS.contains(method) ? method : "other";
    String sample = name + "{method=\"" + known + "\"" + more + "}";
    counted.computeIfAbsent(sample, first -> new LongAdder()).increment();
  }

  /** Returns the metrics in Prometheus's text format, version 0.0.4. */
  private String metrics() {
    StringBuilder text = new StringBuilder();
    String last = "";
    for (Map.Entry<String, LongAdder> sample : new TreeMap<>(counted).entrySet()) {
      String name = sample.getKey().substring(0, sample.getKey().indexOf('{'));
      if (!name.equals(last)) {
        text.append("# TYPE ").append(name).append(" counter\n");
        last = name;
      }
      text.append(sample.getKey()).append(' ').append(sample.getValue().sum()).append('\n');
    }
    return text.toString();
  }
}
