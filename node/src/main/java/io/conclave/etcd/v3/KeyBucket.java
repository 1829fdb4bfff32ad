package io.conclave.etcd.v3;

import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.etcd.format.BoltWriter;
import io.conclave.keyspace.Demand;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.RevisionChanges;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.state.KeySpace;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;

/**
 * Writes etcd's bucket {@code key}, which has one record for each version of each key.
 *
 * <pre>
 * key    revision:8 '_' position in the revision:8, big-endian; a tombstone has 't' appended
 * value  KeyValue in protobuf: 1 key, 2 create revision, 3 mod revision, 4 version, 5 value,
 *        6 lease; a tombstone has only the key
 * </pre>
 *
 * <p>The {@link BaseKeys} come first, then the changes of the history. As in etcd, a client's
 * compaction also removes the values that its own revision has replaced. etcd takes its current
 * revision from the last record. Conclave's revision also rises without a change of a key, so the
 * bucket may end with a tombstone for the empty key, which no client can read or watch.
 */
final class KeyBucket implements BoltWriter.Bucket, Closeable {
  /** The revision of an empty etcd. It ignores records below this revision. */
  private static final long FIRST_REVISION = 1;

  static final int REVISION_BYTES = 17;

  private final ChangeHistory history;
  private final long revision;
  private final BaseKeys base;
  private final Demand demand;

  /** The number of keys that the records leave alive. */
  private long liveKeys;

  private interface ChangeVisitor {
    void visit(KeyChange change) throws IOException;
  }

  private KeyBucket(KeySpace tree, long revision, RevisionSort sort, Demand demand) {
    this.demand = demand;
    this.history = tree.changes();
    this.revision = revision;
    this.base = new BaseKeys(tree, sort);
  }

  /**
   * Collects the keys that precede the history.
   *
   * @param revision the current revision for etcd; at least that of {@code tree}
   * @param sort an empty sort, which the bucket closes
   */
  static KeyBucket of(KeySpace tree, long revision, RevisionSort sort, Demand demand)
      throws IOException {
    KeyBucket bucket = new KeyBucket(tree, revision, sort, demand);
    try {
      bucket.collectBase(tree);
      return bucket;
    } catch (IOException | RuntimeException failed) {
      bucket.close();
      throw failed;
    }
  }

  private void collectBase(KeySpace tree) throws IOException {
    for (KeyValue key : BaseKeys.live(tree, KeyRange.ALL)) {
      demand.require();
      if (precedesHistory(key)) {
        base.addLive(key);
        liveKeys++;
      }
    }
    forEachChange(
        true,
        change -> {
          liveKeys += change.now().isPresent() ? 1 : 0;
          if (change.previous().isPresent()) {
            if (!precedesHistory(change.previous().get())) {
              liveKeys--;
            } else if (change.revision() > tree.clientCompaction()) {
              base.addReplaced(change.previous().get());
            }
          }
        });
    if (liveKeys != tree.keyCount()) {
      throw new IOException(
          "the history leads to %d keys instead of %d: compact to the current revision and repeat"
              .formatted(liveKeys, tree.keyCount()));
    }
  }

  private boolean precedesHistory(KeyValue key) {
    return key.revisions().modified() < history.first();
  }

  private void forEachChange(boolean withPrevious, ChangeVisitor visitor) throws IOException {
    List<RevisionChanges> some = history.load(history.first());
    for (; !some.isEmpty(); some = history.load(some.getLast().revision() + 1)) {
      demand.require();
      for (RevisionChanges changes : some) {
        Iterator<KeyChange> each = changes.iterator(KeyRange.ALL, true, true, withPrevious);
        while (each.hasNext()) {
          visitor.visit(each.next());
        }
      }
    }
  }

  /**
   * Returns the revision below which etcd must refuse reads and watches, or 0 for none.
   *
   * <p>That is the last compaction if the history reaches back to it. The history may lack the
   * deletes at exactly that revision, as etcd's own does. If it starts later, as after a restore,
   * etcd must also refuse a watch from the revision before its start.
   */
  long compactRevision() {
    boolean reachesCompaction =
        history.first() <= Math.max(history.compacted(), FIRST_REVISION) + 1;
    return reachesCompaction ? history.compacted() : Math.min(history.first(), revision);
  }

  /** Returns a revision in the form of a record's key. */
  static Bytes revisionBytes(long revision) {
    return recordKey(revision, 0, false);
  }

  private static Bytes recordKey(long revision, long position, boolean tombstone) {
    ByteBuffer key = ByteBuffer.allocate(REVISION_BYTES + (tombstone ? 1 : 0));
    key.putLong(revision).put((byte) '_').putLong(position);
    return Bytes.adopt((tombstone ? key.put((byte) 't') : key).array());
  }

  /** Returns the parts of the record of a key, without reading its value. */
  static Value[] record(KeyValue key) {
    Revisions revisions = key.revisions();
    long modified = Math.max(FIRST_REVISION, revisions.modified());
    BinaryWriter head = new BinaryWriter(key.key().length() + 56);
    head.writeByte(0x0a).writeBytes(key.key());
    head.writeByte(0x10).writeVarint(Math.max(FIRST_REVISION, revisions.created()));
    head.writeByte(0x18).writeVarint(modified);
    head.writeByte(0x20).writeVarint(revisions.version());
    if (key.content().length() > 0) {
      head.writeByte(0x2a).writeVarint(key.content().length());
    }
    Bytes tail =
        key.lease() == 0
            ? Bytes.EMPTY
            : new BinaryWriter(16).writeByte(0x30).writeVarint(key.lease()).finish();
    return new Value[] {head.finish(), key.content(), tail};
  }

  @Override
  public void writeTo(BoltWriter.Entries entries) throws IOException {
    Records records = new Records(entries);
    base.forEach(key -> {
      demand.require();
      records.put(key);
    });
    forEachChange(
        false,
        change -> {
          if (change.now().isPresent()) {
            records.put(change.now().get());
          } else {
            records.delete(change.key(), change.revision());
          }
        });
    if (records.last < revision) {
      records.delete(Bytes.EMPTY, revision);
    }
  }

  @Override
  public void close() throws IOException {
    base.close();
  }

  /** Encodes records, and numbers those of one revision. */
  private static final class Records {
    private final BoltWriter.Entries entries;
    private long last = FIRST_REVISION;
    private long position;

    Records(BoltWriter.Entries entries) {
      this.entries = entries;
    }

    void put(KeyValue key) throws IOException {
      long modified = Math.max(FIRST_REVISION, key.revisions().modified());
      entries.put(nextKey(modified, false), record(key));
    }

    void delete(Bytes key, long revision) throws IOException {
      BinaryWriter record = new BinaryWriter(key.length() + 16).writeByte(0x0a).writeBytes(key);
      entries.put(nextKey(revision, true), record.finish());
    }

    private Bytes nextKey(long revision, boolean tombstone) {
      position = revision == last ? position : 0;
      last = revision;
      return recordKey(revision, position++, tombstone);
    }
  }
}
