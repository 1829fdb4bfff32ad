package io.conclave.settings;

import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.OptionalLong;

/** The heap that the launcher ({@code deploy/heap.sh}) plans for a member with little memory. */
public final class PlannedHeap {
  private static final String PLANNED_OPTION = "-Dconclave.memory.heap-for-keys-mib=";

  private PlannedHeap() {}

  /**
   * Returns the heap that the member is meant to use. That is the JVM's maximum, unless the
   * launcher has added a reserve for a store that may be larger than {@code memory.high} allows.
   */
  public static long maximum() {
    long heap = Runtime.getRuntime().maxMemory();
    return Math.min(heap, ofThrottlingLimit().orElse(heap));
  }

  /** Returns the heap that fits {@code memory.high}, if that is the limit that decides it. */
  public static OptionalLong ofThrottlingLimit() {
    Long mebibytes = Long.getLong("conclave.memory.planned-heap-mib");
    return mebibytes != null && isDerived(ManagementFactory.getRuntimeMXBean().getInputArguments())
        ? OptionalLong.of(mebibytes << 20)
        : OptionalLong.empty();
  }

  /**
   * Returns the size of which the budgets are shares. In very little memory, that is less than the
   * maximum heap, which is then only a reserve for bursts and for larger existing stores.
   */
  static long ofBudgets() {
    long heap = maximum();
    return Math.min(
        heap, bytes(heap, ManagementFactory.getRuntimeMXBean().getInputArguments()).orElse(heap));
  }

  /**
   * Returns the size of which the keys get their share if the launcher has fitted the heap into
   * little memory. It is empty with enough memory, and with {@code -Xmx}.
   */
  public static OptionalLong bytes(long heap, List<String> jvmOptions) {
    return jvmOptions.stream()
        .filter(option -> option.startsWith(PLANNED_OPTION) && isDerived(jvmOptions))
        .mapToLong(option -> Long.parseLong(option.substring(PLANNED_OPTION.length())) << 20)
        .filter(planned -> planned <= 2 * heap) // otherwise another option has lowered the heap
        .findFirst();
  }

  /** Whether the launcher has chosen the maximum heap, and no option of the user. */
  public static boolean isDerived(List<String> jvmOptions) {
    return jvmOptions.stream().anyMatch(option -> option.startsWith("-XX:ErgoHeapSizeLimit="))
        && jvmOptions.stream()
            .noneMatch(
                option -> option.startsWith("-Xmx") || option.startsWith("-XX:MaxHeapSize="));
  }
}
