package io.conclave.node;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Keeps the heap at 1.5 to 2 times the live data, however large its maximum is.
 *
 * <p>G1 resizes the heap when it has marked it, by the share that is free at that moment. But it
 * marks when the heap is nearly full, whether of garbage or of live data. So fixed ratios either
 * enlarge the heap up to its maximum, or keep it so small that G1 marks all the time. This class
 * chooses the ratios for the next marking by what the last collection left.
 */
final class HeapResizer {
  private static final String FREE_MIN = "MinHeapFreeRatio";
  private static final String FREE_MAX = "MaxHeapFreeRatio";
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Room for new objects: {@code MaxNewSize} in {@code deploy/jvm.options}. */
  private static final long YOUNG_BYTES = 48 << 20;

  /** A direction, with the percentages of free heap that make G1 take it. */
  enum Resize {
    GROW(35, 50),
    KEEP(5, 50),
    SHRINK(5, 15);

    private final int freeMin;
    private final int freeMax;

    Resize(int freeMin, int freeMax) {
      this.freeMin = freeMin;
      this.freeMax = freeMax;
    }

    static Resize of(long liveBytes, long heapBytes) {
      long spare = heapBytes - liveBytes - YOUNG_BYTES;
      return spare < liveBytes / 2 ? GROW : spare > liveBytes ? SHRINK : KEEP;
    }
  }

  private HeapResizer() {}

  /** Starts the thread. It ends at once under another collector, or if a ratio has been set. */
  static void start() {
    Thread.ofPlatform().name("heap-resizer").daemon().start(HeapResizer::run);
  }

  private static void run() {
    try {
      Thread.sleep(INTERVAL); // the start of the member goes first
      var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      Optional<MemoryPoolMXBean> old =
          ManagementFactory.getMemoryPoolMXBeans().stream()
              .filter(pool -> pool.getName().equals("G1 Old Gen"))
              .findAny();
      if (old.isPresent()
          && Stream.of(FREE_MIN, FREE_MAX)
              .allMatch(ratio -> jvm.getVMOption(ratio).getOrigin() == VMOption.Origin.DEFAULT)) {
        steer(jvm, old.get());
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private static void steer(HotSpotDiagnosticMXBean jvm, MemoryPoolMXBean old)
      throws InterruptedException {
    for (Optional<Resize> current = Optional.empty(); ; Thread.sleep(INTERVAL)) {
      long liveBytes = old.getCollectionUsage().getUsed(); // 0 before the first marking
      Resize next =
          liveBytes == 0 ? Resize.KEEP : Resize.of(liveBytes, Runtime.getRuntime().totalMemory());
      if (!current.equals(Optional.of(next))) {
        jvm.setVMOption(FREE_MIN, "0"); // the minimum must never exceed the maximum
        jvm.setVMOption(FREE_MAX, Integer.toString(next.freeMax));
        jvm.setVMOption(FREE_MIN, Integer.toString(next.freeMin));
        current = Optional.of(next);
      }
    }
  }
}
