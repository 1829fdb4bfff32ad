package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.feed.Source;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.BrowseKeysRequest;
import io.conclave.net.grpc.BrowseService;
import io.conclave.net.grpc.ChangeListRequest;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseLeasesRequest;
import io.conclave.net.grpc.LeaseLeasesResponse;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.TxnResponse;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The cluster that {@code history}, {@code undo}, {@code dump} and {@code load} work on, with the
 * source of its past.
 */
public final class Store implements Closeable {

  private static final int KEYS_PER_RESPONSE = 10_000;

  private final Client.Calls transport;
  private final Optional<Client> client;
  private final Consumer<String> times;
  private @Nullable History live;
  private @Nullable Boolean isEtcd;

  /** An archive or a snapshot that takes the place of the cluster's own history. */
  private @Nullable History saved;

  /**
   * Creates a store that is known to be Conclave. Its transport must not repeat a write that may
   * have been applied.
   */
  public Store(Client.Calls transport) {
    this.transport = transport;
    this.client = Optional.empty();
    this.times = text -> {};
  }

  /**
   * Creates a store that may be Conclave or etcd.
   *
   * @param times receives a text about each time that is resolved to a revision
   */
  public Store(Client client, Consumer<String> times) {
    this.times = times;
    this.transport = client::call;
    this.client = Optional.of(client);
  }

  /** Takes the changes from an archive instead of the cluster's own history. */
  public void use(ArchiveHistory archive) {
    saved = archive;
  }

  /** Takes the old keys from a snapshot, and returns the filter that leads back to them. */
  public ChangeFilter undoFromSnapshot(
      Path file, Scope scope, boolean onlyMissing, Consumer<String> remarks) throws StoreFailure {
    saved = new SnapshotHistory(this, file, scope, remarks);
    long revision = saved.extent(scope.keys()).current();
    remarks.accept(
        "The snapshot has revision %d.%s"
            .formatted(
                revision,
                revision > revision()
                    ? " The cluster has not reached it, so the file is of another cluster, or from"
                        + " before a restore."
                    : ""));
    ChangeFilter all = ChangeFilter.after(new Moment.Revision(revision));
    return onlyMissing
        ? new ChangeFilter(
            all.after(), all.since(), all.until(), all.user(), Set.of("delete", "expire"))
        : all;
  }

  /** Returns the history from which a listing or a plan is made. */
  History past() throws StoreFailure {
    return saved != null ? saved : live();
  }

  /** Returns the history that the cluster itself keeps. */
  public History live() throws StoreFailure {
    if (live == null && isEtcd()) {
      requireAllReadable("etcd");
      live = new EtcdHistory(this, client());
    } else if (live == null) {
      live = new ConclaveHistory(this);
    }
    return live;
  }

  public boolean isEtcd() throws StoreFailure {
    if (isEtcd == null) {
      try {
        isEtcd = client.isPresent() && !Source.isConclave(client.get());
      } catch (CallFailure failure) {
        throw new StoreFailure(failure);
      }
    }
    return isEtcd;
  }

  public Client client() {
    return client.orElseThrow();
  }

  public <Q extends Message, R extends Message> R call(Rpc<Q, R> method, Q request)
      throws StoreFailure {
    try {
      return transport.call(method, request);
    } catch (CallFailure failure) {
      throw new StoreFailure(failure);
    }
  }

  public static ChangeListRequest changesOf(KeyRange keys) {
    return new ChangeListRequest().key(keys.key()).rangeEnd(keys.end());
  }

  public static RangeRequest rangeOf(KeyRange keys) {
    return new RangeRequest().key(keys.key()).rangeEnd(keys.end());
  }

  /** Returns the highest revision that a request selects. */
  static long lastRevision(ChangeListRequest request, long current) {
    return request.maxRevision() > 0 ? Math.min(request.maxRevision(), current) : current;
  }

  public long revisionAt(Moment moment) throws StoreFailure {
    return switch (moment) {
      case Moment.Revision revision -> revision.number();
      case Moment.Time time -> {
        long revision = past().revisionAt(time.instant());
        times.accept(past().around(revision).describe("at", time.instant()));
        yield revision;
      }
    };
  }

  /** Returns the last revision before a time. */
  long revisionBefore(Instant time) throws StoreFailure {
    long revision = past().revisionAt(time.minusMillis(1));
    times.accept(past().around(revision).describe("before", time));
    return revision;
  }

  long revision() throws StoreFailure {
    return call(KvService.RANGE, smallestRead()).headerOrEmpty().revision();
  }

