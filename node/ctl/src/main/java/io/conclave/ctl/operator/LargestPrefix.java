package io.conclave.ctl.operator;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.HistoryService;
import io.conclave.net.grpc.Usage;
import io.conclave.net.grpc.UsageGetRequest;
import io.conclave.net.grpc.UsageGetResponse;
import java.util.List;
import java.util.Optional;

/**
 * The prefix or key that fills a store, for {@code doctor}. The search descends while one child
 * holds more than half of its parent, so it finds {@code /registry/events/} rather than {@code /}.
 *
 * @param bytes its live data
 * @param totalBytes the live data of all keys and leases that the user may read
 */
record LargestPrefix(Bytes prefix, boolean isKey, long keys, long bytes, long totalBytes) {
  private static final int DEPTH_MAX = 16;
  private static final Bytes SLASH = Bytes.utf8("/");

  /** Returns the line for {@code doctor}. */
  String finding() {
    String name = TerminalText.of(prefix);
    long percent = Math.round(100.0 * bytes / totalBytes);
    String share = percent + " % of the live data that you may read";
    return isKey
        ? "the largest key is %s, with %s: 'conclavectl du' lists the others."
            .formatted(name, share)
        : "the largest prefix is %s, with %s and %s. For details, run: conclavectl du %s"
            .formatted(
                name, TerminalText.count(keys, "key"), share, TerminalText.shellWord(prefix));
  }

  /** Asks as the user of the command line. Returns empty if that user may read no key. */
  static Optional<LargestPrefix> find(Cluster cluster) throws Failure {
    try (Client client = cluster.v3Client()) {
      if (!client.reachesMember()) {
        throw cluster.failure("v3 reaches no member");
      }
      return descend(client);
    }
  }

  private static Optional<LargestPrefix> descend(Client client) throws Failure {
    Optional<LargestPrefix> found = Optional.empty();
    for (int depth = 0; depth < DEPTH_MAX; depth++) {
      Bytes parent = found.map(LargestPrefix::prefix).orElse(Bytes.EMPTY);
      // The limits do not count the history, and the search must work without a quorum.
      var request = new UsageGetRequest().prefix(parent).limit(1).liveOnly(true).serializable(true);
      UsageGetResponse response = client.call(HistoryService.USAGE_GET, request);
      List<Usage> children = response.children();
      if (children.isEmpty()) {
        break;
      }
      Usage child = children.getFirst();
      long parentBytes = response.totalOrEmpty().liveBytes();
      var next =
          new LargestPrefix(
              child.prefix(),
              child.isKey(),
              child.keys(),
              child.liveBytes(),
              found.map(LargestPrefix::totalBytes).orElse(parentBytes + response.leaseBytes()));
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
