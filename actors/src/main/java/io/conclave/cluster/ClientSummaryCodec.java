package io.conclave.cluster;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.cluster.ClientSummary.NearLimit;
import io.conclave.cluster.ClientUse.Column;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * The binary form of a {@link ClientSummary}. Members of all releases drop a status that is too
 * long, so the lists keep only the items that fit. Each item has its length, so that a later
 * version can append fields.
 */
final class ClientSummaryCodec {
  /** The most that the count of clients and the lengths of both lists take. */
  static final int FRAME_BYTES = 14;

  private static final int LENGTH_BYTES = 2;

  private ClientSummaryCodec() {}

  static Bytes encode(ClientSummary summary, int bytesMax) {
    BinaryWriter out = new BinaryWriter(bytesMax).writeVarint(summary.count());
    int left =
        writeFitting(
            out, summary.nearLimits(), ClientSummaryCodec::encodeLimit, bytesMax - FRAME_BYTES);
    writeFitting(out, summary.largest(), ClientSummaryCodec::encodeClient, left);
    return out.finish();
  }

  static ClientSummary decode(Bytes bytes) {
    var in = new BinaryReader(bytes);
    return new ClientSummary(
        in.readNatural(),
        in.readList(1, list -> readLimit(new BinaryReader(list.readBytes()))),
        in.readList(1, list -> readClient(new BinaryReader(list.readBytes()))));
  }

  /** Returns the number of bytes that remain. */
  private static <T> int writeFitting(
      BinaryWriter out, List<T> items, Function<T, Bytes> encode, int bytesMax) {
    List<Bytes> fitting = new ArrayList<>();
    int left = bytesMax;
    for (T item : items) {
      Bytes bytes = encode.apply(item);
      if (LENGTH_BYTES + bytes.length() > left) {
        break;
      }
      left -= LENGTH_BYTES + bytes.length();
      fitting.add(bytes);
    }
    out.writeVarint(fitting.size());
    fitting.forEach(out::writeBytes);
    return left;
  }

  private static Bytes encodeLimit(NearLimit near) {
    return new BinaryWriter(64)
        .writeText(near.limit())
        .writeText(near.client())
        .writeVarint(near.heldPercent())
        .writeVarint(near.usedPercent())
        .writeBoolean(near.wasRefused())
        .finish();
  }

  private static NearLimit readLimit(BinaryReader in) {
    return new NearLimit(
        in.readText(), in.readText(), in.readVarint(), in.readVarint(), in.readBoolean());
  }

  private static Bytes encodeClient(ClientUse client) {
    BinaryWriter out = new BinaryWriter(64).writeText(client.name()).writeText(client.address());
    for (Column column : Column.values()) {
      out.writeVarint(client.get(column));
    }
    return out.finish();
  }

  private static ClientUse readClient(BinaryReader in) {
    return ClientUse.of(in.readText(), in.readText(), column -> in.readVarint());
  }
}
