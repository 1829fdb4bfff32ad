package io.conclave.ctl.operator;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v2.KeyCommands;
import io.conclave.ctl.v2.KeyEvent;
import io.conclave.ctl.v2.KeyRequestBuilder;
import io.conclave.net.grpc.AuthRoleGetRequest;
import io.conclave.net.grpc.AuthRoleListRequest;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthUserGetRequest;
import io.conclave.net.grpc.AuthUserListRequest;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.Rpc;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Reads one of the two clusters of {@code compare}, through the APIs that it serves. */
final class ComparedCluster implements AutoCloseable {
  private static final int UNAUTHORIZED = 401;
  private static final int PAGE_KEYS_MIN = 16;
  private static final int PAGE_KEYS_MAX = 1024;
  private static final int PAGE_BYTES = 4 << 20;
  private static final Duration PAGE_TIMEOUT = Duration.ofMinutes(1);
  private static final Bytes ZERO = Bytes.utf8("\0");

  final boolean hasV2;
  final boolean hasV3;

  /** Whether v3 shows the keys of v2 too, as in Conclave. etcd 3 has a store for each API. */
  final boolean hasOneStore;

  private final Cluster cluster;
  private final Client client;
  private final Deque<KeyValue> page = new ArrayDeque<>();
  private Bytes nextKey = ZERO;
  private int pageKeys = PAGE_KEYS_MIN;
  private boolean hasMore = true;

  /** What each API says about a user or a role; empty if that API does not list it. */
  record Account(Optional<String> inV2, Optional<List<String>> inV3) {
    boolean contradicts(Account other) {
      return (inV2.isPresent() && other.inV2.isPresent() && !inV2.equals(other.inV2))
          || (inV3.isPresent() && other.inV3.isPresent() && !inV3.equals(other.inV3));
    }
  }

  ComparedCluster(Cluster cluster) throws Failure {
    this.cluster = cluster;
    cluster.removeDeadline();
    hasV3 = cluster.reportsV3();
    hasV2 = !cluster.lacksV2().orElse(false);
    hasOneStore = cluster.hasOneStore();
    client = cluster.v3Client();
    if (hasV3 && !client.reachesMember()) {
      throw cluster.failure(
          "cannot read the v3 keys, because neither gRPC nor /v3 reaches %s: name a member instead of a proxy"
              .formatted(cluster.list(",")));
    }
  }

  /** Returns whether there may be keys that v3 does not show. */
  boolean hasOwnV2Store() {
    return hasV2 && !hasOneStore;
  }

  StoredKeys v2Keys() throws Failure {
    return new StoredKeys(cluster, hasV2);
  }

  /** Returns the next {@code KeyValue} of v3 in byte order, or empty at the end. */
  Optional<KeyValue> nextV3Key() throws Failure {
    if (hasV3 && hasMore && page.isEmpty()) {
      RangeResponse response =
          call(KvService.RANGE, new RangeRequest().key(nextKey).rangeEnd(ZERO).limit(pageKeys));
      page.addAll(response.kvs());
      hasMore = response.more();
      if (hasMore) {
        nextKey = page.getLast().key().concat(ZERO);
        long bytes = page.stream().mapToLong(kv -> kv.value().length()).sum();
        pageKeys =
            Math.clamp(
                bytes < PAGE_BYTES ? pageKeys * 2 : pageKeys / 2, PAGE_KEYS_MIN, PAGE_KEYS_MAX);
      }
    }
    return Optional.ofNullable(page.poll());
  }

  Optional<Bytes> valueInV3(String key) throws Failure {
    if (!hasV3) {
      return Optional.empty();
    }
    return call(KvService.RANGE, new RangeRequest().key(key)).kvs().stream()
        .findFirst()
        .map(KeyValue::value);
  }

  /** Looks a key up in a separate v2 store. Unlike a listing, this finds hidden keys. */
  Optional<Bytes> valueInOwnV2Store(String key) throws Failure {
    if (!hasOwnV2Store() || !KeyRequestBuilder.isCanonical(key)) {
      return Optional.empty();
    }
    Response response = cluster.send(new KeyRequestBuilder("GET", key).build(), true);
    return response.status() == 200
        ? Optional.of(KeyCommands.event(response))
            .filter(found -> !found.isDirectory())
            .map(KeyEvent::value)
        : Optional.empty();
  }

  /**
   * Returns the users or the roles by name.
   *
   * @param kind {@code user} or {@code role}
   */
  Map<String, Account> accounts(String kind) throws Failure {
    Map<String, Account> all = new TreeMap<>();
    for (Json item : hasV2 ? v2Accounts(kind + "s") : List.<Json>of()) {
      all.put(item.at(kind).text(), new Account(Optional.of(item.toString()), Optional.empty()));
    }
    if (hasV3) {
      boolean isUser = kind.equals("user");
      List<Bytes> names =
          isUser
              ? call(AuthService.USER_LIST, new AuthUserListRequest()).usersBytes()
              : call(AuthService.ROLE_LIST, new AuthRoleListRequest()).rolesBytes();
      for (Bytes name : names) {
        List<String> grants = (isUser ? roles(name) : permissions(name)).sorted().toList();
        all.merge(
            name.utf8(),
            new Account(Optional.empty(), Optional.of(grants)),
            (v2, v3) -> new Account(v2.inV2, v3.inV3));
      }
    }
    return all;
  }

  private Stream<String> roles(Bytes user) throws Failure {
    return call(AuthService.USER_GET, new AuthUserGetRequest().name(user)).roles().stream();
  }

  private Stream<String> permissions(Bytes role) throws Failure {
    if (role.utf8().equals("root")) {
      return Stream.of(); // It may do everything, whatever a version lists for it.
    }
    return call(AuthService.ROLE_GET, new AuthRoleGetRequest().role(role)).perm().stream()
        .map(one ->
            "%d\n%s\n%s"
                .formatted(
                    one.permTypeNumber(),
                    TerminalText.of(one.key()),
                    TerminalText.of(one.rangeEnd())));
  }

  private List<Json> v2Accounts(String what) throws Failure {
    Response response = cluster.send(Request.get("/v2/auth/" + what), true);
    if (response.status() == UNAUTHORIZED) {
      throw cluster.failure("cannot read the " + what + ": compare as root, with --username");
    }
    try {
      return Json.parse(response.body()).at(what).items();
    } catch (IOException noJson) {
      throw cluster.failure("cannot read the " + what + ": status " + response.status());
    }
  }

  private <Q extends Message, R extends Message> R call(Rpc<Q, R> method, Q request)
      throws Failure {
    try {
      return client.call(method, request, PAGE_TIMEOUT);
    } catch (CallFailure failure) {
      boolean isDenied =
          failure.is(EtcdError.PERMISSION_DENIED) || failure.is(EtcdError.USER_EMPTY);
      throw cluster.failure(
          "cannot read %s (%s)%s"
              .formatted(
                  cluster.list(","),
                  failure.text(),
                  isDenied ? ": compare as root, with --username" : ""));
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