  /** Whether the keys can no longer be read at a revision. */
  boolean isCompacted(long revision) throws StoreFailure {
    try {
      call(KvService.RANGE, smallestRead().revision(revision));
      return false;
    } catch (StoreFailure failure) {
      if (failure.isCompacted()) {
        return true;
      }
      throw failure;
    }
  }

  private static RangeRequest smallestRead() {
    return new RangeRequest().key(KeyRange.ALL.key()).countOnly(true);
  }

  /** Refuses a user from whom the cluster would hide changes that the source shows. */
  void requireAllReadable(String source) throws StoreFailure {
    if (!mayReadAll()) {
      throw new StoreFailure(
          "permission denied: with %s, you must be allowed to read all keys; add --user root"
              .formatted(source));
    }
  }

  public boolean mayReadAll() throws StoreFailure {
    return isPermitted(KvService.RANGE, rangeOf(KeyRange.ALL).countOnly(true));
  }

  public TxnResponse txn(TxnRequest request) throws StoreFailure {
    return call(KvService.TXN, request);
  }

  /** Returns the key's {@code KeyValue}, or an empty list if it does not exist. */
  List<KeyValue> get(Bytes key) throws StoreFailure {
    return call(KvService.RANGE, rangeOf(KeyRange.of(key))).kvs();
  }

  /** Whether any selected key exists now. */
  boolean hasKey(Scope scope) throws StoreFailure {
    for (Scope.Part part : scope.parts) {
      RangeRequest request =
          rangeOf(part.range()).keysOnly(true).limit(part.isWholeRange() ? 1 : KEYS_PER_RESPONSE);
      while (true) {
        RangeResponse page = call(KvService.RANGE, request);
        if (page.kvs().stream().anyMatch(kv -> part.contains(kv.key()))) {
          return true;
        }
        if (!page.more()) {
          break;
        }
        request = request.withoutKey().key(Scope.end(KeyRange.of(page.kvs().getLast().key())));
      }
    }
    return false;
  }

  /** Whether a prefix, which ends with a slash, is a v2 directory with a TTL. */
  boolean hasTtl(Bytes directory) throws StoreFailure {
    return expires(directory.slice(0, directory.length() - 1), directory);
  }

  /** Whether a key that has no lease has a v2 TTL. */
  boolean keyHasTtl(Bytes key) throws StoreFailure {
    return key.at(0) == '/' && expires(key, key);
  }

  private boolean expires(Bytes path, Bytes listedAs) throws StoreFailure {
    var request = new BrowseKeysRequest().prefix(path).limit(1);
    return !isEtcd()
        && call(BrowseService.BROWSE_KEYS, request).entries().stream()
            .anyMatch(entry -> entry.expires() && entry.key().equals(listedAs));
  }

  Set<Long> leases() throws StoreFailure {
    Set<Long> ids = new HashSet<>();
    LeaseLeasesResponse response = call(LeaseService.LEASE_LEASES, new LeaseLeasesRequest());
    response.leases().forEach(lease -> ids.add(lease.id()));
    return ids;
  }

  long grantLease(long seconds) throws StoreFailure {
    LeaseGrantRequest request = new LeaseGrantRequest().ttl(seconds);
    return call(LeaseService.LEASE_GRANT, request).id();
  }

  public boolean mayRead(Scope scope) throws StoreFailure {
    if (saved != null) {
      return true; // A file has no permissions by key.
    }
    for (KeyRange keys : scope.parts.stream().map(Scope.Part::range).distinct().toList()) {
      if (!isPermitted(KvService.RANGE, rangeOf(keys).countOnly(true))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Tests the permission without changing anything: the member checks both branches of a
   * transaction, but never takes the failure branch of one without comparisons.
   */
  boolean mayWrite(KeyRange keys) throws StoreFailure {
    return isPermitted(KvService.TXN, new TxnRequest().failure(List.of(delete(keys))));
  }

  static RequestOp delete(KeyRange keys) {
    return new RequestOp()
        .requestDeleteRange(new DeleteRangeRequest().key(keys.key()).rangeEnd(keys.end()));
  }

  public static RequestOp range(RangeRequest request) {
    return new RequestOp().requestRange(request);
  }

  private <Q extends Message> boolean isPermitted(Rpc<Q, ?> method, Q request) throws StoreFailure {
    try {
      call(method, request);
      return true;
    } catch (StoreFailure failure) {
      if (failure.isDenied()) {
        return false;
      }
      throw failure;
    }
  }

  @Override
  public void close() throws IOException {
    if (saved != null) {
      saved.close();
    }
  }
}
