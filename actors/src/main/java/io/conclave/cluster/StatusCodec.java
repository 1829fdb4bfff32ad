package io.conclave.cluster;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.raft.core.MemberId;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The binary form of a {@link MemberStatus}. A later version may add figures and append fields;
 * this one skips them.
 */
final class StatusCodec {
  private StatusCodec() {}

  static Bytes encode(MemberStatus status) {
    var bytes = new ByteArrayOutputStream(512);
    try (var out = new DataOutputStream(bytes)) {
      out.writeUTF(status.role().text());
      out.writeUTF(status.version());
      out.writeByte(status.figures().size());
      for (Map.Entry<Figure, Long> figure : new TreeMap<>(status.figures()).entrySet()) {
        out.writeUTF(figure.getKey().key());
        out.writeLong(figure.getValue());
      }
      int room = (StatusTable.STATUS_BYTES_MAX - out.size() - 1) / (2 * Long.BYTES);
      List<MemberId> peers =
          status.peerLag().keySet().stream()
              .sorted()
              .limit(Math.min(room, StatusTable.ENTRIES_MAX))
              .toList();
      out.writeByte(peers.size());
      for (MemberId peer : peers) {
        out.writeLong(peer.value());
        out.writeLong(status.peerLag().get(peer));
      }
      int left = StatusTable.STATUS_BYTES_MAX - out.size();
      if (status.clients().isPresent() && left >= ClientSummaryCodec.FRAME_BYTES) {
        out.write(ClientSummaryCodec.encode(status.clients().get(), left).unsafeArray());
      }
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return Bytes.adopt(bytes.toByteArray());
  }

  /** Returns the status, or empty if the bytes are malformed. */
  static Optional<MemberStatus> decode(Bytes bytes) {
    try (var in = new DataInputStream(new ByteArrayInputStream(bytes.unsafeArray()))) {
      MemberStatus.Role role = MemberStatus.Role.of(in.readUTF());
      // The version is printed on terminals, so it must not contain control characters.
      String version = in.readUTF().replaceAll("\\P{Print}", "?");
      Map<Figure, Long> figures = new EnumMap<>(Figure.class);
      for (int left = in.readUnsignedByte(); left > 0; left--) {
        Optional<Figure> figure = Figure.of(in.readUTF());
        long value = in.readLong();
        figure.ifPresent(known -> figures.put(known, value));
      }
      Map<MemberId, Long> peerLag = new HashMap<>();
      for (int left = in.readUnsignedByte(); left > 0; left--) {
        peerLag.put(new MemberId(in.readLong()), in.readLong());
      }
      Optional<ClientSummary> clients =
          in.available() == 0
              ? Optional.empty()
              : Optional.of(ClientSummaryCodec.decode(Bytes.adopt(in.readAllBytes())));
      return Optional.of(new MemberStatus(role, version, figures, peerLag, clients));
    } catch (IOException | MalformedData malformed) {
      return Optional.empty();
    }
  }
}
