package io.conclave.etcd.v3;

import io.conclave.base.Bytes;
import io.conclave.base.LaterVersion;
import io.conclave.base.MalformedData;
import io.conclave.base.Value;
import io.conclave.etcd.format.BoltFile;
import io.conclave.keyspace.DiskValue;
import io.conclave.keyspace.history.AttributeChange;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceImport;
import io.conclave.keyspace.state.V2Replay;
import io.conclave.net.grpc.KeyValue;
import io.conclave.persistence.backup.ClusterOrigin;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a snapshot file, to which later changes are applied. No history is kept, and large
 * values stay on the disk.
 */
public final class SnapshotReplay implements Closeable {
  private final BoltFile database;
  private final KeySpaceImport store;
  private final long compacted;
  private final List<AttributeChange.Auth> authChanges = new ArrayList<>();
  private Optional<V2Replay> v2 = Optional.empty();

  /**
   * The store after the last change. It is readable until the replay is closed.
   *
   * @param droppedTtls the number of v2 directories that have lost their TTL, because it would
   *     delete later keys
   */
  public record Result(KeySpace tree, ClusterOrigin origin, long droppedTtls) {
    public boolean has(Bytes key) {
      return !BaseKeys.live(tree, KeyRange.of(key)).isEmpty();
    }
  }

  /** A key, with a CRC-32C in place of its value. */
  public record KeySummary(
      Bytes key, Revisions revisions, long lease, int valueBytes, int checksum) {}

  private SnapshotReplay(Path file, long compacted, ValueKeeper values, Consumer<String> progress)
      throws IOException {
    this.database = BoltFile.open(file);
    this.compacted = compacted;
    try {
      if (!SnapshotHash.verify(database, progress)) {
        throw database.damage("it lacks the SHA-256 at its end");
      }
      EtcdDatabase.requireBuckets(database);
      this.store = EtcdDatabase.readKeys(database, compacted, values, progress);
      ConclaveBucket.readQuotas(database, store);
    } catch (IOException | RuntimeException failed) {
      database.close();
      if (failed instanceof MalformedData) {
        throw unreadable(failed);
      }
      throw failed;
    }
  }

  /**
   * Begins a replay that ends with {@link #finish}.
   *
   * @param revision the revision of the result, which is also compacted to it
   * @param scratch an existing directory for an unlinked temporary file
   */
  public static SnapshotReplay forExport(
      Path file, long revision, Path scratch, Consumer<String> progress) throws IOException {
    return new SnapshotReplay(file, revision, new FileValue.Scratch(scratch), progress);
  }

  /** Begins a replay that only gives {@link #keys}, and therefore needs no disk space. */
  public static SnapshotReplay forComparison(Path file, Consumer<String> progress)
      throws IOException {
    ValueKeeper checksums = bytes -> new Discarded(bytes.length(), bytes.checksum());
    var replay = new SnapshotReplay(file, EtcdDatabase.REVISION_MAX, checksums, progress);
    try {
      EtcdDatabase.checkHeap(2 * replay.store.heapBytes(), 1); // The other side needs as much.
      return replay;
    } catch (IOException tooLarge) {
      replay.close();
      throw tooLarge;
    }
  }

  /**
   * Makes the v2 directories and TTLs follow the changes. Call it before the first change, and only
   * if every change of attributes will be applied.
   */
  public void followV2() throws IOException {
    try {
      v2 = ConclaveBucket.read(database).map(saved -> store.replayV2(saved.outline()));
    } catch (LaterVersion later) {
      throw V3Import.ofLaterVersion(database);
    }
  }

  /**
   * Applies a change of users, roles or quotas, and after {@link #followV2} the other kinds too.
   */
  public void apply(AttributeChange change) {
    if (change.effect() instanceof AttributeChange.Auth auth) {
      authChanges.add(auth);
    } else if (change.effect() instanceof AttributeChange.Quota(Bytes prefix, long limitBytes)) {
      store.setQuota(prefix, limitBytes);
    }
    v2.ifPresent(replay -> replay.apply(change));
  }

  /** See {@link V2Replay#keepParents}. */
  public void keepParents(Bytes key) {
    v2.ifPresent(replay -> replay.keepParents(key));
  }

  /** Lets the v2 TTLs run until a time after the last change, in milliseconds since 1970. */
  public void runTtlsUntil(long wallTime) {
    v2.ifPresent(replay -> store.setClusterTime(replay.clusterTimeAt(wallTime)));
  }

  /** Writes a key at its mod revision, with a v2 TTL if one is given. */
  public void put(KeyValue key, Optional<Duration> ttl) throws IOException {
    Revisions revisions = EtcdDatabase.revisions(key, key.modRevision());
    if (ttl.isPresent()) {
      store.putExpiring(key.key(), key.value(), revisions, ttl.get().toMillis());
    } else {
      store.put(key.key(), key.value(), revisions, key.lease());
    }
    EtcdDatabase.checkHeap(store.heapBytes(), 1);
  }

  public void delete(Bytes key, long revision) {
    store.delete(key, revision);
  }

  /** Returns the revision of the last change, which at first is that of the file. */
  public long revision() {
    return store.revision();
  }

  /** Returns the current keys in ascending order. */
  public Iterator<KeySummary> keys() {
    return BaseKeys.live(store.current(), KeyRange.ALL).stream()
        .map(key ->
            new KeySummary(
                key.key(),
                key.revisions(),
                key.lease(),
                key.content().length(),
                checksumOf(key.content())))
        .iterator();
  }

  /** Returns a new map with the granted TTL of each lease of the file, in seconds. */
  public Map<Long, Long> leases() throws IOException {
    return EtcdDatabase.readLeases(database);
  }

  /** Adds the given leases, and the users, roles and v2 attributes of the file. */
  public Result finish(Map<Long, Long> secondsByLease, Consumer<String> warnings)
      throws IOException {
    try {
      store.advanceTo(compacted);
      V3Import.attachLeases(store, secondsByLease, warnings);
      store.setAuth(V3Auth.state(AuthRecords.read(database), warnings));
      authChanges.forEach(store::changeAuth);
      long droppedTtls =
          v2.isPresent()
              ? 0
              : ConclaveBucket.read(database).map(saved -> saved.restoreInto(store)).orElse(0L);
      return new Result(store.finish(0), ConclaveBucket.clusterOrigin(database), droppedTtls);
    } catch (LaterVersion later) {
      throw V3Import.ofLaterVersion(database);
    } catch (MalformedData malformed) {
      throw unreadable(malformed);
    }
  }

  private IOException unreadable(Exception cause) {
    return database.damage(String.valueOf(cause.getMessage()));
  }

  @Override
  public void close() throws IOException {
    database.close();
  }

  private static int checksumOf(Value value) {
    return value instanceof Discarded discarded
        ? DiskValue.crc32cIn(discarded.checksum)
        : FileValue.checksumOf(value);
  }

  /** A large value of which only the checksum is kept. */
  private record Discarded(int length, long checksum) implements Value {
    @Override
    public @Nullable Bytes cachedOrNull() {
      return null;
    }

    @Override
    public Bytes read() {
      throw new IllegalStateException("a replay for comparison keeps no large values");
    }
  }
}
