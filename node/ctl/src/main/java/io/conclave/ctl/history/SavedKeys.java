package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.etcd.SourceFile;
import io.conclave.etcd.format.StoredMessages;
import io.conclave.etcd.v3.SnapshotKeys;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.Protobuf;
import io.conclave.persistence.backup.Progress;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The selected keys at one past revision, to be compared with the cluster's current keys. The heap
 * holds their names, and the values stay in files.
 */
public final class SavedKeys implements Closeable {
  /** The heap of an entry of the map, without the key. */
  private static final int ENTRY_BYTES = 150;

  private final SnapshotKeys snapshot;
  private final Scope scope;
  private final Consumer<String> remarks;
  private final ValueSpool spool = new ValueSpool();
  private final Map<Bytes, Saved> keys = new HashMap<>();
  private long heapBytesLeft = Runtime.getRuntime().maxMemory() / 4;
  private long revision;

  private sealed interface Saved {}

  private record InSnapshot(SnapshotKeys.Place place) implements Saved {}

  private record Archived(ValueSpool.Handle change) implements Saved {}

  private SavedKeys(SnapshotKeys snapshot, Scope scope, Consumer<String> remarks) {
    this.snapshot = snapshot;
    this.scope = scope;
    this.remarks = remarks;
  }

  public static SavedKeys read(Path file, Scope scope, Consumer<String> remarks)
      throws StoreFailure {
    try {
      SavedKeys saved =
          new SavedKeys(
              new SnapshotKeys(SourceFile.open(SourceFile.locate(file), remarks)), scope, remarks);
      try {
        saved.revision = saved.snapshot.scan(saved::addRecord, remarks);
        return saved;
      } catch (IOException failure) {
        saved.close();
        throw failure;
      }
    } catch (IOException failure) {
      throw new StoreFailure(failure);
    }
  }

  /** Returns the revision of the snapshot. */
  public long revision() {
    return revision;
  }

  private void addRecord(Bytes key, Optional<SnapshotKeys.Place> place) throws IOException {
    if (place.isPresent() && scope.contains(key)) {
      put(key, new InSnapshot(place.get()));
    } else if (keys.remove(key) != null) {
      heapBytesLeft += ENTRY_BYTES + key.length();
    }
  }

  /** Applies a change after the snapshot. The newest changes must come first. */
  public boolean apply(Change change) throws IOException {
    if (!(keys.get(change.key()) instanceof Archived)) {
      put(change.key(), new Archived(spool.add(Protobuf.encode(change.withoutPrevKv()))));
    }
    return true;
  }

  private void put(Bytes key, Saved saved) throws IOException {
    heapBytesLeft -= keys.put(key, saved) == null ? ENTRY_BYTES + key.length() : 0;
    if (heapBytesLeft < 0) {
      throw new IOException(
          ("more than %d keys are selected, which do not fit into the memory; select fewer,"
                  + " or raise the heap, as with JAVA_OPTS=-Xmx4g")
              .formatted(keys.size()));
    }
  }

  /**
   * Visits one change for each key that differs in the cluster, and uses up the saved keys. The
   * cluster is read at no fixed revision, so that a compaction does no harm. A key that changes
   * meanwhile is found by the undo's check before its first write.
   *
   * @param after the changes get revisions above this one
   * @param matters selects among the keys that exist, because each costs a request for its TTL
   * @return the extent of the cluster's history before the first key was read
   */
  History.Extent compareWith(
      Store store, long after, Predicate<Change> matters, History.Visitor visitor)
      throws StoreFailure, IOException {
    History.Extent extent = store.live().extent(scope.keys());
    Progress progress = new Progress("comparing with the cluster", 0, remarks);
    LiveKeys live = new LiveKeys(store, scope);
    for (List<KeyValue> some = live.next(); !some.isEmpty(); some = live.next()) {
      for (KeyValue now : some) {
        Change change = changeFrom(now.key(), keys.remove(now.key()));
        if (change.prevKv().filter(old -> isSame(old, now)).isEmpty()) {

          // A later version without a previous state would mean that this state is lost.
          KeyValue state = change.prevKv().isEmpty() ? now.withoutVersion().version(1) : now;
          change.revision(Math.max(after + 1, now.modRevision())).action("put").kv(state);
          if (matters.test(change)) {
            visitor.visit(change.hasTtl(now.lease() == 0 && store.keyHasTtl(now.key())));
          }
        }
        progress.add(now.encodedBytes());
      }
    }
    for (Map.Entry<Bytes, Saved> missing : keys.entrySet()) {
      Change change = changeFrom(missing.getKey(), missing.getValue());
      if (change.prevKv().isPresent()) {
        change.revision(Math.max(after + 1, extent.current()));
        visitor.visit(
            snapshot.isBelowTtl(change.key())
                ? change.api("v2").action("expire")
                : change.action("delete"));
        progress.add(change.prevKvOrEmpty().encodedBytes());
      }
    }
    keys.clear();
    requireUnchanged();
    return extent;
  }

  /** Visits the saved keys in their order, each with whether it had a v2 TTL or was below one. */
  public void forEach(BiConsumer<KeyValue, Boolean> visitor) throws StoreFailure, IOException {
    for (Bytes key : keys.keySet().stream().sorted().toList()) {
      Change change = changeFrom(key, keys.get(key));
      change
          .prevKv()
          .ifPresent(old -> visitor.accept(old, change.prevHasTtl() || snapshot.isBelowTtl(key)));
    }
    requireUnchanged();
  }

  private void requireUnchanged() throws StoreFailure {
    if (StoreFailure.reading(snapshot::hasChanged)) {
      throw new StoreFailure("the database changed while it was read; use a file of snapshot save");
    }
  }

  private static boolean isSame(KeyValue one, KeyValue other) {
    return one.modRevision() == other.modRevision() && hasSameContent(one, other);
  }

  static boolean hasSameContent(KeyValue one, KeyValue other) {
    return one.lease() == other.lease() && one.value().equals(other.value());
  }

  /** Returns a change that has only the saved state of a key, as its previous state. */
  private Change changeFrom(Bytes key, @Nullable Saved saved) throws StoreFailure, IOException {
    Change change = new Change().key(key);
    if (saved instanceof InSnapshot(SnapshotKeys.Place place)) {
      KeyValue old = StoreFailure.reading(place::read);
      change.prevKv(old).prevHasTtl(snapshot.hasTtl(old));
    } else if (saved instanceof Archived archived) {
      Change last = StoredMessages.decode(Change::parse, spool.read(archived.change()));
      change.prevKv(last.kv()).prevHasTtl(last.hasTtl());
    }
    return change;
  }

  @Override
  public void close() throws IOException {
    try (snapshot) {
      spool.close();
    }
  }
}
