package io.conclave.ctl.v2;

import static io.conclave.ctl.v2.V3Gateway.encode;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.client.Exchange;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Json;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A key with a lease in the queue that v3 clients use for a lock: the keys that begin with its name
 * and a slash. It is needed if v2 can't name these keys, as for {@code mylock} and {@code /a/}. Its
 * last part is the index of the {@link V2LockEntry} of the same process.
 */
final class V3LockEntry implements LockEntry {
  /** After this time without an event the queue is read again, in case the member is cut off. */
  private static final Duration SILENCE = Duration.ofSeconds(5);

  private static final int OK = 200;
  private static final int NOT_FOUND = 404;
  private static final Set<Integer> NOT_ALLOWED = Set.of(401, 403, NOT_FOUND, 405);

  /** The error for a client without a token, which has status 400. */
  private static final String NO_USER = "user name is empty";

  /** The error while some members run a release without v3, when there are no v3 locks either. */
  private static final String NOT_UPGRADED = "not possible yet";

  private final V3Gateway gateway = new V3Gateway();
  private final String lock;
  private final String name;
  private volatile long lease;

  /**
   * A key of the queue or below it.
   *
   * @param name without the name of the lock and the slash
   */
  private record Key(String name, String base64, long created, boolean hasLease) {}

  private record Queue(long revision, Optional<Key> own, List<Key> older) {}

  V3LockEntry(String lock, long v2Index) {
    this.lock = lock;
    this.name = "%020d".formatted(v2Index);
  }

  /**
   * Creates the lease and the key.
   *
   * @return false if the cluster has no v3 API, or this user may not use it for the lock; there is
   *     a warning if v3 clients could hold the lock all the same
   */
  boolean create(Cluster cluster, String owner, long ttlSeconds, Console console) throws Failure {
    Response response;
    try {
      gateway.authenticate(cluster);
      response = gateway.send(cluster, "lease/grant", "{\"TTL\":%d}".formatted(ttlSeconds));
    } catch (Failure failure) {
      if (failure.getMessage().contains(NOT_UPGRADED)) {
        return false;
      }
      throw failure;
    }
    if (response.status() == OK) {
      lease = V3Gateway.result(response).at("ID").number();
      String put = "{\"key\":\"%s\",\"value\":\"%s\",\"lease\":\"%d\"}";
      response = gateway.send(cluster, "kv/put", put.formatted(key(), encode(owner), lease));
    }
    if (response.status() == OK) {
      response = gateway.send(cluster, "kv/range", rangeOfQueue());
    }
    if (response.status() == OK) {
      return true;
    }
    String problem = V3Gateway.problem(response);
    if (!NOT_ALLOWED.contains(response.status()) && !problem.contains(NO_USER)) {
      throw Failure.error(Failure.SERVER, problem);
    }
    if (response.status() != NOT_FOUND || !isVersion2(cluster)) {
      console
          .err()
          .println(
              "warning: this lock does not exclude v3 clients that lock '%s' (%s); use '%s' for both"
                  .formatted(lock, problem, KeyRequestBuilder.clean("/" + lock + "/.")));
    }
    return false;
  }

  private static boolean isVersion2(Cluster cluster) throws Failure {
    Response version = cluster.send(Request.get("/version"), true);
    return !V3Gateway.json(version).at("etcdserver").text().startsWith("3");
  }

  /**
   * The entries of processes that are behind this one in the v2 queue but ahead of it here. They
   * and this process would wait for each other.
   */
  List<String> overtakers(Cluster cluster) throws Failure {
    return read(cluster).older.stream()
        .map(key -> key.name.substring(key.name.lastIndexOf('/') + 1))
        .filter(other -> INDEX_NAME.matcher(other).matches() && other.compareTo(name) > 0)
        .toList();
  }

  @Override
  public Position awaitPredecessor(Cluster cluster) throws Failure {
    Queue queue = read(cluster);
    if (queue.own.isEmpty()) {
      return Position.LOST;
    }
    Optional<Key> predecessor =
        queue.older.stream()
            .filter(key -> LockEntry.isEntry(key.name, key.hasLease))
            .max(Comparator.comparingLong(Key::created));
    if (predecessor.isEmpty()) {
      return Position.FIRST;
    }
    awaitChange(cluster, predecessor.get(), queue.revision + 1);
    return Position.BEHIND;
  }

  private Queue read(Cluster cluster) throws Failure {
    Json found = V3Gateway.result(gateway.send(cluster, "kv/range", rangeOfQueue()));
    List<Key> keys = new ArrayList<>();
    for (Json key : found.at("kvs").items()) {
      keys.add(
          new Key(
              V3Gateway.decode(key.at("key")).substring(lock.length() + 1),
              key.at("key").text(),
              key.at("create_revision").number(),
              key.at("lease").number() != 0));
    }
    Optional<Key> own = keys.stream().filter(key -> key.name.equals(name)).findFirst();
    long created = own.map(Key::created).orElse(0L);
    List<Key> older = keys.stream().filter(key -> key.created < created).toList();
    return new Queue(found.at("header").at("revision").number(), own, older);
  }

  private void awaitChange(Cluster cluster, Key key, long from) throws Failure {
    String create = "{\"create_request\":{\"key\":\"%s\",\"start_revision\":\"%d\"}}";
    Request watch = gateway.request("watch", create.formatted(key.base64, from));
    try (Exchange exchange = cluster.open(watch, Duration.ZERO, SILENCE, true)) {
      var lines = new BufferedReader(new InputStreamReader(exchange.body(), UTF_8));
      lines.readLine(); // It confirms that the watch was created.
      String next = lines.readLine();
      if (next == null || !next.contains("\"events\"")) {
        throw Failure.error(Failure.SERVER, "the watch of the lock has ended");
      }
    } catch (SocketTimeoutException silent) {
      // The caller reads the queue again.
    } catch (IOException broken) {
      throw Failure.error(Failure.SERVER, "the watch of the lock has failed: " + broken);
    }
  }

  @Override
  public boolean renew(Cluster cluster) throws Failure {
    Json renewed = V3Gateway.result(gateway.send(cluster, "lease/keepalive", leaseId()));
    if (!renewed.at("result").isObject()) {
      throw Failure.error(Failure.SERVER, renewed.at("error").at("message").text());
    }
    if (renewed.at("result").at("TTL").number() <= 0) {
      return false;
    }
    String get = "{\"key\":\"%s\"}".formatted(key());
    return !V3Gateway.result(gateway.send(cluster, "kv/range", get)).at("kvs").items().isEmpty();
  }

  @Override
  public void delete(Cluster cluster) throws Failure {
    if (lease != 0) {
      gateway.send(cluster, "lease/revoke", leaseId());
    }
  }

  private String key() {
    return encode(lock + "/" + name);
  }

  private String leaseId() {
    return "{\"ID\":\"%d\"}".formatted(lease);
  }

  /**
   * Returns the range request for the queue. The range ends at the digit 0, which follows the slash
   * in ASCII.
   */
  private String rangeOfQueue() {
    return "{\"key\":\"%s\",\"range_end\":\"%s\",\"keys_only\":true}"
        .formatted(encode(lock + "/"), encode(lock + "0"));
  }
}
