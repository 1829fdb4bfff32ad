package io.conclave.settings;

import java.util.Optional;
import java.util.Properties;

/**
 * A memory limit that is below what the member needs with a full heap. The launcher ({@code
 * deploy/heap.sh}) finds the limit and knows the need, and passes both as system properties.
 */
public record MemoryShortage(long limitBytes, long neededBytes) {
  private static final String PREFIX = "conclave.memory.";
  private static final long MIB = 1 << 20;

  /** Returns the shortage of this process; empty if it has enough or its limit is unknown. */
  public static Optional<MemoryShortage> ofProcess() {
    return of(System.getProperties(), PlannedHeap.maximum());
  }

  /** Returns the memory that this process may use, or 0 if no launcher has found it. */
  public static long limitOfProcess() {
    return bytes(System.getProperties(), "limit-mib");
  }

  static Optional<MemoryShortage> of(Properties launcher, long heapBytes) {
    long limit = bytes(launcher, "limit-mib");
    long needed = Math.max(bytes(launcher, "min-mib"), heapBytes + bytes(launcher, "fixed-mib"));
    return limit > 0 && limit < needed
        ? Optional.of(new MemoryShortage(limit, needed))
        : Optional.empty();
  }

  private static long bytes(Properties launcher, String name) {
    return Long.parseLong(launcher.getProperty(PREFIX + name, "0")) * MIB;
  }

  /** Returns the cause and the remedy, for the log and for {@code doctor}. */
  public String message(String member) {
    return "%s has only %d MiB of memory, so the kernel may kill it: give it at least %d MiB"
        .formatted(member, limitBytes / MIB, Math.ceilDiv(neededBytes, MIB));
  }
}
