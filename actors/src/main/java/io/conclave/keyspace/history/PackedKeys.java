package io.conclave.keyspace.history;

import static io.conclave.base.Require.require;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.tree.FileNode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Consecutive keys of a bulk removal whose values have left the heap. The <em>table</em> stays in
 * the heap, so the keys can be counted and listed without the disk.
 *
 * <p>This is a stored format. For each key, the table has the length of the prefix that it shares
 * with the key before it, the rest of the key, and the numbers of its last state. The first of the
 * values holds all small values, and the large ones follow. After a compaction there are no values,
 * and the table has only the keys.
 */
public final class PackedKeys {
  /** The size of keys and small values at which a {@link Builder} is full. */
  private static final int FULL_BYTES = 32 << 10;

  /** The heap of this object and its small parts. */
  private static final int OBJECT_BYTES = 192;

  private final Bytes table;
  private final List<Value> values;
  private final Bytes first;
  private final Bytes last;
  private final int count;
  private final HistorySize size;

  private PackedKeys(Bytes table, List<Value> values, Bytes first, Bytes last, int count) {
    this.table = table;
    this.values = List.copyOf(values);
    this.first = first;
    this.last = last;
    this.count = count;
    long bytes = table.length();
    long stored = 0;
    for (Value value : values) {
      bytes += value.length();
      stored += isLarge(value.length()) ? value.length() : 0;
    }
    long objects = OBJECT_BYTES + (long) HeapBytes.HANDLE_BYTES * values.size();
    this.size =
        HistorySize.ofRemoval(
            bytes, bytes - stored + objects + first.length() + last.length(), stored);
  }

  /** The inverse of {@link #table} and {@link #values}. */
  public static PackedKeys restored(Bytes table, List<Value> values) {
    List<RemovedKey> keys = decode(table, values);
    require(!keys.isEmpty(), "a table of removed keys is empty");
    return new PackedKeys(table, values, keys.getFirst().key(), keys.getLast().key(), keys.size());
  }

  private static boolean isLarge(long length) {
    return length >= HeapBytes.SHARED_VALUE_BYTES_MIN;
  }

  Bytes table() {
    return table;
  }

  List<Value> values() {
    return values;
  }

  HistorySize size() {
    return size;
  }

  int count() {
    return count;
  }

  int count(KeyRange range) {
    return range.contains(first) && range.contains(last) ? count : keys(range).size();
  }

  List<RemovedKey> keys(KeyRange range) {
    boolean overlaps =
        first.compareTo(range.key()) < 0 ? range.key().compareTo(last) <= 0 : range.contains(first);
    return overlaps
        ? decode(table, values).stream().filter(each -> range.contains(each.key())).toList()
        : List.of();
  }

  PackedKeys withoutStates() {
    Builder bare = new Builder();
    decode(table, values).forEach(each -> bare.add(each.key()));
    return bare.finish(ValueKeeper.IN_HEAP);
  }

  private static List<RemovedKey> decode(Bytes table, List<Value> values) {
    List<RemovedKey> keys = new ArrayList<>();
    Bytes key = Bytes.EMPTY;
    int offset = 0;
    int nextLarge = 1;
    for (BinaryReader in = new BinaryReader(table); in.remaining() > 0; ) {
      long shared = in.readNatural();
      require(shared <= key.length(), "a removed key has an invalid prefix");
      key = key.slice(0, (int) shared).concat(in.readBytes());
      if (values.isEmpty()) {
        keys.add(new RemovedKey.Packed(key, Optional.empty(), 0, 0, Deadline.NEVER));
        continue;
      }
      long length = in.readNatural();
      if (isLarge(length)) {
        require(nextLarge < values.size(), "a removed key lacks its large value");
        keys.add(readState(in, key, values.get(nextLarge++)));
      } else {
        keys.add(
            readState(
                in,
                key,
                length == 0
                    ? Bytes.EMPTY
                    : new ValueSlice(values.getFirst(), offset, (int) length)));
        offset += (int) length;
        require(offset <= values.getFirst().length(), "a removed key lacks its value");
      }
    }
    return keys;
  }

  private static RemovedKey readState(BinaryReader in, Bytes key, Value value) {
    long modified = in.readNatural();
    long created = modified - in.readSignedVarint();
    Revisions revisions =
        new Revisions(
            created - in.readSignedVarint(), modified - in.readSignedVarint(), in.readNatural());
    KeyValue state = new KeyValue(key, value, revisions, in.readVarint());
    long deadline = in.readBoolean() ? in.readSignedVarint() : Deadline.NEVER;
    return new RemovedKey.Packed(key, Optional.of(state), created, modified, deadline);
  }

  /** Takes keys in ascending order, either all with their states or all without. */
  static final class Builder {
    private final BinaryWriter table = new BinaryWriter(256);
    private final List<Bytes> small = new ArrayList<>();
    private final List<Value> large = new ArrayList<>();
    private Bytes first = Bytes.EMPTY;
    private Bytes last = Bytes.EMPTY;
    private int count;
    private long bytes;

    void add(Bytes key) {
      int shared = Arrays.mismatch(last.unsafeArray(), key.unsafeArray());
      table.writeVarint(shared).writeBytes(key.slice(shared, key.length()));
      first = count++ == 0 ? key : first;
      last = key;
      bytes += key.length();
    }

    void add(Bytes key, FileNode file) {
      add(key);
      if (isLarge(file.valueLength())) {
        large.add(file.content());
      } else {
        small.add(file.content().read());
        bytes += file.valueLength();
      }
      Revisions revisions = file.revisions();
      table
          .writeVarint(file.valueLength())
          .writeVarint(file.modifiedIndex())
          .writeSignedVarint(file.modifiedIndex() - file.createdIndex())
          .writeSignedVarint(file.createdIndex() - revisions.created())
          .writeSignedVarint(file.modifiedIndex() - revisions.modified())
          .writeVarint(revisions.version())
          .writeVarint(file.lease())
          .writeBoolean(file.expires());
      if (file.expires()) {
        table.writeSignedVarint(file.deadline());
      }
    }

    boolean isFull() {
      return bytes + table.length() >= FULL_BYTES;
    }

    PackedKeys finish(ValueKeeper keeper) {
      List<Value> values = new ArrayList<>(large);
      if (!small.isEmpty() || !large.isEmpty()) {
        values.addFirst(keeper.keepIfLarge(Bytes.join(small)));
      }
      return new PackedKeys(table.finish(), values, first, last, count);
    }
  }
}
