package io.conclave.keyspace.history;

import static io.conclave.base.Require.require;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.ValueKeeper;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Consecutive revisions of a {@link PagedHistory}. Their changes are encoded in one value, the
 * <em>blob</em>, which a member has on disk. The other fields are the <em>summary</em>, which stays
 * in the heap, so that applying a command or writing a snapshot never reads a blob.
 */
final class Page {
  /** The heap of this object, its small parts and the handle of its blob. */
  private static final int PAGE_BYTES = 256;

  /**
   * A reference to a large value, and half of its handle: one change writes the value, and another
   * one replaces it.
   */
  private static final int LARGE_VALUE_BYTES = 36;

  private final long first;

  /** Bit {@code i} is set if revision {@code first + i} is in this page. Never changed. */
  private final BitSet revisions;

  private final long lastIndex;
  private final Value blob;

  /** The large values of the changes, in the order in which the blob refers to them. */
  private final List<Value> large;

  private final long replacedLargeBytes;
  private final DeletedKeys deleted;

  /** The bulk removals that are too large for the blob, oldest first. */
  private final List<Removal> removals;

  record Removal(long revision, RevisionChanges.Removed part) {}

  Page(StoredPage stored, List<Value> large, List<RevisionChanges.Removed> removed) {
    this.first = stored.first();
    this.revisions = BitSet.valueOf(stored.revisions().unsafeArray());
    this.lastIndex = stored.lastIndex();
    this.blob = stored.blob();
    this.large = List.copyOf(large);
    this.replacedLargeBytes = stored.replacedLargeBytes();
    this.deleted = DeletedKeys.restored(stored.deleted());
    require(
        revisions.get(0)
            && lastIndex >= last()
            && removed.size() == stored.removalRevisions().size(),
        "the history page at revision %d is inconsistent",
        first);
    List<Removal> all = new ArrayList<>();
    for (int i = 0; i < removed.size(); i++) {
      all.add(new Removal(stored.removalRevisions().get(i), removed.get(i)));
    }
    this.removals = List.copyOf(all);
  }

  long first() {
    return first;
  }

  long last() {
    return first + revisions.length() - 1;
  }

  long lastIndex() {
    return lastIndex;
  }

  /** Returns the last of its revisions before {@code revision}, which must be above the first. */
  long lastBefore(long revision) {
    return first + revisions.previousSetBit((int) (Math.min(revision - 1, last()) - first));
  }

  /** Returns the first of its revisions after {@code revision}, which must be below the last. */
  long firstAfter(long revision) {
    return first + revisions.nextSetBit((int) Math.max(0, revision + 1 - first));
  }

  /** Returns the number of its revisions up to and including {@code revision}. */
  int countUpTo(long revision) {
    return revision >= last()
        ? revisions.cardinality()
        : revisions.get(0, (int) Math.max(0, revision - first + 1)).cardinality();
  }

  /** Returns its revision at a position, which is counted from 0. */
  long revisionAt(long position) {
    return first + revisions.stream().skip(position).findFirst().orElseThrow();
  }

  Value blob() {
    return blob;
  }

  List<Value> large() {
    return large;
  }

  /** Returns the blob, its large values, and those of the packed keys. Packing only appends. */
  List<Value> values() {
    List<Value> all = new ArrayList<>(large);
    all.addFirst(blob);
    removals.forEach(removal -> removal.part.packed().forEach(some -> all.addAll(some.values())));
    return all;
  }

  /** Whether a bulk removal has keys that are not packed. */
  boolean hasSubtrees() {
    return removals.stream().anyMatch(removal -> removal.part.root().keys() > 0);
  }

  Page withRemovals(UnaryOperator<RevisionChanges.Removed> change) {
    return new Page(stored(), large, removals.stream().map(Removal::part).map(change).toList());
  }

  /** Returns the page without the changes before one of its revisions. It reads the blob. */
  Page from(long revision) {
    List<RevisionChanges> rest =
        PageCodec.decode(this, blob.read()).stream()
            .filter(changes -> changes.revision() >= revision)
            .toList();
    return PageCodec.pack(rest, blob.length(), ValueKeeper.IN_HEAP);
  }

  DeletedKeys deleted() {
    return deleted;
  }

  boolean hasDeletions() {
    return !deleted.bytes().isEmpty() || !removals.isEmpty();
  }

  List<Removal> removals() {
    return removals;
  }

  HistorySize size() {
    int blobInHeap = blob.length() < HeapBytes.SHARED_VALUE_BYTES_MIN ? blob.length() : 0;
    long bytes = blob.length() + replacedLargeBytes;
    long summaryBytes =
        PAGE_BYTES
            + revisions.length() / Byte.SIZE
            + (long) LARGE_VALUE_BYTES * large.size()
            + deleted.bytes().length();
    return new HistorySize(bytes, summaryBytes + blobInHeap, bytes - blobInHeap)
        .plus(sizeOfRemovals());
  }

  HistorySize sizeOfRemovals() {
    HistorySize size = HistorySize.ZERO;
    for (Removal removal : removals) {
      size = size.plus(removal.part.size());
    }
    return size;
  }

  void writeTo(StoredChanges to) {
    large.forEach(to::pageValue);
    removals.forEach(removal -> removal.part.writeTo(to));
    to.page(stored());
  }

  private StoredPage stored() {
    return new StoredPage(
        first,
        Bytes.adopt(revisions.toByteArray()),
        lastIndex,
        blob,
        replacedLargeBytes,
        deleted.bytes(),
        removals.stream().map(Removal::revision).toList());
  }
}
