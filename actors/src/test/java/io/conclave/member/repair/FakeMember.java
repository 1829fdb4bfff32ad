package io.conclave.member.repair;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import io.conclave.keyspace.DiskValue;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.ValueStore;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;

/** A tree whose large values can be damaged. Ten values in a row share a file. */
final class FakeMember implements ValueStore {
  final List<Stored> values = new ArrayList<>();
  KeySpace tree = KeySpace.initial(1000);
  boolean diskIsFull;
  boolean isExporting;
  long verifiedBytes;

  FakeMember() {
    apply(new Command.RaiseVersion(CommandVersion.VALUE_FILES.number));
  }

  /** All values of equal length have the same checksum, as if a client had crafted them. */
  final class Stored implements DiskValue {
    private final String file = "file" + values.size() / 10;
    private Bytes bytes;
    boolean flipped;
    boolean damaged;

    private Stored(Bytes bytes) {
      this.bytes = bytes;
    }

    void damage() {
      flipped = true;
      damaged = true;
    }

    @Override
    public int length() {
      return bytes.length();
    }

    @Override
    public Bytes cachedOrNull() {
      return null;
    }

    @Override
    public Bytes read() {
      if (flipped) {
        throw new UnreadableValue(UnreadableValue.Reason.DAMAGED, file);
      }
      return bytes;
    }

    @Override
    public String file() {
      return file;
    }

    @Override
    public boolean repair(Bytes received) {
      if (received.length() != length()) {
        return false;
      }
      bytes = received;
      flipped = false;
      damaged = false;
      return true;
    }

    @Override
    public Check verify() {
      verifiedBytes += length();
      boolean isNew = flipped && !damaged;
      damaged = flipped;
      return isNew ? Check.DAMAGED : Check.NOTHING_NEW;
    }

    @Override
    public long checksum() {
      return read().checksum();
    }

    @Override
    public IdentityHashMap<Value, Bytes> readNeighbours(List<Value> values) {
      return new IdentityHashMap<>();
    }
  }

  void apply(Command command) {
    KeySpaceBatch batch = tree.batch(bytes -> keep(bytes, 0));
    batch.apply(command, Stamp.ZERO);
    tree = batch.seal();
  }

  /** Returns the tree with all its values, as a backup reads it. */
  Bytes export() {
    List<Bytes> parts = new ArrayList<>();
    TreeCodec.write(tree, List.of(), parts::add, large -> parts.add(large.read()));
    return Bytes.join(parts);
  }

  @Override
  public Value keep(Bytes bytes, long logIndex) {
    values.add(new Stored(bytes));
    return values.getLast();
  }

  @Override
  public List<DiskValue> damaged() {
    return List.copyOf(values.stream().filter(value -> value.damaged).toList());
  }

  @Override
  public boolean isDamaged(DiskValue value) {
    return ((Stored) value).damaged;
  }

  @Override
  public boolean writeRepaired() {
    return !diskIsFull;
  }

  @Override
  public Usage usage() {
    return new Usage(values.stream().mapToLong(Stored::length).sum(), damaged().size());
  }

  @Override
  public boolean isExporting() {
    return isExporting;
  }
}
