package io.conclave.diagnosis;

import io.conclave.base.ByteSize;
import io.conclave.keyspace.TreeLimit;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.state.KeySpace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/** Finds the prefixes that are near their quotas, or have refused a write in the last minute. */
public final class FullPrefixes {
  private static final long RECENT_MILLIS = 60_000;
  private static final int NAMED_MAX = 10;

  private FullPrefixes() {}

  /**
   * Returns the findings, beginning with the prefixes that refuse writes.
   *
   * @param mayName whether the reader may see the prefixes, and not only their number
   */
  public static List<String> findings(KeySpace tree, long clusterTime, boolean mayName) {
    Predicate<PrefixQuota> refuses =
        quota -> quota.refusals() > 0 && clusterTime - quota.refusedAt() < RECENT_MILLIS;
    List<PrefixQuota> found =
        tree.quotas().list().stream()
            .filter(refuses.or(quota -> share(tree, quota) >= TreeLimit.NEARLY_FULL))
            .sorted(
                Comparator.comparing(refuses::test)
                    .thenComparingDouble(quota -> share(tree, quota))
                    .reversed())
            .toList();
    List<String> findings = new ArrayList<>();
    found.stream()
        .limit(mayName ? NAMED_MAX : 0)
        .forEach(quota -> findings.add(finding(tree, quota, refuses.test(quota))));
    int unnamed = found.size() - findings.size();
    if (unnamed > 0) {
      findings.add(
          "%s%s %s full or nearly full: run 'conclavectl quota list' as root."
              .formatted(
                  unnamed, mayName ? " more" : "", unnamed == 1 ? "prefix is" : "prefixes are"));
    }
    return findings;
  }

  private static double share(KeySpace tree, PrefixQuota quota) {
    return (double) tree.usedBytes(quota) / quota.limitBytes();
  }

  private static String finding(KeySpace tree, PrefixQuota quota, boolean refuses) {
    return "the prefix %s uses %s %% of its quota of %s"
            .formatted(
                quota.name(),
                Math.round(100 * share(tree, quota)),
                ByteSize.format(quota.limitBytes()))
        + (refuses ? ", and was too full for a write in the last minute" : "")
        + ": delete keys in it, or raise the quota with 'conclavectl quota set'.";
  }
}
