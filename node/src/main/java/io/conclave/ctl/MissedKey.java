package io.conclave.ctl;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.Message;
import java.util.List;
import java.util.Optional;

/** Looks in the v3 API for a key that a v2 {@code get} could not read. */
final class MissedKey {
  private MissedKey() {}

  /**
   * Returns the v3 key with exactly this name, unless the user has chosen v2.
   *
   * @throws Failure {@code missed} otherwise, also after a problem with the lookup. It gets a hint
   *     if v3 has the key with or without a leading slash, because v2 treats both spellings alike.
   */
  static KeyEvent read(Failure missed, String key, boolean quorum, Cluster cluster, Console console)
      throws Failure {
    KeyEvent found = find(key, quorum, cluster.withoutDebug()).orElseThrow(() -> missed);
    if (found.key().equals(key) && ApiChoice.isAutomatic(console)) {
      return found;
    }
    String hint = "This key exists in the v3 API. Read it with: ETCDCTL_API=3 conclavectl get ";
    throw new Failure(missed.status(), missed.getMessage() + "\n" + hint + forShell(found.key()));
  }

  private static Optional<KeyEvent> find(String key, boolean quorum, Cluster cluster) {
    try (Client client = cluster.v3Client()) {
      if (!cluster.reportsV3() || !client.reachesMember()) {
        return Optional.empty();
      }
      for (String spelling : List.of(key, key.startsWith("/") ? key.substring(1) : "/" + key)) {
        Message response =
            client.call(
                "KV/Range",
                Message.of("RangeRequest").set("key", spelling).set("serializable", !quorum));
        if (!response.messages("kvs").isEmpty()) {
          return Optional.of(
              KeyEvent.ofV3(
                  "get", response.messages("kvs").getFirst(), Optional.empty(), response, client));
        }
      }
      return Optional.empty();
    } catch (Failure noV3) {
      return Optional.empty();
    }
  }

  private static String forShell(String key) {
    String word = TerminalText.shellWord(Bytes.utf8(key));
    return key.startsWith("-") ? "-- " + word : word;
  }
}
