package io.conclave.keyspace;

import static io.conclave.base.Require.require;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Bounds;
import io.conclave.keyspace.command.KeyOperation.Compare;
import io.conclave.keyspace.command.KeyOperation.DeleteRange;
import io.conclave.keyspace.command.KeyOperation.Order;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Relation;
import io.conclave.keyspace.command.KeyOperation.SortTarget;
import io.conclave.keyspace.command.KeyOperation.Target;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.key.KeyRange;
import java.util.List;

/**
 * Encodes and decodes the {@link KeyOperation} within a command. Kinds and flags are never
 * renumbered, only added.
 */
final class OperationCodec {
  private static final int RANGE = 1;
  private static final int PUT = 2;
  private static final int DELETE_RANGE = 3;
  private static final int TXN = 4;

  private static final int KEEPS_VALUE = 1;
  private static final int KEEPS_LEASE = 1 << 1;
  private static final int PREVIOUS = 1 << 2;
  private static final int KEYS_ONLY = 1 << 3;
  private static final int COUNT_ONLY = 1 << 4;
  private static final int LEASE = 1 << 5;

  /**
   * Maximum nesting depth of transactions. Deeper ones are never proposed: etcd allows 128
   * operations, and each nested transaction counts as one.
   */
  private static final int DEPTH_MAX = 200;

  private OperationCodec() {}

  static void write(BinaryWriter out, KeyOperation operation) {
    switch (operation) {
      case Range range -> {
        require(
            range.revision() == 0,
            "a command must not read the past revision %d",
            range.revision());
        write(out.writeByte(RANGE), range.keys());
        out.writeVarint(range.limit())
            .writeByte(range.order().ordinal())
            .writeByte(range.target().ordinal())
            .writeByte((range.keysOnly() ? KEYS_ONLY : 0) | (range.countOnly() ? COUNT_ONLY : 0))
            .writeVarint(range.modified().min())
            .writeVarint(range.modified().max())
            .writeVarint(range.created().min())
            .writeVarint(range.created().max());
      }
      case Put put -> {
        int flags = (put.keepsValue() ? KEEPS_VALUE : 0) | (put.keepsLease() ? KEEPS_LEASE : 0);
        out.writeByte(PUT)
            .writeByte(flags | (put.previous() ? PREVIOUS : 0) | (put.lease() != 0 ? LEASE : 0))
            .writeBytes(put.key())
            .writePayload(put.value());
        if (put.lease() != 0) {
          out.writeLong(put.lease());
        }
      }
      case DeleteRange delete ->
          write(
              out.writeByte(DELETE_RANGE).writeByte(delete.previous() ? PREVIOUS : 0),
              delete.keys());
      case Txn txn -> {
        out.writeByte(TXN).writeVarint(txn.compares().size());
        for (Compare compare : txn.compares()) {
          write(out, compare.keys());
          out.writeByte(compare.target().ordinal())
              .writeByte(compare.relation().ordinal())
              .writeSignedVarint(compare.number())
              .writeBytes(compare.value());
        }
        writeAll(out, txn.success());
        writeAll(out, txn.failure());
      }
    }
  }

  private static void writeAll(BinaryWriter out, List<KeyOperation> operations) {
    out.writeVarint(operations.size());
    operations.forEach(each -> write(out, each));
  }

  private static void write(BinaryWriter out, KeyRange keys) {
    out.writeBytes(keys.key()).writeBytes(keys.end());
  }

  static KeyOperation read(BinaryReader in) {
    return read(in, DEPTH_MAX);
  }

  private static KeyOperation read(BinaryReader in, int depthMax) {
    int kind = in.readByte();
    return switch (kind) {
      case RANGE -> {
        KeyRange keys = readRange(in);
        long limit = in.readNatural();
        Order order = in.readEnum(Order.values(), "enum ordinal");
        SortTarget target = in.readEnum(SortTarget.values(), "enum ordinal");
        int flags = CommandCodec.readFlags(in, KEYS_ONLY | COUNT_ONLY);
        yield new Range(
            keys,
            limit,
            order,
            target,
            (flags & KEYS_ONLY) != 0,
            (flags & COUNT_ONLY) != 0,
            new Bounds(in.readNatural(), in.readNatural()),
            new Bounds(in.readNatural(), in.readNatural()));
      }
      case PUT -> {
        int flags = CommandCodec.readFlags(in, KEEPS_VALUE | KEEPS_LEASE | PREVIOUS | LEASE);
        yield new Put(
            readKey(in),
            in.readBorrowed(), // the ValueKeeper trims or counts it
            (flags & LEASE) != 0 ? in.readLong() : 0,
            (flags & KEEPS_VALUE) != 0,
            (flags & KEEPS_LEASE) != 0,
            (flags & PREVIOUS) != 0);
      }
      case DELETE_RANGE -> {
        int flags = CommandCodec.readFlags(in, PREVIOUS);
        yield new DeleteRange(readRange(in), flags != 0);
      }
      case TXN -> {
        if (depthMax == 0) {
          throw new MalformedData("a transaction is nested too deeply");
        }
        yield new Txn(
            in.readList(6, OperationCodec::readCompare),
            in.readList(3, one -> read(one, depthMax - 1)),
            in.readList(3, one -> read(one, depthMax - 1)));
      }
      default -> throw new MalformedData("unknown kind of operation " + kind);
    };
  }

  private static Compare readCompare(BinaryReader in) {
    return new Compare(
        readRange(in),
        in.readEnum(Target.values(), "enum ordinal"),
        in.readEnum(Relation.values(), "enum ordinal"),
        in.readSignedVarint(),
        in.readBytes());
  }

  private static KeyRange readRange(BinaryReader in) {
    return new KeyRange(readKey(in), in.readBytes());
  }

  private static Bytes readKey(BinaryReader in) {
    Bytes key = in.readBytes();
    if (key.isEmpty()) {
      throw new MalformedData("a key is empty");
    }
    return key;
  }
}
