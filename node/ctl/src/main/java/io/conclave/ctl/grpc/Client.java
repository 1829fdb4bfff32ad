package io.conclave.ctl.grpc;

import static io.conclave.ctl.connection.ConnectionSettings.NO_SECRETS_WITHOUT_TLS;

import io.conclave.client.ClusterClient;
import io.conclave.client.ClusterClient.Credentials;
import io.conclave.ctl.connection.CallOptions;
import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthenticateRequest;
import io.conclave.net.grpc.ClusterService;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.Member;
import io.conclave.net.grpc.MemberListRequest;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.grpc.VotersService;
import io.conclave.raft.core.ProposalTracker;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;

/**
 * Sends v3 calls to a cluster. Until the timeout, the endpoints are tried in turn. A call that may
 * have changed something is not sent again, unless a member hands it back. With credentials, the
 * client gets a token and renews it when it expires. Thread-safe.
 */
public final class Client implements AutoCloseable {
  /** The timeout of calls that wait for other clients, such as a lock. */
  public static final Duration NO_TIMEOUT = Duration.ofDays(10_000);

  private static final int HTTP_BYTES_MAX = 16 << 20;
  private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  /** The calls other than reads that have the same effect if they are sent twice. */
  private static final Set<Rpc<?, ?>> REPEATABLE =
      Set.of(AuthService.AUTHENTICATE, MaintenanceService.HASH_KV);

  /** The service whose calls change no keys, leases, users or members. */
  private static final String MAINTENANCE = "etcdserverpb.Maintenance/";

  private static final Set<Rpc<?, ?>> MEMBER_CHANGES =
      Set.of(
          ClusterService.MEMBER_ADD,
          ClusterService.MEMBER_REMOVE,
          ClusterService.MEMBER_UPDATE,
          ClusterService.MEMBER_PROMOTE,
          VotersService.MEMBER_DEMOTE);

  /**
   * With this header, a member that cannot serve hands a call back instead of holding it. The
   * version says that a watch resumes after the revision of a progress notification.
   */
  private static final List<String> TAKES_CALLS_BACK = List.of("client-api-version", "3.6");

  /** One way to send requests, such as {@link #call} or {@link #callAny}. */
  @FunctionalInterface
  public interface Calls {
    <Q extends Message, R extends Message> R call(Rpc<Q, R> method, Q request) throws CallFailure;
  }

  private enum Protocol {
    GRPC,
    JSON
  }

  @FunctionalInterface
  private interface Attempt<T> {
    T on(Channel connection, List<String> metadata) throws CallFailure;
  }

  private final List<Address> addresses = new ArrayList<>();
  private final ConnectionSettings settings;
  private final CallOptions options;
  private final AtomicReference<Channel> idle = new AtomicReference<>();
  private final AtomicLong connectionsOpened = new AtomicLong();

  /** The protocol of each probed endpoint; empty unless {@link #reachesMember} has succeeded. */
  private final Map<Address, Protocol> protocols = new ConcurrentHashMap<>();

  private volatile int current;

  /** Whether no connection has been opened yet; see {@link ConnectionSettings#ofFirstRequest}. */
  private volatile boolean isNew = true;

  /** Whether the calls are meant for one member, so that they wait there. */
  private boolean isForOneMember;

  /** The token; empty if authentication is disabled, and null if none has been requested yet. */
  private volatile String tokenOrNull;

  /** Creates a client. It connects at its first call. */
  public Client(List<String> endpoints, ConnectionSettings settings) throws Failure {

    this.settings = settings;
    this.options = settings.options();
    this.tokenOrNull = options.token().isEmpty() ? null : options.token();
    for (String endpoint : endpoints) {
      try {
        addresses.add(Address.parse(endpoint, settings.tlsByDefault()));
      } catch (IllegalArgumentException invalid) {
        throw new Failure(
            Failure.REFUSED,
            "Error: cannot use the endpoint '" + endpoint + "': " + invalid.getMessage());
      }
    }
  }

  /** Returns the endpoints as the user wrote them. */
  public List<String> endpoints() {
    return addresses.stream().map(Address::text).toList();
  }

  public ConnectionSettings settings() {
    return settings;
  }

