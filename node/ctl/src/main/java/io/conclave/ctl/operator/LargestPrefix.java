package io.conclave.ctl.operator;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Json;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v2.V3Gateway;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * The prefix or key that fills a store, for {@code doctor}. The search descends while one child
 * holds more than half of its parent, so it finds {@code /registry/events/} rather than {@code /}.
 *
 * @param bytes its live data
 * @param totalBytes the live data of all keys that the user may read
 */
record LargestPrefix(Bytes prefix, boolean isKey, long keys, long bytes, long totalBytes) {
  private static final int DEPTH_MAX = 16;
  private static final Bytes SLASH = Bytes.utf8("/");

  /** The limits do not count the history, and the search must work without a quorum. */
  private static final String REQUEST =
      "{\"prefix\":\"%s\",\"limit\":1,\"live_only\":true,\"serializable\":true}";

  /** Returns the line for {@code doctor}. */
  String finding() {
    String name = TerminalText.of(prefix);
    long percent = Math.round(100.0 * bytes / totalBytes);
    String share = percent + " % of the live data that you may read";
    return isKey
        ? "the largest key is %s, with %s: 'conclavectl du' lists the others."
            .formatted(name, share)
        : "the largest prefix is %s, with %d %s and %s. For details, run: conclavectl du %s"
            .formatted(
                name, keys, keys == 1 ? "key" : "keys", share, TerminalText.shellWord(prefix));
  }

  /** Asks as the user of the command line. Returns empty if that user may read no key. */
  static Optional<LargestPrefix> find(Cluster cluster) throws Failure {
    V3Gateway gateway = new V3Gateway();
    gateway.authenticate(cluster);
    Optional<LargestPrefix> found = Optional.empty();
    for (int depth = 0; depth < DEPTH_MAX; depth++) {
      Bytes parent = found.map(LargestPrefix::prefix).orElse(Bytes.EMPTY);
      String body = REQUEST.formatted(Base64.getEncoder().encodeToString(parent.unsafeArray()));
      Json response = V3Gateway.result(gateway.send(cluster, "usage", body));
      List<Json> children = response.at("children").items();
      if (children.isEmpty()) {
        break;
      }
      Json child = children.getFirst();
      long parentBytes = response.at("total").at("live_bytes").number();
      var next =
          new LargestPrefix(
              V3Gateway.decodeBytes(child.at("prefix")),
              child.at("is_key").isTrue(),
              child.at("keys").number(),
              child.at("live_bytes").number(),
              found.map(LargestPrefix::totalBytes).orElse(parentBytes));
      // Nearly all keys begin with a slash, so any prefix below it says more.
      boolean saysMore = parent.isEmpty() || parent.equals(SLASH) && !next.isKey;
      if (!saysMore && 2 * next.bytes <= parentBytes) {
        break;
      }
      found = Optional.of(next);
      if (next.isKey) {
        break;
      }
    }
    return found;
  }
}
