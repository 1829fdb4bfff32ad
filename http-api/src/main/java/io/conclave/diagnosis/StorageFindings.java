package io.conclave.diagnosis;

import io.conclave.cluster.MemberStatus;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.keyspace.DiskLimit;
import io.conclave.keyspace.TreeLimit;
import io.conclave.raft.core.Stall;
import io.conclave.settings.MemoryShortage;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Finds a slow, hung or full disk, too little memory, and a store that is near a limit. */
public final class StorageFindings {
  /** Leases are mentioned if they take this share of what is used. */
  private static final double LEASES_NOTABLE = 0.2;

  /** Beyond this share, deleting keys would not help much. */
  private static final double LEASES_DOMINANT = 0.8;

  private enum Limit {
    HEAP(
        Figure.KEY_BYTES,
        Figure.KEY_BYTES_MAX,
        "their memory limit",
        "give it more memory for a larger heap"),
    QUOTA(
        Figure.DATA_BYTES,
        Figure.QUOTA_BYTES,
        "the quota",
        "restart the members with a larger --quota-backend-bytes");

    private final Figure used;
    private final Figure max;
    private final String title;
    private final String remedy;

    Limit(Figure used, Figure max, String title, String remedy) {
      this.used = used;
      this.max = max;
      this.title = title;
      this.remedy = remedy;
    }

    double share(MemberStatus status) {
      return Diagnosis.share(status, used, max);
    }

    double shareOfLeases(MemberStatus status) {
      return Diagnosis.share(status, Figure.LEASE_BYTES, used);
    }

    boolean refuses(MemberStatus status) {
      Limit fullest = HEAP.share(status) > QUOTA.share(status) ? HEAP : QUOTA;
      return this == fullest && status.get(Figure.NO_SPACE).orElse(0) > 0 && !status.isDiskFull();
    }

    boolean isNear(MemberStatus status) {
      return share(status) > TreeLimit.NEARLY_FULL || refuses(status);
    }
  }

  private StorageFindings() {}

  static List<String> of(String name, MemberStatus status) {
    List<String> findings = new ArrayList<>();
    for (Stall stall : status.stalls()) {
      findings.add("%s stores no writes, because %s.".formatted(name, stall.message()));
    }
    long syncMicros = status.get(Figure.SLOW_SYNC_MICROS).orElse(0);
    if (syncMicros > 0) {
      findings.add(
          ("the disk of %s takes %d ms for a write on average: give the data directory a faster"
                  + " disk, or one of its own.")
              .formatted(name, syncMicros / 1000));
    }
    OptionalLong memoryLimit = status.get(Figure.MEMORY_LIMIT);
    OptionalLong memoryNeeded = status.get(Figure.MEMORY_NEEDED);
    if (memoryLimit.isPresent() && memoryNeeded.isPresent()) {
      findings.add(
          new MemoryShortage(memoryLimit.getAsLong(), memoryNeeded.getAsLong()).message(name)
              + ".");
    }
    for (Limit limit : Limit.values()) {
      if (limit.isNear(status)) {
        findings.add(nearlyFull(name, status, limit));
      }
    }
    if (status.get(Figure.LACKS_INODES).isPresent()) {
      findings.add(
          "the disk of %s has too few free inodes, so it refuses writes: %s; no restart is needed."
              .formatted(name, DiskLimit.INODES_REMEDY));
    } else if (status.isDiskFull()) {
      findings.add(
          ("the disk of %s is full, so it refuses writes: delete keys and compact, or enlarge it;"
                  + " no restart is needed.")
              .formatted(name));
    }
    return findings;
  }

  /** Returns whether a member is near a limit, and deleting keys would help. */
  public static boolean isFilledByKeys(MemberStatus status) {
    return Stream.of(Limit.values())
        .anyMatch(limit -> limit.isNear(status) && limit.shareOfLeases(status) < LEASES_DOMINANT);
  }

  private static String nearlyFull(String name, MemberStatus status, Limit limit) {
    String use =
        "%.0f %% of %s on %s%s"
            .formatted(
                100 * limit.share(status),
                limit.title,
                name,
                limit.refuses(status) ? ", which refuses writes (alarm NOSPACE)" : "");
    double leases = limit.shareOfLeases(status);
    if (leases < LEASES_NOTABLE) {
      return "the keys use %s: delete some, or %s.".formatted(use, limit.remedy);
    }
    long count = status.get(Figure.LEASES).orElse(0);
    return ("leases and keys use %s. The %s %.0f %% of that: revoke those without keys"
            + " with 'conclavectl lease prune', %sor %s.")
        .formatted(
            use,
            count == 1 ? "only lease takes" : count + " leases take",
            100 * leases,
            leases < LEASES_DOMINANT ? "delete keys, " : "",
            limit.remedy);
  }
}