  /** Returns a number that rises with each new connection, which may reach another server. */
  public long connectionsOpened() {
    return connectionsOpened.get();
  }

  /** Returns a new client that begins at the same endpoint. The caller closes it. */
  public Client withTls(Optional<SSLContext> tls) throws Failure {
    var copy = new Client(endpoints(), settings.withTls(tls));
    copy.current = current;
    return copy;
  }

  /**
   * Returns a new client with the same token, which begins at the endpoint with this index, modulo
   * their number. The caller closes it.
   */
  public Client startingAt(int index) throws Failure {
    var copy = new Client(endpoints(), settings);
    copy.current = index % addresses.size();
    copy.tokenOrNull = tokenOrNull;
    return copy;
  }

  /**
   * Returns a new client with the same login, which refuses larger responses. The caller closes it.
   */
  public Client receivingAtMost(long bytes) throws Failure {
    long given = options.responseBytesMax();
    var limited =
        new CallOptions(
            options.token(), options.requestBytesMax(), given > 0 ? Math.min(given, bytes) : bytes);
    var copy = new Client(endpoints(), settings.withOptions(limited));
    copy.current = current;
    copy.tokenOrNull = tokenOrNull;
    return copy;
  }

  /** Returns an anonymous HTTP client for the endpoint in use; empty for a Unix socket. */
  public Optional<ClusterClient> http() {
    Address address = addresses.get(current);
    if (address.port() == Address.UNIX) {
      return Optional.empty();
    }

    return Optional.of(
        new ClusterClient(
            List.of(address.url()),
            new ClusterClient.Settings(
                settings.dialTimeout(),
                settings.commandTimeout(),
                HTTP_BYTES_MAX,
                settings.tls(),
                Optional.empty())));
  }

  /** Returns a new client with the same settings for one endpoint. The caller closes it. */
  public Client at(String endpoint) throws Failure {
    var one = new Client(List.of(endpoint), settings);
    one.isForOneMember = true;
    if (settings.hasSecret() && !maySendSecrets(one.addresses.getFirst())) {
      throw new CallFailure(Code.UNAVAILABLE, NO_SECRETS_WITHOUT_TLS);
    }
    return one;
  }

  /**
   * Returns whether v3 reaches a member. Unlike a call, this tries each endpoint only once. After a
   * success, the client uses the JSON gateway at endpoints that do not pass on gRPC.
   */
  public boolean reachesMember() {
    for (int index = 0; index < addresses.size(); index++) {
      current = index;
      try {
        probe(addresses.get(index), timeToConnect(settings.commandTimeout()));
        return true;
      } catch (IOException unreachable) {
        // Try the next endpoint.
      }
    }
    return false;
  }

  /**
   * Appends the client URLs of the members to the endpoints, if they use TLS as the present one
   * does. Call it before other threads use this client.
   */
  public void addPublishedEndpoints() throws CallFailure {
    List<Member> members = call(ClusterService.MEMBER_LIST, new MemberListRequest()).members();
    boolean usesTls = addresses.get(current).usesTls();
    members.stream()
        .flatMap(member -> member.clientUrls().stream())
        .filter(
            url -> url.startsWith(usesTls ? "https://" : "http://") && !endpoints().contains(url))
        .forEach(url -> addresses.add(Address.parse(url, usesTls)));
  }

  /** Returns whether a member responds to gRPC at the first endpoint. */
  public boolean reachesMemberByGrpc() {
    try {
      long deadlineNanos = System.nanoTime() + settings.commandTimeout().toNanos();
      probe(
          Connection.open(addresses.getFirst(), settings, settings.commandTimeout()),
          deadlineNanos);
      return true;
    } catch (IOException noGrpc) {
      return false;
    }
  }

