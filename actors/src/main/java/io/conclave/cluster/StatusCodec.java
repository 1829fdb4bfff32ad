package io.conclave.cluster;

import io.conclave.base.Bytes;
import io.conclave.base.Headway;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The binary form of a {@link MemberStatus}. A later version may add figures and append fields;
 * this one skips them.
 */
final class StatusCodec {
  /** The numbers of a transfer travel as three figures, such as {@code sent 8e9e05c52164694d}. */
  private static final Pattern SENT = Pattern.compile("sent ([0-9a-f]{1,16})");

  /** More transfers would displace the lags of the peers. */
  private static final int TRANSFERS_MAX = 4;

  private StatusCodec() {}

  static Bytes encode(MemberStatus status) {
    var bytes = new ByteArrayOutputStream(512);
    try (var out = new DataOutputStream(bytes)) {
      out.writeUTF(status.role().text());
      out.writeUTF(status.version());
      Map<String, Long> figures = figuresOf(status);
      out.writeByte(figures.size());
      for (Map.Entry<String, Long> figure : figures.entrySet()) {
        out.writeUTF(figure.getKey());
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

  private static Map<String, Long> figuresOf(MemberStatus status) {
    Map<String, Long> figures = new LinkedHashMap<>();
    new TreeMap<>(status.figures()).forEach((figure, value) -> figures.put(figure.key(), value));
    new TreeMap<>(status.transfers())
        .entrySet().stream()
            .limit(TRANSFERS_MAX)
            .forEach(transfer -> {
              figures.put("sent " + transfer.getKey(), transfer.getValue().doneBytes());
              figures.put("of " + transfer.getKey(), transfer.getValue().totalBytes());
              figures.put("left " + transfer.getKey(), transfer.getValue().secondsLeft());
            });
    return figures;
  }

  private static Map<MemberId, Headway> transfersIn(Map<String, Long> figures) {
    Map<MemberId, Headway> transfers = new HashMap<>();
    figures.forEach((key, sent) -> {
      Matcher name = SENT.matcher(key);
      if (name.matches()) {
        String to = name.group(1);
        long total = figures.getOrDefault("of " + to, sent);
        transfers.put(
            MemberId.parse(to), new Headway(sent, total, figures.getOrDefault("left " + to, -1L)));
      }
    });
    return transfers;
  }

  /** Returns the status, or empty if the bytes are malformed. */
  static Optional<MemberStatus> decode(Bytes bytes) {
    try (var in = new DataInputStream(new ByteArrayInputStream(bytes.unsafeArray()))) {
      MemberStatus.Role role = MemberStatus.Role.of(in.readUTF());
      // The version is printed on terminals, so it must not contain control characters.
      String version = in.readUTF().replaceAll("\\P{Print}", "?");
      Map<String, Long> named = new HashMap<>();
      for (int left = in.readUnsignedByte(); left > 0; left--) {
        named.put(in.readUTF(), in.readLong());
      }
      Map<Figure, Long> figures = new EnumMap<>(Figure.class);
      named.forEach((key, value) -> Figure.of(key).ifPresent(known -> figures.put(known, value)));
      Map<MemberId, Long> peerLag = new HashMap<>();
      for (int left = in.readUnsignedByte(); left > 0; left--) {
        peerLag.put(new MemberId(in.readLong()), in.readLong());
      }
      Optional<ClientSummary> clients =
          in.available() == 0
              ? Optional.empty()
              : Optional.of(ClientSummaryCodec.decode(Bytes.adopt(in.readAllBytes())));
      return Optional.of(
          new MemberStatus(role, version, figures, peerLag, clients, transfersIn(named)));
    } catch (IOException | MalformedData malformed) {
      return Optional.empty();
    }
  }
}
