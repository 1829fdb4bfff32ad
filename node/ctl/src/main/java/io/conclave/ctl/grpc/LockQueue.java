package io.conclave.ctl.grpc;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.LockState;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * This process's view of the queue of a lock or an election, as etcd's clients keep it: each
 * contender has a key with a lease below {@code NAME/}, and the oldest key holds the lock.
 * Thread-safe.
 */
public final class LockQueue {
  /** The last part of a key of v2's {@code lock}: an index. */
  public static final Pattern INDEX_NAME = Pattern.compile("\\d{20}");

  /** The last part of a key of v3's {@code lock}, Go's Mutex or the Lock service: a lease id. */
  private static final Pattern LEASE_NAME = Pattern.compile("-?[0-9a-f]{1,16}");

  private final Client client;
  private final Client.Calls calls;
  private final Bytes prefix;
  private final Bytes key;
  private final Contenders contenders;
  private final Duration silenceMax;
  private volatile long created;

  /** The keys below the name of the queue that count as contenders. */
  public enum Contenders {
    /** All keys count, as for etcd's clients. */
    ALL_KEYS,
    /** Only the keys count for which {@link #isEntry} holds. */
    LOCK_KEYS
  }

  /**
   * Creates the view of the queue {@code name}.
   *
   * @param calls may repeat every request
   * @param entry the last part of the own key
   * @param silenceMax the time after which a wait ends without an event
   */
  public LockQueue(
      Client client,
      Client.Calls calls,
      Bytes name,
      String entry,
      Contenders contenders,
      Duration silenceMax) {
    this.client = client;
    this.calls = calls;
    this.prefix = name.concat(Bytes.utf8("/"));
    this.key = prefix.concat(Bytes.utf8(entry));
    this.contenders = contenders;
    this.silenceMax = silenceMax;
  }

  /**
   * Returns whether a key belongs to a queue. Other data and locks with longer names don't.
   *
   * @param name the key without the name of the lock and the slash after it
   * @param expires whether the key has a TTL or a lease
   */
  public static boolean isEntry(String name, boolean expires) {
    return INDEX_NAME.matcher(name).matches() || (expires && LEASE_NAME.matcher(name).matches());
  }

  /** Creates the own key. If it exists, it keeps its place. */
  public void join(Bytes value, long lease) throws CallFailure {
    Compare isNew = new Compare().key(key).target(Compare.CompareTarget.CREATE).createRevision(0);
    PutRequest put = new PutRequest().key(key).value(value).lease(lease);
    RequestOp get = new RequestOp().requestRange(new RangeRequest().key(key));
    TxnRequest txn =
        new TxnRequest()
            .compare(List.of(isNew))
            .success(List.of(new RequestOp().requestPut(put), get))
            .failure(List.of(get));
    RangeResponse found =
        calls.call(KvService.TXN, txn).responses().getLast().responseRange().orElseThrow();
    KeyValue own = found.kvs().getFirst();
    // After a restore of etcd, an index of v2 can repeat while its former key still exists.
    if (own.lease() != lease) {
      calls.call(KvService.PUT, put);
    }
    created = own.createRevision();
  }

  /** Returns the revision at which the own key was created. */
  public long created() {
    return created;
  }

  /** Reads the own key from a quorum. Returns empty if it has been deleted since its creation. */
  public Optional<RangeResponse> readOwn() throws CallFailure {
    return read(key, created);
  }

  /** Lists the keys that are older than the own one, the newest first and without their values. */
  public RangeResponse listOlder() throws CallFailure {
    return calls.call(
        KvService.RANGE,
        new RangeRequest()
            .key(prefix)
            .rangeEnd(prefix.prefixEnd())
            .maxCreateRevision(created - 1)
            .keysOnly(true)
            .sortTarget(RangeRequest.SortTarget.CREATE)
            .sortOrder(RangeRequest.SortOrder.DESCEND)
            .limit(contenders == Contenders.ALL_KEYS ? 1 : 0));
  }

  /**
   * Waits for a change of the contender that is directly ahead of the own key.
   *
   * @return false if there is none; otherwise the caller has to ask again
   */
  public boolean awaitPredecessor() throws CallFailure {
    RangeResponse older = listOlder();
    for (KeyValue kv : older.kvs()) {
      if (contenders == Contenders.ALL_KEYS || isLockKey(kv)) {
        awaitChange(kv.key(), older);
        return true;
      }
    }
    return false;
  }

  /**
   * Waits for a change of the own key.
   *
   * @return false if the key is gone; otherwise the caller has to ask again
   */
  public boolean awaitOwnChange() throws CallFailure {
    Optional<RangeResponse> own = readOwn();
    if (own.isPresent()) {
      awaitChange(key, own.get());
    }
    return own.isPresent();
  }

  /** A server may omit the leases from a listing without values, so a candidate is read alone. */
  private boolean isLockKey(KeyValue listed) throws CallFailure {
    String name = listed.key().slice(prefix.length(), listed.key().length()).utf8();
    return isEntry(name, true)
        && read(listed.key(), listed.createRevision())
            .filter(whole -> isEntry(name, whole.kvs().getFirst().lease() != 0))
            .isPresent();
  }

  private Optional<RangeResponse> read(Bytes wanted, long createRevision) throws CallFailure {
    return Optional.of(calls.call(KvService.RANGE, new RangeRequest().key(wanted)))
        .filter(
            found -> found.kvs().stream().anyMatch(kv -> kv.createRevision() == createRevision));
  }

  /**
   * Waits until a key has changed since it was read, or until its watch ends. A watch is never
   * resumed, because the caller's next read replaces an expired token, gets past a compaction, and
   * reports a problem that lasts.
   */
  private void awaitChange(Bytes watched, RangeResponse read) throws CallFailure {
    WatchCreateRequest create =
        new WatchCreateRequest()
            .key(watched)
            .startRevision(read.headerOrEmpty().revision() + 1)
            .progressNotify(true); // A member that cannot serve hands back only such an idle watch.
    try (var watch = client.open(WatchService.WATCH, new WatchRequest().createRequest(create))) {
      Optional<WatchResponse> response;
      do {
        response = watch.next(silenceMax).filter(next -> !next.canceled());
      } while (response.isPresent() && response.get().events().isEmpty());
      if (response.isEmpty()) {
        Console.pause(LockState.PAUSE);
      }
    } catch (CallFailure failure) {
      if (failure.code() != Code.DEADLINE_EXCEEDED) {
        client.recover(failure);
      }
    }
  }
}
