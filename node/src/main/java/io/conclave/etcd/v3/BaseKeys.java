package io.conclave.etcd.v3;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.state.KeySpace;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The keys as they were before the first revision of the history, sorted by mod revision. Each is
 * either still live or was replaced by a change in the history.
 *
 * <p>The sort carries no value of a live key, which is looked up when it is read. A replaced value
 * could only be found by decoding a page of the history. So a small one goes through the sort, and
 * a large one stays here as a reference to the handle that the history holds anyway.
 */
final class BaseKeys implements Closeable {
  private static final int LIVE = 0;
  private static final int REPLACED_SMALL = 1;
  private static final int REPLACED_LARGE = 2;

  private final KeySpace tree;
  private final RevisionSort sort;
  private final List<Value> replacedLarge = new ArrayList<>();

  interface Visitor {
    void visit(KeyValue key) throws IOException;
  }

  BaseKeys(KeySpace tree, RevisionSort sort) {
    this.tree = tree;
    this.sort = sort;
  }

  /** Returns the live keys in {@code range}, as a lazy list if they are many. */
  static List<KeyValue> live(KeySpace tree, KeyRange range) {
    Outcome.Operated outcome = (Outcome.Operated) tree.read(Range.of(range));
    return ((KeyResult.Found) outcome.result()).keys();
  }

  void addLive(KeyValue key) throws IOException {
    add(key, record(key, LIVE).writeVarint(key.content().length()));
  }

  void addReplaced(KeyValue key) throws IOException {
    if (key.content().length() < HeapBytes.SHARED_VALUE_BYTES_MIN) {
      add(key, record(key, REPLACED_SMALL).writeBytes(key.value()));
    } else {
      add(key, record(key, REPLACED_LARGE).writeVarint(replacedLarge.size()));
      replacedLarge.add(key.content());
    }
  }

  private static BinaryWriter record(KeyValue key, int kind) {
    return new BinaryWriter(key.key().length() + 48)
        .writeBytes(key.key())
        .writeVarint(key.revisions().created())
        .writeVarint(key.revisions().version())
        .writeVarint(key.lease())
        .writeByte(kind);
  }

  private void add(KeyValue key, BinaryWriter record) throws IOException {
    sort.add(key.revisions().modified(), record.finish());
  }

  /** Visits the keys in ascending order of their mod revisions, and reads no large value. */
  void forEach(Visitor visitor) throws IOException {
    sort.forEach((modified, record) -> {
      var in = new BinaryReader(record);
      Bytes key = in.readBytes();
      var revisions = new Revisions(in.readVarint(), modified, in.readVarint());
      long lease = in.readVarint();
      Value value =
          switch (in.readByte()) {
            case LIVE -> new LiveValue(key, (int) in.readVarint());
            case REPLACED_SMALL -> in.readBytes();
            default -> replacedLarge.get((int) in.readVarint());
          };
      visitor.visit(new KeyValue(key, value, revisions, lease));
    });
  }

  @Override
  public void close() throws IOException {
    sort.close();
  }

  /** The value of a live key. It is never compared. */
  private final class LiveValue implements Value {
    private final Bytes key;
    private final int length;

    LiveValue(Bytes key, int length) {
      this.key = key;
      this.length = length;
    }

    @Override
    public int length() {
      return length;
    }

    @Override
    public Bytes cachedOrNull() {
      return null;
    }

    @Override
    public Bytes read() {
      return live(tree, KeyRange.of(key)).getFirst().value();
    }
  }
}
