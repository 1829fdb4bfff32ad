package io.conclave.testkit.golden;

import io.conclave.base.Bytes;
import io.conclave.testkit.golden.GoldenStep.Comparison;
import io.conclave.testkit.golden.GoldenStep.Request;
import io.conclave.testkit.wire.ConnectionDropped;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHead;
import io.conclave.testkit.wire.WireHeader;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Executes the steps of one recording and returns their results, with placeholders. */
final class GoldenPlayer implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int POLL_MILLIS = 5;

  /**
   * Each step takes this long, so that keys with equal TTLs expire in the order of their writes.
   */
  private static final Duration STEP = Duration.ofMillis(1);

  /** The recorded TTLs have counted this much for a restart. */
  private static final Duration RESTART = Duration.ofSeconds(1);

  /** No recording waits longer at a watch for a key to expire. */
  private static final Duration UNTIL_EXPIRY = Duration.ofSeconds(1);

  /**
   * How long to wait for an event that etcd sent twice, and that must come only once. A copy that
   * came later would fail the next step of its connection.
   */
  private static final Duration UNTIL_REPETITION = Duration.ofMillis(500);

  private static final Pattern METRIC_TYPE =
      Pattern.compile("^# TYPE (etcd_\\S+) (\\S+)", Pattern.MULTILINE);

  /** The headers that recordings have; all others are the server's own affair. */
  private static final Set<String> SIGNIFICANT =
      Set.of(
          "content-type",
          "x-etcd-cluster-id",
          "x-etcd-index",
          "x-raft-index",
          "x-raft-term",
          "allow",
          "location",
          "x-content-type-options",
          "www-authenticate",
          "access-control-allow-origin",
          "access-control-allow-methods",
          "access-control-allow-headers",
          "x-server-version");

  private final ServerUnderTest server;
  private final Placeholders placeholders;
  private final Restarter restarter;
  private final Map<String, OpenBody> open = new HashMap<>();
  private final Set<String> awaitedExpiries = new HashSet<>();

  /** The recorded body of each connection's previous read. */
  private final Map<String, Optional<String>> lastRead = new HashMap<>();

  /** Restarts the server and waits until it is ready. */
  interface Restarter {
    void restart(boolean kill) throws IOException, InterruptedException;
  }

  GoldenPlayer(ServerUnderTest server, Placeholders placeholders, Restarter restarter) {
    this.server = server;
    this.placeholders = placeholders;
    this.restarter = restarter;
  }

  /** The result of a step, and its problems that placeholders would hide. */
  record Played(StepResult answer, List<String> complaints) {
    static Played of(StepResult answer) {
      return new Played(answer, List.of());
    }
  }

  /**
   * Executes one step. Returns empty for steps that have no response.
   *
   * @param differs whether the step is listed as different from the recording
   */
  Optional<Played> play(GoldenStep step, boolean differs) throws IOException, InterruptedException {
    server.elapse(STEP);
    return switch (step) {
      case GoldenStep.Exchange exchange -> Optional.of(exchange(exchange, differs));
      case GoldenStep.Open opening when opening.expected().isEmpty() -> {
        openWaiting(opening);
        yield Optional.empty();
      }
      case GoldenStep.Open opening -> Optional.of(Played.of(open(opening)));
      case GoldenStep.Read read -> Optional.of(Played.of(read(read, differs)));
      case GoldenStep.Silent silent -> {
        server.elapse(silent.patience());
        boolean isSilent = opened(silent.connection()).isSilent(silent.patience());
        yield Optional.of(Played.of(StepResult.of("silent", Boolean.toString(isSilent))));
      }
      case GoldenStep.Close close -> {
        opened(close.connection()).close();
        open.remove(close.connection());
        yield Optional.empty();
      }
      case GoldenStep.Sleep sleep -> {
        server.sleep(sleep.pause());
        yield Optional.empty();
      }
      case GoldenStep.Restart restart -> {
        restarter.restart(restart.kill());
        server.elapse(RESTART);
        yield Optional.empty();
      }
    };
  }

  @Override
  public void close() {
    open.values().forEach(OpenBody::close);
  }

  private Played exchange(GoldenStep.Exchange step, boolean differs) throws IOException {
    Request request = step.request();
    Optional<Duration> limit =
        request.timeout().filter(unused -> step.answer().isTimeout() != differs);
    Instant sent = server.now();
    WireResponse response;
    try {
      response = WireConnection.exchange(base(request), wire(request), limit.orElse(TIMEOUT));
    } catch (SocketTimeoutException e) {
      if (limit.isEmpty()) {
        throw e;
      }
      return Played.of(StepResult.of("noAnswer", "true"));
    } catch (ConnectionDropped | SocketException e) {
      server.requireAlive();
      return Played.of(StepResult.of("dropped", "true"));
    }
    String body = decode(response.body());
    List<String> complaints =
        step.comparison() == Comparison.WHOLE && !request.path().contains("wait")
            ? ExpirationCheck.complaints(body, sent, server.now())
            : List.of();
    boolean hasBody = !request.method().equals("HEAD") && step.comparison() == Comparison.WHOLE;
    StepResult answer =
        new StepResult(
            facts(response.head()),
            headers(response.head()),
            hasBody
                ? Optional.of(new BodyNormalizer(placeholders, request).normalize(body))
                : Optional.empty(),
            summary(step.comparison(), body));
    return new Played(answer, complaints);
  }

  private StepResult open(GoldenStep.Open step) throws IOException {
    WireConnection connection = WireConnection.open(base(step.request()), TIMEOUT);
    open.put(step.connection(), new OpenBody(connection, step.request(), true));
    connection.send(wire(step.request()));
    WireHead head = connection.readHead();
    return new StepResult(facts(head), headers(head), Optional.empty(), Optional.empty());
  }

  /** Returns when the server has registered the watch, or has responded. */
  private void openWaiting(GoldenStep.Open step) throws IOException, InterruptedException {
    var deadline = Deadline.after(TIMEOUT);
    // A watch that has just ended may still be counted.
    while (watchers() > open.values().stream().filter(body -> !body.hasHead()).count()
        && !deadline.hasPassed()) {
      Thread.sleep(POLL_MILLIS);
    }
    long before = watchers();
    WireConnection connection = WireConnection.open(base(step.request()), TIMEOUT);
    open.put(step.connection(), new OpenBody(connection, step.request(), false));
    connection.send(wire(step.request()));
    while (watchers() == before && !connection.hasResponse() && !deadline.hasPassed()) {
      Thread.sleep(POLL_MILLIS);
    }
  }

  private long watchers() throws IOException {
    WireRequest stats = WireRequest.get("/v2/stats/store");
    String body = WireConnection.exchange(server.clientUrl(), stats, TIMEOUT).body().utf8();
    return JsonParser.parse(body) instanceof Json.Obj counters
        ? counters.find("watchers").map(count -> Long.parseLong(count.text())).orElse(0L)
        : 0;
  }

  private StepResult read(GoldenStep.Read step, boolean differs) throws IOException {
    StepResult recorded = step.answer();
    if (recorded.isExpiry() && awaitedExpiries.add(recorded.body().orElseThrow())) {
      server.elapse(UNTIL_EXPIRY);
    }
    Duration patience = recorded.isTimeout() != differs ? step.patience() : TIMEOUT;
    boolean repeats = recorded.body().equals(lastRead.put(step.connection(), recorded.body()));
    if (repeats && differs && !recorded.isTimeout()) {
      patience = UNTIL_REPETITION;
    }
    OpenBody body = opened(step.connection());
    try {
      if (!body.hasHead()) {
        WireResponse response = body.readWhole(patience);
        BodyNormalizer normalizer = new BodyNormalizer(placeholders, body.request());
        return new StepResult(
            facts(response.head()),
            headers(response.head()),
            Optional.of(normalizer.normalize(decode(response.body()))),
            Optional.empty());
      }
      OpenBody.Line line =
          body.readLine(patience, !differs && "true".equals(recorded.facts().get("ended")));
      BodyNormalizer normalizer = new BodyNormalizer(placeholders, body.request());
      return StepResult.line(normalizer.normalize(decode(line.bytes())), line.ended());
    } catch (SocketTimeoutException e) {
      return StepResult.of("error", "timeout");
    }
  }

  private OpenBody opened(String name) throws IOException {
    OpenBody body = open.get(name);
    if (body == null) {
      throw new IOException(name + " is not open");
    }
    return body;
  }

  private URI base(Request request) {
    return request.toPeer() ? server.peerUrl() : server.clientUrl();
  }

  private WireRequest wire(Request request) {
    List<WireHeader> headers =
        request.headers().stream()
            .map(header -> new WireHeader(header.name(), placeholders.fill(header.value())))
            .toList();
    Optional<Bytes> body =
        request.bytes().or(() -> request.body().map(placeholders::fill).map(Bytes::utf8));
    if (request.times() > 0) {
      Bytes repeated = Bytes.utf8(request.piece().repeat(request.times()));
      body = Optional.of(body.orElse(Bytes.EMPTY).concat(repeated));
    }
    return new WireRequest(request.method(), placeholders.fill(request.path()), headers, body);
  }

  private static SortedMap<String, String> facts(WireHead head) {
    return new TreeMap<>(Map.of("status", Integer.toString(head.status())));
  }

  private SortedMap<String, String> headers(WireHead head) {
    SortedMap<String, String> headers = new TreeMap<>();
    for (WireHeader header : head.headers()) {
      String name = header.name().toLowerCase(Locale.ROOT);
      if (SIGNIFICANT.contains(name)) {
        String value = placeholders.header(name, header.value());
        headers.merge(name, value, (first, next) -> first + ", " + next);
      }
    }
    return headers;
  }

  private static Optional<SortedSet<String>> summary(Comparison comparison, String body) {
    return switch (comparison) {
      case WHOLE, STATUS -> Optional.empty();
      case KEYS -> Optional.of(names(body));
      case METRIC_NAMES ->
          Optional.of(
              METRIC_TYPE
                  .matcher(body)
                  .results()
                  .map(type -> type.group(1) + " " + type.group(2))
                  .collect(Collectors.toCollection(TreeSet::new)));
    };
  }

  private static SortedSet<String> names(String body) {
    try {
      return JsonParser.parse(body) instanceof Json.Obj object
          ? object.members().stream()
              .map(Json.Member::name)
              .collect(Collectors.toCollection(TreeSet::new))
          : new TreeSet<>();
    } catch (IllegalArgumentException e) {
      return new TreeSet<>(Set.of("not JSON: " + e.getMessage()));
    }
  }

  /** No recording has a body that is not UTF-8, so none may become equal to one by repair. */
  private static String decode(Bytes body) {
    try {
      return StandardCharsets.UTF_8
          .newDecoder()
          .decode(ByteBuffer.wrap(body.unsafeArray()))
          .toString();
    } catch (CharacterCodingException e) {
      return "not UTF-8: " + body.utf8();
    }
  }
}
