package io.conclave.testkit.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The validated parameters of the Kubernetes workload.
 *
 * @param dataBytes total size of the values
 * @param updateBytes total size of the updates
 * @param settle time for a server to reclaim space in the background
 * @param quotaBytes Conclave's quota, or 0 for its default; empty to derive it from the data
 */
record KubernetesPlan(
    long dataBytes, long updateBytes, Duration settle, Optional<Long> quotaBytes) {
  private static final long DEFAULT_QUOTA_BYTES = 2L << 30;
  private static final Pattern SIZE = Pattern.compile("(\\d{1,12})|(\\d{1,6}) ?([KMG])(i?)B");

  /**
   * @throws IllegalArgumentException naming every value that is out of range
   */
  KubernetesPlan {
    List<String> problems = new ArrayList<>();
    BenchPlan.within(problems, "--size", dataBytes, 1_000_000, 10_000_000_000L);
    BenchPlan.within(problems, "--updates", updateBytes, 1_000_000, 100_000_000_000L);
    BenchPlan.within(problems, "--settle", settle.toSeconds(), 0, 3600);
    BenchPlan.refuse(problems);
  }

  /** Parses a size such as {@code 200MB} or {@code 8GiB}. */
  static long bytes(String size) {
    Matcher parts = SIZE.matcher(size);
    if (!parts.matches()) {
      throw new IllegalArgumentException("not a size like 200MB, 2GB or 8GiB: " + size);
    }
    if (parts.group(1) != null) {
      return Long.parseLong(size);
    }
    long unit = parts.group(4).isEmpty() ? 1000 : 1024;
    return Long.parseLong(parts.group(2))
        * (long) Math.pow(unit, 1 + "KMG".indexOf(parts.group(3)));
  }

  int objects() {
    return (int) (dataBytes / KubernetesObjects.VALUE_BYTES);
  }

  /**
   * Returns the number of rounds in each half of the updates. A round updates at most an eighth of
   * the size.
   */
  int roundsPerHalf() {
    return (int) Math.ceilDiv(4 * updateBytes, dataBytes);
  }

  int updatesPerRound() {
    return (int) (updateBytes / KubernetesObjects.VALUE_BYTES / (2 * roundsPerHalf()));
  }

  /**
   * Returns the server's flags. The history of two rounds adds a quarter to the data, and etcd's
   * quota also counts the unused parts of its pages.
   */
  List<String> flags(boolean isEtcd) {
    long needed = isEtcd ? 4 * dataBytes : dataBytes * 7 / 5;
    long derived = needed > DEFAULT_QUOTA_BYTES ? needed : 0;
    long quota = isEtcd ? derived : quotaBytes.orElse(derived);
    return quota == 0 ? List.of() : List.of("--quota-backend-bytes=" + quota);
  }
}
