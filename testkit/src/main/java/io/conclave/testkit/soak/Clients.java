package io.conclave.testkit.soak;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthUserAddRequest;
import io.conclave.net.grpc.AuthUserDeleteRequest;
import io.conclave.net.grpc.AuthUserGrantRoleRequest;
import io.conclave.net.grpc.AuthenticateRequest;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.Event;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseKeepAliveResponse;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.LockRequest;
import io.conclave.net.grpc.LockService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.TxnResponse;
import io.conclave.net.grpc.WatchCancelRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The clients of the long run. The amount of their data stays the same, but keys, leases, users and
 * tokens keep getting new names, so that whatever a member remembers for each name shows as growth.
 */
final class Clients implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final int WINDOW_BYTES = 1 << 20;
  private static final int KEYS = 300;
  private static final int PAGE = 20;
  private static final long FIRST_SHORT_WATCH = 100;
  private static final String OBJECTS = "/app/objects/";
  private static final int LASTING_TTL_SECONDS = 120;
  private static final int ABANDONED_TTL_SECONDS = 15;
  private static final WatchCreateRequest ALL_KEYS =
      new WatchCreateRequest().key("/app/").rangeEnd("/app0").prevKv(true);

  /** A connection whose streams and lease last for the whole run. */
  private record Lasting(
      GrpcClient client,
      GrpcStream<WatchResponse> watch,
      WatchedKeys watched,
      GrpcStream<LeaseKeepAliveResponse> renewals,
      long lease) {}

  private final List<URI> members;
  private final List<Lasting> lasting = new ArrayList<>();

  private final long seed;

  /** The probes allow only a second, so none runs while the soak itself pauses a member. */
  final Lock probes = new ReentrantLock(true);

  /** The hashes of the acknowledged keys and values of the objects, by revision. */
  private final Map<Long, Integer> written = new ConcurrentHashMap<>();

  /** The revision of the last acknowledged write of each object. Objects are never deleted. */
  private final Map<String, Long> newest = new ConcurrentHashMap<>();

  /** The values of the writes without a response, which may be applied at any time. */
  private final Set<Bytes> inDoubt = ConcurrentHashMap.newKeySet();

  Clients(List<URI> members, long seed) throws IOException {
    this.seed = new SplittableRandom(seed).nextLong();
    this.members = List.copyOf(members);
    for (URI member : members) {
      GrpcClient client = new GrpcClient(member, TIMEOUT, WINDOW_BYTES);
      logIn(client, "app");
      GrpcStream<WatchResponse> watch = watch(client, ALL_KEYS);
      watch.send(create(new WatchCreateRequest().key("/app/quiet").progressNotify(true)));
      long lease = grant(client, LASTING_TTL_SECONDS);
      lasting.add(
          new Lasting(
              client, watch, new WatchedKeys(), client.open(LeaseService.LEASE_KEEP_ALIVE), lease));
    }
  }

  List<Activity> activities() {
    return List.of(
        new Activity("writes and reads", Duration.ofMillis(100), this::writeAndRead),
        new Activity("lasting streams", Duration.ofSeconds(1), this::useLastingStreams),
        new Activity("short v3 connections", Duration.ofSeconds(1), this::connectWithV3),
        new Activity("short v2 connections", Duration.ofSeconds(2), this::connectWithV2),
        new Activity("changes of users", Duration.ofSeconds(20), this::addAndDeleteUser),
        new Activity("monitoring", Duration.ofSeconds(5), this::monitor));
  }

  /** Updates a key, adds one and deletes an old one. Some values outlive their value file. */
  private void writeAndRead(int round) throws IOException {
    GrpcClient client = lasting.get(round % lasting.size()).client();
    var random = new SplittableRandom(seed + round);
    byte[] bytes = new byte[random.nextInt(1, 8000)];
    random.nextBytes(bytes);
    Bytes value = Bytes.adopt(bytes);
    String key = OBJECTS + random.nextInt(KEYS);
    var older = new DeleteRangeRequest().key(queued(0)).rangeEnd(queued(Math.max(1, round - KEYS)));
    inDoubt.add(value);
    long revision =
        client
            .call(
                KvService.TXN,
                new TxnRequest()
                    .success(
                        List.of(
                            new RequestOp().requestPut(new PutRequest().key(key).value(value)),
                            new RequestOp()
                                .requestPut(new PutRequest().key(queued(round + 1)).value("x")),
                            new RequestOp().requestDeleteRange(older))))
            .headerOrEmpty()
            .revision();
    written.put(revision, Objects.hash(key, value));
    newest.put(key, revision);
    inDoubt.remove(value);
    List<KeyValue> read = client.call(KvService.RANGE, new RangeRequest().key(key)).kvs();
    WrongResponse.check(
        read.size() == 1
            && read.getFirst().key().utf8().equals(key)
            && read.getFirst().modRevision() >= revision,
        key + " lacks the write of revision " + revision);
    checkValue(read.getFirst());
  }

  /**
   * Checks an object. An acknowledged value leaves {@code inDoubt} last, so that is asked first.
   */
  private void checkValue(KeyValue object) {
    boolean isInDoubt = inDoubt.contains(object.value());
    Integer hash = written.get(object.modRevision());
    WrongResponse.check(
        hash == null ? isInDoubt : hash == Objects.hash(object.key().utf8(), object.value()),
        object.key().utf8() + " lacks the value that was written");
  }

  private static String queued(int number) {
    return "/app/queue/%010d/item".formatted(number);
  }

  /** Renews a lease, adds a watch to a stream and cancels it, and checks the events so far. */
  private void useLastingStreams(int round) throws IOException {
    Lasting streams = lasting.get(round % lasting.size());
    streams.renewals().send(new LeaseKeepAliveRequest().id(streams.lease()));
    WrongResponse.check(streams.renewals().next().ttl() > 0, "a renewed lease has expired");
    long id = FIRST_SHORT_WATCH + round;
    GrpcStream<WatchResponse> watch = streams.watch();
    watch.send(create(new WatchCreateRequest().key("/app/watched/" + round).watchId(id)));
    watch.send(new WatchRequest().cancelRequest(new WatchCancelRequest().watchId(id)));
    WatchResponse response = receive(streams);
    while (!response.canceled() || response.watchId() != id) {
      response = receive(streams);
    }
    checkEvents(streams);
  }

  /** Checks the events that the last rounds have left. Call it when the activities have ended. */
  void checkLastEvents() throws IOException {
    for (Lasting streams : lasting) {
      checkEvents(streams);
    }
  }

  /** Lists the keys together with a write, whose event shows that the watch has caught up. */
  private void checkEvents(Lasting streams) throws IOException {
    var all = new RangeRequest().key(ALL_KEYS.key()).rangeEnd(ALL_KEYS.rangeEnd()).keysOnly(true);
    var mark = new RequestOp().requestPut(new PutRequest().key("/app/listed"));
    TxnResponse listing =
        streams
            .client()
            .call(
                KvService.TXN,
                new TxnRequest().success(List.of(mark, new RequestOp().requestRange(all))));
    long revision = listing.headerOrEmpty().revision();
    while (streams.watched().revision() < revision) {
      receive(streams);
    }
    streams.watched().compare(revision, listing.responses().getLast().responseRangeOrEmpty().kvs());
  }

  private WatchResponse receive(Lasting streams) throws IOException {
    WatchResponse response = streams.watch().next();
    WrongResponse.check(
        !response.canceled() || response.watchId() >= FIRST_SHORT_WATCH,
        "a lasting watch has ended: " + response.cancelReason());
    WrongResponse.check(
        response.events().isEmpty() || response.watchId() == 0,
        "a watch of a key that is never written received an event");
    response.events().stream()
        .map(Event::kvOrEmpty)
        .filter(changed -> changed.key().utf8().startsWith(OBJECTS))
        .forEach(this::checkValue);
    streams.watched().receive(response.events());
    return response;
  }

  /** Disconnects with an open watch, a lock, a valid token and usually a lease. */
  private void connectWithV3(int round) throws IOException {
    long begunNanos = System.nanoTime();
    try (var client = new GrpcClient(member(round), TIMEOUT, WINDOW_BYTES)) {
      logIn(client, "app");
      long lease = grant(client, ABANDONED_TTL_SECONDS);
      String key = "/app/services/" + round;
      var put = new PutRequest().key(key).lease(lease);
      long revision = client.call(KvService.PUT, put).headerOrEmpty().revision();
      var replay = watch(client, new WatchCreateRequest().key(key).startRevision(revision));
      client.call(KvService.PUT, put); // Without a second event, a lost one looks like a timeout.
      WatchResponse first = replay.next();
      if (first.compactRevision() > revision) {
        excuseStall(begunNanos);
      }
      WrongResponse.check(
          !first.events().isEmpty()
              && first.events().getFirst().kvOrEmpty().modRevision() == revision,
          "a watch missed " + key);
      client.call(LockService.LOCK, new LockRequest().name("/app/locks/" + round).lease(lease));
      readPage(client);
      if (round % 4 == 0) {
        client.call(LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(lease));
      }
    } catch (GrpcClient.ErrorStatus refused) {
      excuseStall(begunNanos);
      throw refused;
    }
  }

  /**
   * A round that stalls for a whole TTL rightly loses its lease, and then its history and token.
   */
  private static void excuseStall(long begunNanos) throws IOException {
    if (Duration.ofNanos(System.nanoTime() - begunNanos).toSeconds() >= ABANDONED_TTL_SECONDS) {
      throw new IOException("the round took longer than the TTL of its lease");
    }
  }

  private void readPage(GrpcClient client) throws IOException {
    var acknowledged = new TreeMap<>(newest);
    RangeResponse page =
        client.call(KvService.RANGE, new RangeRequest().key(OBJECTS).rangeEnd("/app0").limit(PAGE));
    List<String> keys = page.kvs().stream().map(found -> found.key().utf8()).toList();
    WrongResponse.check(
        page.count() >= acknowledged.size()
            && keys.size() == Math.min(PAGE, page.count())
            && keys.equals(keys.stream().sorted().distinct().toList()),
        "the first page of " + page.count() + " keys is " + keys);
    Map<String, Long> due =
        keys.size() < PAGE ? acknowledged : acknowledged.headMap(keys.getLast(), true);
    due.forEach((key, revision) ->
        WrongResponse.check(
            keys.contains(key) && page.kvs().get(keys.indexOf(key)).modRevision() >= revision,
            "a page lacks the write of " + key + " in revision " + revision));
    page.kvs().stream()
        .filter(found -> found.key().utf8().startsWith(OBJECTS))
        .forEach(this::checkValue);
  }

  /** Writes a key with a TTL, and disconnects from a watch that never gets an event. */
  private void connectWithV2(int round) throws IOException {
    try (var connection = WireConnection.open(member(round), TIMEOUT)) {
      String key = "/v2/keys/app/v2/" + round;
      exchange(connection, WireRequest.form("PUT", key, "value=x&ttl=" + ABANDONED_TTL_SECONDS));
      connection.send(asRoot(WireRequest.get(key + "-absent?wait=true")));
      int status = connection.readHead().status();
      requireSuccess("a v2 watch", status, status == 200 ? "" : connection.readBody().utf8());
    }
  }

  private void addAndDeleteUser(int round) throws IOException {
    try (var client = new GrpcClient(member(round), TIMEOUT, WINDOW_BYTES)) {
      String user = "user" + round;
      logIn(client, "root");
      client.call(
          AuthService.USER_ADD, new AuthUserAddRequest().name(user).password(SoakCluster.PASSWORD));
      client.call(
          AuthService.USER_GRANT_ROLE, new AuthUserGrantRoleRequest().user(user).role("app"));
      logIn(client, user);
      client.call(KvService.PUT, new PutRequest().key("/app/last-user").value(user));
      logIn(client, "root");
      client.call(AuthService.USER_DELETE, new AuthUserDeleteRequest().name(user));
    }
  }

  private void monitor(int round) throws IOException {
    probes.lock();
    try (var connection = WireConnection.open(member(round), TIMEOUT)) {
      checkHealth(connection);
      for (String path : List.of("/metrics", "/readyz", "/v2/stats/cluster")) {
        exchange(connection, WireRequest.get(path));
      }
    } finally {
      probes.unlock();
    }
  }

  /**
   * With etcd 2's conventions, {@code /health} gives no reason. Its duration shows a timeout, and
   * {@code /readyz} names a reason that lasts.
   */
  private static void checkHealth(WireConnection connection) throws IOException {
    long begunNanos = System.nanoTime();
    WireResponse health = connection.exchange(asRoot(WireRequest.get("/health")));
    String why = "";
    if (health.status() != 200) {
      long millis = Duration.ofNanos(System.nanoTime() - begunNanos).toMillis();
      String checks = connection.exchange(asRoot(WireRequest.get("/readyz?verbose"))).text();
      why = " after %d ms, and then /readyz said: %s".formatted(millis, checks.replace('\n', ' '));
    }
    requireSuccess("/health", health.status(), health.text().strip() + why);
  }

  private URI member(int round) {
    return members.get(round % members.size());
  }

  private static void logIn(GrpcClient client, String user) throws IOException {
    var request = new AuthenticateRequest().name(user).password(SoakCluster.PASSWORD);
    client.setHeader("token", client.call(AuthService.AUTHENTICATE, request).token());
  }

  private static long grant(GrpcClient client, int seconds) throws IOException {
    return client.call(LeaseService.LEASE_GRANT, new LeaseGrantRequest().ttl(seconds)).id();
  }

  private static WatchRequest create(WatchCreateRequest request) {
    return new WatchRequest().createRequest(request);
  }

  private static GrpcStream<WatchResponse> watch(GrpcClient client, WatchCreateRequest request)
      throws IOException {
    GrpcStream<WatchResponse> stream =
        client.start(WatchService.WATCH, List.of(create(request)), false);
    WrongResponse.check(!stream.next().canceled(), "a watch was refused");
    return stream;
  }

  private static void exchange(WireConnection connection, WireRequest request) throws IOException {
    WireResponse response = connection.exchange(asRoot(request));
    requireSuccess(request.target(), response.status(), response.text());
  }

  private static void requireSuccess(String request, int status, String body) throws IOException {
    if (WrongResponse.isUnavailableStatus(status, body)) {
      throw new IOException(request + ": " + body);
    }
    WrongResponse.check(status / 100 == 2, request + ": " + status + " " + body);
  }

  private static WireRequest asRoot(WireRequest request) {
    byte[] credentials = ("root:" + SoakCluster.PASSWORD).getBytes(StandardCharsets.UTF_8);
    List<WireHeader> headers = new ArrayList<>(request.headers());
    headers.add(
        new WireHeader(
            "Authorization", "Basic " + Base64.getEncoder().encodeToString(credentials)));
    return new WireRequest(request.method(), request.target(), headers, request.body());
  }

  @Override
  public void close() {
    lasting.forEach(streams -> streams.client().close());
  }
}
