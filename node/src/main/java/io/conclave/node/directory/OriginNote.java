package io.conclave.node.directory;

import io.conclave.base.Bytes;
import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The stored form of a {@link ClusterOrigin}. A member also serves it at {@value #PATH} on its peer
 * URLs. It is not in the log, because a member needs it before it opens its ports.
 */
public final class OriginNote {
  public static final String PATH = "/origin";

  private static final String VERSION = "conclave-origin 1";
  private static final String FROM_ETCD_3 = "from-etcd-3 ";
  private static final String PREDATES = "predates-address-check ";

  /** Release 1.1.0 skips this line. */
  private static final String ONLY_V3 = "served-only-v3 true";

  private OriginNote() {}

  /**
   * Reads the note in a {@code member} directory. Releases up to 1.0.0 wrote none.
   *
   * @throws StartRefused if the note is damaged, because a guess could change who has access
   */
  public static Optional<ClusterOrigin> read(Path member) throws IOException, StartRefused {
    Path file = DataFile.ORIGIN.in(member);
    Optional<String> text = CheckedLines.read(file);
    return text.isEmpty()
        ? Optional.empty()
        : Optional.of(decode(text.get()).orElseThrow(() -> StartRefused.damaged(file)));
  }

  /** Saves the note, unless it is there already. It is durable when the method returns. */
  public static void write(ClusterOrigin origin, Path member) throws IOException {
    String text = encode(origin);
    if (!CheckedLines.read(DataFile.ORIGIN.in(member)).equals(Optional.of(text))) {
      DurableFiles.write(DataFile.ORIGIN.in(member), Bytes.utf8(text));
    }
  }

  public static String encode(ClusterOrigin origin) {
    List<String> lines =
        new ArrayList<>(
            List.of(
                VERSION,
                FROM_ETCD_3 + origin.fromEtcd3(),
                PREDATES + origin.predatesAddressCheck()));
    if (origin.servedOnlyV3()) {
      lines.add(ONLY_V3);
    }
    return CheckedLines.seal(lines);
  }

  /** Parses the output of {@link #encode}. Returns empty for any other text. */
  public static Optional<ClusterOrigin> decode(String text) {
    return CheckedLines.open(text)
        .filter(lines -> lines.indexOf(VERSION) == 0)
        .map(lines ->
            new ClusterOrigin(
                lines.contains(FROM_ETCD_3 + true),
                lines.contains(PREDATES + true),
                lines.contains(ONLY_V3)));
  }
}