  /** Records the first protocol in which a member responds at the address. */
  private void probe(Address address, Duration timeout) throws IOException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    try {
      probe(Connection.open(address, settings, timeout), deadlineNanos);
      protocols.put(address, Protocol.GRPC);
    } catch (IOException noGrpc) {
      if (address.port() == Address.UNIX || System.nanoTime() - deadlineNanos >= 0) {
        throw noGrpc;
      }
      probe(new GatewayChannel(address, settings), deadlineNanos);
      protocols.put(address, Protocol.JSON);
    }
  }

  private void probe(Channel channel, long deadlineNanos) throws IOException {
    var timer = channel.failAfter(Duration.ofNanos(extended(deadlineNanos) - System.nanoTime()));
    try (channel) {
      // A member refuses the missing key without a quorum or credentials.
      unary(channel, KvService.RANGE, new RangeRequest(), List.of());
    } catch (CallFailure refused) {
      if (!EtcdError.isOfStore(refused.description())) {
        throw new IOException(refused.description(), refused);
      }
    } finally {
      timer.complete(false);
    }
  }

  /** Sends a request and returns its response, within {@code --command-timeout}. */
  public <Q extends Message, R extends Message> R call(Rpc<Q, R> call, Q request)
      throws CallFailure {
    return call(call, request, settings.commandTimeout());
  }

  /** Sends a request and returns its response, within {@code timeout}. */
  public <Q extends Message, R extends Message> R call(Rpc<Q, R> call, Q request, Duration timeout)
      throws CallFailure {

    boolean repeatable = call.isRead() || REPEATABLE.contains(call);
    return attempt(
        call,
        timeout,
        repeatable,
        (connection, metadata) -> unary(connection, call, request, metadata));
  }

  /**
   * Like {@link #call(Rpc, Message)}, but returns empty if the cluster responds with {@code
   * expected}.
   */
  public <Q extends Message, R extends Message> Optional<R> callUnless(
      EtcdError expected, Rpc<Q, R> call, Q request) throws CallFailure {
    try {
      return Optional.of(call(call, request));
    } catch (CallFailure failure) {
      if (failure.is(expected)) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  /**
   * Sends a request that does no harm if it is repeated, and returns its first response. Each
   * endpoint has only the dial timeout to respond, so that a frozen member costs little time.
   */
  public <Q extends Message, R extends Message> R callAny(Rpc<Q, R> call, Q request)
      throws CallFailure {
    Duration timeout =
        settings.dialTimeout().isPositive() ? settings.dialTimeout() : settings.commandTimeout();
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    Duration forResponse = isNew ? ConnectionSettings.ofFirstRequest(timeout) : timeout;
    int first = current;
    for (int tries = 1; ; tries++) {
      try {
        if (!call.streams()) {
          return call(call, request, timeout);
        }
        try (var stream = open(call, request, timeout)) {
          return stream
              .next(forResponse)
              .orElseThrow(() -> new CallFailure(Code.UNAVAILABLE, "the member ended the stream"));
        }
      } catch (CallFailure failure) {
        boolean goesOn = failure.isHandedBack() && System.nanoTime() - deadlineNanos < 0;
        if (!failure.isTemporary() || (tries >= addresses.size() && !goesOn)) {
          throw failure;
        }
        current = (first + tries) % addresses.size();
      }
    }
  }

  /**
   * Sends a read, and passes on its responses as they arrive. Each has {@code --command-timeout}.
   * Other endpoints are tried only until the first response, so that none is passed on twice.
   */
  public <Q extends Message, R extends Message> void read(
      Rpc<Q, R> call, Q request, Consumer<R> receiver) throws CallFailure {
    record Begun<T extends Message>(CallStream<?, T> stream, Optional<T> first) {}
    Duration timeout = settings.commandTimeout();
    Begun<R> begun =
        attempt(
            call,
            timeout,
            true,
            (connection, metadata) -> {
              var stream = new CallStream<>(connection, call, metadata, options);
              stream.send(request, true);
              return new Begun<>(stream, stream.next());
            });
    try (var stream = begun.stream()) {
      for (Optional<R> next = begun.first(); next.isPresent(); next = stream.next(timeout)) {
        receiver.accept(next.get());
      }
    }
  }

  /**
   * Starts a streaming call with its first request. Only connecting is limited by {@code
   * --command-timeout}. The caller closes the stream, and reports its failure to {@link #recover}
   * before it opens another.
   */
  public <Q extends Message, R extends Message> CallStream<Q, R> open(Rpc<Q, R> call, Q request)
      throws CallFailure {
    return open(call, request, settings.commandTimeout());
  }

  <Q extends Message, R extends Message> CallStream<Q, R> open(
      Rpc<Q, R> call, Q request, Duration timeout) throws CallFailure {

    return attempt(
        call,
        timeout,
        true,
        (connection, common) -> {
          List<String> metadata = new ArrayList<>(common);
          boolean isLong = call.clientStreams();
          if (isLong) {
            metadata.addAll(List.of("hasleader", "true")); // fails at a member that is cut off
          }
          var stream = new CallStream<>(connection, call, metadata, options);
          stream.send(request, !isLong);
          return stream;
        });
  }

  /**
   * Prepares for another attempt after a stream has failed: chooses the next endpoint or drops the
   * token, and pauses.
   *
   * @throws CallFailure the given failure, if another attempt would not help
   */
  public void recover(CallFailure failure) throws CallFailure {
    if (failure.isAboutToken() && settings.credentials().isPresent()) {
      tokenOrNull = null;
    } else if (failure.isTemporary() && !Thread.currentThread().isInterrupted()) {
      current = (current + 1) % addresses.size();
      close();
    } else {
      throw failure;
    }
    Console.pause(RETRY_PAUSE);
  }

  private <T> T attempt(Rpc<?, ?> call, Duration timeout, boolean repeatable, Attempt<T> attempt)
      throws CallFailure {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    Map<Address, String> problems = new LinkedHashMap<>();
    boolean renewed = false;
    boolean wasHandedBack = false;
    int first = current;
    for (int tries = 0; ; tries++) {
      int index = (first + tries) % addresses.size();
      if (tries > 0 && index == first) {
        Console.pause(RETRY_PAUSE);
      }
      Duration left = Duration.ofNanos(deadlineNanos - System.nanoTime());
      if (!left.isPositive() || Thread.currentThread().isInterrupted()) {
        throw timedOut(problems);
      }
      Channel connection;
      try {
        connection = connect(addresses.get(index), left);
      } catch (IOException failed) {
        problems.putIfAbsent(
            addresses.get(index), addresses.get(index).text() + ": " + failed.getMessage());
        if (isNew && tries == 0 && addresses.size() > 1) {
          deadlineNanos = extended(deadlineNanos); // the start may have used up the others' time
        }
        continue;
      }
      if (isNew) {
        isNew = false;
        deadlineNanos = extended(deadlineNanos);
      }
      current = index;
      settings
          .debug()
          .ifPresent(log -> log.println(addresses.get(index).text() + ": " + call.path()));
      var timer = connection.failAfter(Duration.ofNanos(deadlineNanos - System.nanoTime()));
      boolean sent = false;
      List<String> headers = takesCallBack(left, timeout) ? TAKES_CALLS_BACK : List.of();
      try {
        authenticate(connection, headers);
        sent = true;
        T result = attempt.on(connection, withToken(headers));
        if (!call.streams()) {
          keep(connection);
        }
        return result;
      } catch (CallFailure failure) {
        sent &= connection.mayHaveSent();
        connection.close();
        if (failure.isAboutToken() && settings.credentials().isPresent() && !renewed) {
          tokenOrNull = null;
          renewed = true;
        } else if (failure.isHandedBack()) {
          wasHandedBack = true;
          problems.put(connection.address(), addresses.get(index).text() + ": " + failure.text());
        } else if (failure.code() == Code.UNAVAILABLE && (repeatable || !sent)
            || failure.is(EtcdError.NOT_FOR_LEARNER) && addresses.size() > 1) {
          problems.put(
              connection.address(), addresses.get(index).text() + ": " + failure.description());
        } else {
          current = failure.isTemporary() ? (index + 1) % addresses.size() : index;
          CallFailure last = failure;
          if (wasHandedBack && failure.code() == Code.DEADLINE_EXCEEDED) {
            problems.putIfAbsent(connection.address(), failure.detail());
            last = timedOut(problems);
          }
          boolean isChange = !repeatable && !call.path().startsWith(MAINTENANCE);
          throw sent && isChange ? last.ofChange(doubtAbout(call)) : last;
        }
      } finally {
        timer.complete(false);
      }
    }
  }

  private static String doubtAbout(Rpc<?, ?> change) {
    return MEMBER_CHANGES.contains(change)
        ? ProposalTracker.Failure.CHANGE_UNKNOWN
        : "the change may have been made, or may still take effect";
  }

  /** Returns a deadline that leaves a first request its least time. */
  private static long extended(long deadlineNanos) {
    long now = System.nanoTime();
    Duration left = Duration.ofNanos(Math.max(1, deadlineNanos - now));
    return now + ConnectionSettings.ofFirstRequest(left).toNanos();
  }

  /**
   * A single endpoint may be a balancer, which chooses again for each connection. If it is a member
   * instead, the second half of the time is better spent waiting there: a member that is behind may
   * yet respond, and one with a full disk names that cause.
   */
  private boolean takesCallBack(Duration left, Duration timeout) {
    Duration spent = timeout.minus(left); // dividedBy would initialize BigDecimal (ADR 5)
    return addresses.size() > 1 || (!isForOneMember && left.compareTo(spent) > 0);
  }

  private CallFailure timedOut(Map<Address, String> problems) {
    // etcdctl authenticates while it connects, and has a status of its own for that step.
    boolean connecting = settings.credentials().isPresent() && tokenOrNull == null;
    return new CallFailure(
        connecting ? Failure.NO_CONNECTION : Failure.REFUSED,
        Code.DEADLINE_EXCEEDED,
        CallFailure.DEADLINE_EXCEEDED,
        String.join("\n", problems.values()));
  }

  private Channel connect(Address address, Duration left) throws IOException {
    Channel kept = idle.getAndSet(null);
    if (kept != null && kept.isUsable() && kept.address() == address) {
      return kept;
    }
    if (kept != null) {
      kept.close();
    }
    connectionsOpened.incrementAndGet();
    Duration timeout = timeToConnect(left);
    boolean probes = !protocols.isEmpty(); // hashing a record would link a call site (ADR 5)
    if (probes && !protocols.containsKey(address)) {
      probe(address, timeout);
    }
    return probes && protocols.get(address) == Protocol.JSON
        ? new GatewayChannel(address, settings)
        : Connection.open(address, settings, timeout);
  }

  /** A silent endpoint must leave time for the others. */
  private Duration timeToConnect(Duration left) {
    Duration dial = settings.dialTimeout();
    return addresses.size() > 1 && dial.isPositive() && dial.compareTo(left) < 0 ? dial : left;
  }

  private void keep(Channel connection) {
    if (!idle.compareAndSet(null, connection)) {
      connection.close();
    }
  }

  private void authenticate(Channel connection, List<String> headers) throws CallFailure {
    if (settings.hasSecret() && !maySendSecrets(connection.address())) {
      throw new CallFailure(Code.UNAVAILABLE, NO_SECRETS_WITHOUT_TLS);
    }
    if (tokenOrNull != null || settings.credentials().isEmpty()) {
      return;
    }
    Credentials user = settings.credentials().get();
    AuthenticateRequest request =
        new AuthenticateRequest()
            .name(Words.bytes(user.user()))
            .password(Words.bytes(user.password()));
    try {
      tokenOrNull = unary(connection, AuthService.AUTHENTICATE, request, headers).token();
    } catch (CallFailure failure) {
      if (failure.is(EtcdError.AUTH_NOT_ENABLED)) {
        tokenOrNull = "";
      } else {
        throw new CallFailure(
            Failure.NO_CONNECTION, failure.code(), failure.description(), failure.detail());
      }
    }
  }

  private boolean maySendSecrets(Address address) {
    return address.usesTls() || addresses.stream().noneMatch(Address::usesTls);
  }

  private List<String> withToken(List<String> headers) {
    String token = tokenOrNull;
    List<String> all = new ArrayList<>(headers);
    if (token != null && !token.isEmpty()) {
      all.addAll(List.of("token", token));
    }
    return all;
  }

  private <Q extends Message, R extends Message> R unary(
      Channel connection, Rpc<Q, R> call, Q request, List<String> metadata) throws CallFailure {
    var stream = new CallStream<>(connection, call, metadata, options);
    stream.send(request, true);
    Optional<R> response = stream.next();
    if (response.isEmpty() || stream.next().isPresent()) {
      throw new CallFailure(Code.INTERNAL, "the server did not send exactly one response");
    }
    return response.get();
  }

  /** Closes the idle connection. A later call connects again. */
  @Override
  public void close() {
    Channel kept = idle.getAndSet(null);
    if (kept != null) {
      kept.close();
    }
  }
}
