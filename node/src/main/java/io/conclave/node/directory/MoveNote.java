package io.conclave.node.directory;

import io.conclave.base.Bytes;
import io.conclave.base.Sha256;
import io.conclave.etcd.v3.StoreDigest;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.raft.core.LogPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Records from which data a member began that took over etcd's data directory in place. The member
 * stores the note, and serves it to the other members at {@value #PATH} on its peer URLs.
 *
 * @param etcdFiles the {@link DataLayout#etcdFilesDigest} at the move
 * @param token identifies the data and the founders; the member ids are derived from it
 * @param position the end of the etcd log that the data comes from; the origin for a learner's log
 * @param options the flags that changed the data on import, which all founders must share
 * @param stores first this member's own store of etcd, and last the one that the data comes from;
 *     empty if there is nothing to compare, and in notes of 1.0.0
 */
public record MoveNote(
    String etcdFiles,
    String token,
    LogPosition position,
    String options,
    List<StoreDigest> stores) {
  public static final String PATH = "/takeover";

  private static final String VERSION = "conclave-takeover 1";
  private static final int LINES = 6;
  private static final int DIGEST_BYTES = 16;

  /** Returns a short hash of {@code content}, in hex digits. */
  public static String digest(Bytes content) {
    byte[] hash = Sha256.newDigest().digest(content.toArray());
    return HexFormat.of().formatHex(hash, 0, DIGEST_BYTES);
  }

  /** Returns a token that is equal on two members only if they begin with the same state. */
  public static String tokenOf(String fingerprint, String founders, String options) {
    return digest(Bytes.utf8(String.join("\n", fingerprint, founders, options)));
  }

  /** Reads the note in a {@code member} directory. Returns empty if it is missing or damaged. */
  public static Optional<MoveNote> read(Path member) throws IOException {
    return CheckedLines.read(DataFile.TAKEOVER.in(member)).flatMap(MoveNote::decode);
  }

  /** Parses the output of {@link #encode}. Returns empty for any other text. */
  public static Optional<MoveNote> decode(String text) {
    return CheckedLines.open(text)
        .filter(lines -> lines.size() >= LINES && lines.getFirst().equals(VERSION))
        .map(lines -> lines.stream().map(line -> line.substring(line.indexOf(' ') + 1)).toList())
        .filter(values -> values.get(3).matches("\\d{1,18}") && values.get(4).matches("\\d{1,18}"))
        .map(values ->
            new MoveNote(
                values.get(1),
                values.get(2),
                new LogPosition(Long.parseLong(values.get(3)), Long.parseLong(values.get(4))),
                values.get(5),
                values.stream()
                    .skip(LINES)
                    .flatMap(line -> StoreDigest.decode(line).stream())
                    .toList()));
  }

  public String encode() {
    List<String> lines =
        new ArrayList<>(
            List.of(
                VERSION,
                "etcd-files " + etcdFiles,
                "token " + token,
                "term " + position.term(),
                "index " + position.index(),
                "options " + options));
    stores.forEach(store -> lines.add("store " + store.encode()));
    return CheckedLines.seal(lines);
  }

  /** Saves the note in a {@code member} directory. It is durable when the method returns. */
  public void write(Path member) throws IOException {
    DurableFiles.write(DataFile.TAKEOVER.in(member), Bytes.utf8(encode()));
  }

  /** Returns this member's note for when it continues from the data of {@code source}. */
  public MoveNote following(MoveNote source) {
    List<StoreDigest> both =
        stores.isEmpty() || source.stores.isEmpty()
            ? List.of()
            : List.of(stores.getFirst(), source.stores.getLast());
    return new MoveNote(etcdFiles, source.token, source.position, options, both);
  }
}
