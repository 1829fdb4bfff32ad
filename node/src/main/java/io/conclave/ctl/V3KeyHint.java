package io.conclave.ctl;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Failure;
import java.util.List;

/** Tells the user of a v2 {@code get} that the key which it missed exists for v3 clients. */
final class V3KeyHint {
  private V3KeyHint() {}

  /**
   * Returns the failure with a line added if v3 has the key, with or without a leading slash: v2
   * treats both spellings alike. Any problem with the lookup leaves the failure as it is.
   */
  static Failure addTo(Failure missed, String key, Cluster cluster) {
    Cluster quiet = cluster.withoutDebug();
    var gateway = new V3Gateway();
    try {
      gateway.authenticate(quiet);
      for (String spelling : List.of(key, key.startsWith("/") ? key.substring(1) : "/" + key)) {
        String range =
            "{\"key\":\"%s\",\"count_only\":true,\"serializable\":true}"
                .formatted(V3Gateway.encode(spelling));
        if (V3Gateway.json(gateway.send(quiet, "kv/range", range)).at("count").text().equals("1")) {
          String hint =
              "This key exists in the v3 API. Read it with: ETCDCTL_API=3 conclavectl get ";
          return new Failure(
              missed.status(), missed.getMessage() + "\n" + hint + forShell(spelling));
        }
      }
      return missed;
    } catch (Failure noV3) {
      return missed;
    }
  }

  private static String forShell(String key) {
    String word = TerminalText.shellWord(Bytes.utf8(key));
    return key.startsWith("-") ? "-- " + word : word;
  }
}
