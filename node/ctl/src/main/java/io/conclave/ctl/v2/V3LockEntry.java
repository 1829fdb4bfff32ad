package io.conclave.ctl.v2;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.grpc.LockKeys;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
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

  private static final Set<EtcdError> NOT_ALLOWED =
      Set.of(EtcdError.PERMISSION_DENIED, EtcdError.USER_EMPTY, EtcdError.AUTH_FAILED);

  private final Client client;
  private final String lock;
  private final String name;
  private volatile long lease;

  /** The revision at which the key was created, as of the last read of the queue. */
  private long created;

  /**
   * A key of the queue or below it.
   *
   * @param name without the name of the lock and the slash
   */
  private record Key(String name, Bytes whole, long created, boolean hasLease) {}

  private record Queue(long revision, Optional<Key> own, List<Key> older) {}

  V3LockEntry(Client client, String lock, long v2Index) {
    this.client = client;
    this.lock = lock;
    this.name = "%020d".formatted(v2Index);
  }

  /**
   * Creates the lease and the key.
   *
   * @return false if the cluster has no v3 API
   * @throws Failure also if this user may not join the queue, because v3 clients could then hold
   *     the lock at the same time
   */
  boolean create(Cluster cluster, String owner, long ttlSeconds) throws Failure {
    if (!client.reachesMember()) {
      if (!cluster.reportsV3()) {
        return false;
      }
      if (!client.reachesMember()) { // a member responds, so the first failure may have been brief
        throw cannotExclude("v3 reaches no member", "name the members as endpoints");
      }
    }
    try {
      lease =
          client.callAny(LeaseService.LEASE_GRANT, new LeaseGrantRequest().ttl(ttlSeconds)).id();
      client.callAny(KvService.PUT, new PutRequest().key(key()).value(owner).lease(lease));
      client.callAny(KvService.RANGE, rangeOfQueue());
      return true;
    } catch (CallFailure failure) {
      if (NOT_ALLOWED.stream().anyMatch(failure::is)) {
        throw cannotExclude(failure.description(), "get permission for the prefix '" + lock + "/'");
      }
      if (failure.is(EtcdError.NOT_UPGRADED)) {
        return false; // without v3, there are no v3 locks either
      }
      throw inV2Format(failure);
    }
  }

  private Failure cannotExclude(String cause, String remedy) {
    return Failure.error(
        Failure.SERVER,
        "%s, so the lock '%s' cannot exclude v3 clients: %s, or use '%s' in all clients"
            .formatted(cause, lock, remedy, KeyRequestBuilder.clean("/" + lock + "/.")));
  }

  @Override
  public long index() {
    return created;
  }

  /**
   * The entries of processes that are behind this one in the v2 queue but ahead of it here. They
   * and this process would wait for each other.
   */
  List<String> overtakers() throws Failure {
    return read().older.stream()
        .map(key -> key.name.substring(key.name.lastIndexOf('/') + 1))
        .filter(other -> LockKeys.INDEX_NAME.matcher(other).matches() && other.compareTo(name) > 0)
        .toList();
  }

  @Override
  public Position awaitPredecessor(Cluster cluster) throws Failure {
    Queue queue = read();
    if (queue.own.isEmpty()) {
      return Position.LOST;
    }
    Optional<Key> predecessor =
        queue.older.stream()
            .filter(key -> LockKeys.isEntry(key.name, key.hasLease))
            .max(Comparator.comparingLong(Key::created));
    if (predecessor.isEmpty()) {
      return Position.FIRST;
    }
    awaitChange(predecessor.get(), queue.revision + 1);
    return Position.BEHIND;
  }

  private Queue read() throws Failure {
    RangeResponse found = call(KvService.RANGE, rangeOfQueue());
    List<Key> keys = new ArrayList<>();
    for (KeyValue kv : found.kvs()) {
      String below = kv.key().utf8().substring(lock.length() + 1);
      keys.add(new Key(below, kv.key(), kv.createRevision(), kv.lease() != 0));
    }
    Optional<Key> own = keys.stream().filter(key -> key.name.equals(name)).findFirst();
    created = own.map(Key::created).orElse(0L);
    List<Key> older = keys.stream().filter(key -> key.created < created).toList();
    return new Queue(found.headerOrEmpty().revision(), own, older);
  }

  private void awaitChange(Key key, long from) throws Failure {
    var create = new WatchCreateRequest().key(key.whole).startRevision(from);
    try (var watch = client.open(WatchService.WATCH, new WatchRequest().createRequest(create))) {
      WatchResponse response;
      do {
        response =
            watch
                .next(SILENCE)
                .filter(next -> !next.canceled())
                .orElseThrow(
                    () -> Failure.error(Failure.SERVER, "the watch of the lock has ended"));
      } while (response.events().isEmpty());
    } catch (CallFailure failure) {
      if (failure.isHandedBack()) {
        client.recover(failure);
      } else if (failure.code() != Code.DEADLINE_EXCEEDED) {
        throw inV2Format(failure);
      }
    }
  }

  @Override
  public boolean renew(Cluster cluster) throws Failure {
    // The read is first, because it replaces an expired token, which a stream does not.
    return !call(KvService.RANGE, new RangeRequest().key(key())).kvs().isEmpty()
        && call(LeaseService.LEASE_KEEP_ALIVE, new LeaseKeepAliveRequest().id(lease)).ttl() > 0;
  }

  @Override
  public void delete(Cluster cluster) throws Failure {
    try {
      if (lease != 0) {
        client.callAny(LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(lease));
      }
    } catch (CallFailure failure) {
      if (failure.isTemporary()) {
        throw inV2Format(failure);
      }
    } finally {
      client.close();
    }
  }

  private <Q extends Message, R extends Message> R call(Rpc<Q, R> method, Q request)
      throws Failure {
    try {
      return client.callAny(method, request);
    } catch (CallFailure failure) {
      throw inV2Format(failure);
    }
  }

  private static Failure inV2Format(CallFailure failure) {
    return Failure.error(Failure.SERVER, (failure.text() + "\n" + failure.detail()).strip());
  }

  private String key() {
    return lock + "/" + name;
  }

  /**
   * Returns the range request for the queue. The range ends at the digit 0, which follows the slash
   * in ASCII.
   */
  private RangeRequest rangeOfQueue() {
    return new RangeRequest().key(lock + "/").rangeEnd(lock + "0").keysOnly(true);
  }
}
