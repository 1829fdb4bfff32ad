package io.conclave.node;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import io.conclave.base.ShortLists;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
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

  /**
   * The option of {@code deploy/tuning-jvm.options} that leaves the growth of the heap to this
   * class. The launcher omits it for versions of G1 that may apply the ratios differently.
   */
  private static final String TUNED = "-XX:G1ExpandByPercentOfAvailable=0";

  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** A member without a quorum does not become ready, but must not keep a large heap. */
  private static final Duration RECOVERY_MAX = Duration.ofSeconds(30);

  /** A larger heap grows as usual, because a busy member would fill the surplus with garbage. */
  private static final long RECOVERY_HEAP_MAX = 256 << 20;

  /**
   * A member that collects more than once a second gets this heap, if it may have four times as
   * much.
   */
  private static final long BUSY_HEAP_MIN = 256 << 20;

  /** The rate of collections is averaged over about this many intervals. */
  private static final int AVERAGED_INTERVALS = 10;

  /** Room for new objects: {@code MaxNewSize} in {@code deploy/tuning-jvm.options}. */
  private static final long YOUNG_BYTES = 48 << 20;

  /** A direction, with the percentages of free heap that make G1 take it. */
  enum Resize {
    /**
     * Nearly all that a starting member reads stays alive, so marking it again and again is wasted.
     */
    RECOVER(75, 90),
    /** Log entries fill a small heap within seconds, and each marking costs the same. */
    MAKE_ROOM(55, 70),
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

    static Resize whileBusy(long liveBytes, long heapBytes) {
      if (heapBytes < BUSY_HEAP_MIN) {
        return MAKE_ROOM;
      }
      Resize usual = of(liveBytes, heapBytes);
      return usual == SHRINK && heapBytes < 2 * BUSY_HEAP_MIN ? KEEP : usual;
    }
  }

  private final Thread thread =
      Thread.ofPlatform().name("heap-resizer").daemon().unstarted(this::run);
  private volatile BooleanSupplier recovers = () -> false;

  private long collections;
  private double collectionsPerInterval;

  private HeapResizer() {}

  /**
   * Starts the thread. It ends at once under another collector, without the tuning, or if a ratio
   * has been set.
   */
  static HeapResizer start() {
    var resizer = new HeapResizer();
    resizer.thread.start();
    return resizer;
  }

  /** Lets the heap grow in large steps while the member reads its snapshot and its journal. */
  void growUntil(BooleanSupplier isReady) {
    long deadline = System.nanoTime() + RECOVERY_MAX.toNanos();
    recovers = () -> System.nanoTime() - deadline < 0 && !isReady.getAsBoolean();
    LockSupport.unpark(thread);
  }

  private void run() {
    LockSupport.parkNanos(INTERVAL.toNanos()); // the start of the member goes first
    var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    Optional<MemoryPoolMXBean> old =
        ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getName().equals("G1 Old Gen"))
            .findAny();
    if (old.isPresent()
        && ManagementFactory.getRuntimeMXBean().getInputArguments().contains(TUNED)
        && Stream.of(FREE_MIN, FREE_MAX)
            .allMatch(ratio -> jvm.getVMOption(ratio).getOrigin() == VMOption.Origin.DEFAULT)) {
      steer(jvm, old.get());
    }
  }

  /** Must be called once in each interval. */
  private boolean isBusy() {
    long now =
        ShortLists.sum(
            ManagementFactory.getGarbageCollectorMXBeans(),
            GarbageCollectorMXBean::getCollectionCount);
    // The cap keeps the burst of a start from counting as load.
    collectionsPerInterval +=
        (Math.min(now - collections, 2) - collectionsPerInterval) / AVERAGED_INTERVALS;
    collections = now;
    return collectionsPerInterval > 1 && Runtime.getRuntime().maxMemory() >= 4 * BUSY_HEAP_MIN;
  }

  private void steer(HotSpotDiagnosticMXBean jvm, MemoryPoolMXBean old) {
    for (Optional<Resize> current = Optional.empty();
        !thread.isInterrupted();
        LockSupport.parkNanos(INTERVAL.toNanos())) {
      long liveBytes = old.getCollectionUsage().getUsed(); // 0 before the first marking
      long heapBytes = Runtime.getRuntime().totalMemory();
      Resize steady =
          isBusy() ? Resize.whileBusy(liveBytes, heapBytes) : Resize.of(liveBytes, heapBytes);
      Resize usual = liveBytes == 0 ? Resize.KEEP : steady;
      Resize next =
          recovers.getAsBoolean() && heapBytes < RECOVERY_HEAP_MAX ? Resize.RECOVER : usual;
      if (!current.equals(Optional.of(next))) {
        jvm.setVMOption(FREE_MIN, "0"); // the minimum must never exceed the maximum
        jvm.setVMOption(FREE_MAX, Integer.toString(next.freeMax));
        jvm.setVMOption(FREE_MIN, Integer.toString(next.freeMin));
        current = Optional.of(next);
      }
    }
  }
}
