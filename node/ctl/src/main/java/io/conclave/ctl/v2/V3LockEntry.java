package io.conclave.ctl.v2;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.grpc.LockQueue;
import io.conclave.ctl.grpc.LockQueue.Contenders;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseService;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * A key in the {@link LockQueue} that v3 clients use for a lock. It is needed if v2 can't name the
 * keys of that queue, as for {@code mylock} and {@code /a/}. Its last part is the index of the
 * {@link V2LockEntry} of the same process.
 */
final class V3LockEntry implements LockEntry {
  /** After this time without an event the queue is read again, in case the member is cut off. */
  private static final Duration SILENCE = Duration.ofSeconds(5);

  private static final Set<EtcdError> NOT_ALLOWED =
      Set.of(EtcdError.PERMISSION_DENIED, EtcdError.USER_EMPTY, EtcdError.AUTH_FAILED);

  private final Client client;
  private final String lock;
  private final String name;
  private final LockQueue queue;
  private volatile long lease;

  V3LockEntry(Client client, String lock, long v2Index) {
    this.client = client;
    this.lock = lock;
    this.name = "%020d".formatted(v2Index);
    this.queue =
        new LockQueue(
            client, client::callAny, Bytes.utf8(lock), name, Contenders.LOCK_KEYS, SILENCE);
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
      queue.join(Bytes.utf8(owner), lease);
      queue.listOlder(); // This fails without permission for the whole queue.
      return true;
    } catch (CallFailure failure) {
      if (NOT_ALLOWED.stream().anyMatch(failure::is)) {
        throw cannotExclude(failure.description(), "get permission for the prefix '" + lock + "/'");
      }
      if (failure.is(EtcdError.NOT_UPGRADED)) {
        return false; // without v3, there are no v3 locks either
      }
      throw failure;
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
    return queue.created();
  }

  /**
   * The entries of processes that are behind this one in the v2 queue but ahead of it here. They
   * and this process would wait for each other.
   */
  List<String> overtakers() throws Failure {
    return queue.listOlder().kvs().stream()
        .map(kv -> kv.key().utf8())
        .map(key -> key.substring(key.lastIndexOf('/') + 1))
        .filter(other -> LockQueue.INDEX_NAME.matcher(other).matches() && other.compareTo(name) > 0)
        .toList();
  }

  @Override
  public Position awaitPredecessor(Cluster cluster) throws Failure {
    if (queue.awaitPredecessor()) {
      return Position.BEHIND;
    }
    return queue.readOwn().isPresent() ? Position.FIRST : Position.LOST;
  }

  @Override
  public boolean renew(Cluster cluster) throws Failure {
    // The read is first, because it replaces an expired token, which a stream does not.
    return queue.readOwn().isPresent()
        && client
                .callAny(LeaseService.LEASE_KEEP_ALIVE, new LeaseKeepAliveRequest().id(lease))
                .ttl()
            > 0;
  }

  @Override
  public void delete(Cluster cluster) throws Failure {
    try {
      if (lease != 0) {
        client.callAny(LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(lease));
      }
    } catch (CallFailure failure) {
      if (failure.isTemporary()) {
        throw failure;
      }
    } finally {
      client.close();
    }
  }
}
