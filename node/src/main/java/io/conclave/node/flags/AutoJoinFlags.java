package io.conclave.node.flags;

import io.conclave.base.Bytes;
import io.conclave.net.http.MemberUrl;
import io.conclave.secret.SecretFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The settings of a member that has {@code --auto-join}.
 *
 * @param secretFile the file with the secret by which a joining member proves itself
 * @param countsStartedMembers whether {@code --strict-reconfig-check} was given. Otherwise several
 *     members can be added before the first of them starts
 */
public record AutoJoinFlags(Optional<Path> secretFile, boolean countsStartedMembers) {
  private static final int SECRET_BYTES_MIN = 16;
  private static final int SECRET_BYTES_MAX = 64 << 10;

  /** Reads the flags, and returns empty without {@code --auto-join}. */
  static Optional<AutoJoinFlags> of(FlagValues values) throws StartRefused {
    Optional<Path> file =
        Optional.of(values.text(Flag.AUTO_JOIN_SECRET_FILE))
            .filter(text -> !text.isEmpty())
            .map(Path::of);
    if (!values.isOn(Flag.AUTO_JOIN)) {
      if (file.isPresent()) {
        throw StartRefused.flags("--auto-join-secret-file needs --auto-join");
      }
      return Optional.empty();
    }
    if (values.isGiven(Flag.DISCOVERY)
        || values.isGiven(Flag.DISCOVERY_SRV)
        || !values.text(Flag.PROXY).equals("off")
        || !values.clusterToJoin().isEmpty()
        || values.startsAnew()) {
      throw StartRefused.flags(
          "--auto-join is for members that are listed in --initial-cluster: leave out --discovery,"
              + " --discovery-srv, --proxy, -C and -i");
    }
    if (MemberUrl.hasUnix(values.text(Flag.INITIAL_ADVERTISE_PEER_URLS))) {
      throw StartRefused.flags("--auto-join: " + MemberUrl.PEERS_NEED_TCP);
    }
    var flags = new AutoJoinFlags(file, values.isGiven(Flag.STRICT_RECONFIG_CHECK));
    var _ = flags.secret();
    return Optional.of(flags);
  }

  /**
   * Reads the secret without surrounding white space. The file may change while the member runs.
   */
  public Optional<Bytes> secret() throws StartRefused {
    if (secretFile.isEmpty()) {
      return Optional.empty();
    }
    String rule =
        "%s must have %d to %d bytes: create it with 'openssl rand -hex 32'"
            .formatted(secretFile.get(), SECRET_BYTES_MIN, SECRET_BYTES_MAX);
    try {
      SecretFile file = SecretFile.read(secretFile.get(), SECRET_BYTES_MAX, rule);
      String text = stripped(file.text());
      if (stripped(file.stored()).length() < SECRET_BYTES_MIN || text.isEmpty()) {
        throw new IOException(rule);
      }
      return Optional.of(Bytes.utf8(text));
    } catch (IOException e) {
      throw StartRefused.because("--auto-join-secret-file: %s", e.getMessage());
    }
  }

  private static String stripped(Bytes content) {
    return new String(content.unsafeArray(), StandardCharsets.ISO_8859_1).strip();
  }
}
