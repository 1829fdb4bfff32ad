package io.conclave.node;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.ThreadMXBean;
import com.sun.management.VMOption;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Keeps the heap at 1.5 to 2 times the live data plus room for new objects, however large its
 * maximum is. Under a light load, the whole heap is about 1.5 times the live data.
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

  /** Room for new objects: {@code MaxNewSize} in {@code deploy/tuning-jvm.options}. */
  private static final long YOUNG_BYTES = 48 << 20;

  /** Below this rate of allocation, marking a small heap takes little processor time. */
  private static final long LIGHT_BYTES_PER_INTERVAL = 10 << 20;

  /** The rate is a moving average, so that a small burst does not count as a heavy load. */
  private static final int AVERAGED_INTERVALS = 10;

  /** The share of the heap that the live data fills under a light load. */
  private static final int LIGHT_LIVE_PERCENT = 65;

  /** The least and the greatest percentage of free heap after a marking. */
  record Ratios(int freeMin, int freeMax) {
    /**
     * Returns the ratios that give the live data its share, or else leave no free heap. G1 counts
     * the garbage in {@code oldBytes} as used, and lets more of it accumulate while the machine is
     * busy. With a range of ratios, the heap would grow then and keep that size.
     */
    static Ratios underLightLoad(long liveBytes, long oldBytes) {
      int free =
          Math.clamp(100 - LIGHT_LIVE_PERCENT * oldBytes / liveBytes, 0, 100 - LIGHT_LIVE_PERCENT);
      return new Ratios(free, free);
    }
  }

  /** A direction, with the percentages of free heap that make G1 take it. */
  enum Resize {
    /**
     * Nearly all that a starting member reads stays alive, so marking it again and again is wasted.
     */
    RECOVER(75, 90),
    GROW(35, 50),
    KEEP(5, 50),
    SHRINK(5, 15),
    /**
     * Returns all free heap, because the garbage alone will leave enough room. Under a moderate
     * load, G1 marks with less free heap than {@link #SHRINK} keeps. The regions that G1 adds
     * whenever a busy machine lengthens its pauses would then never be returned.
     */
    SHRINK_TO_USED(0, 0);

    private final Ratios ratios;

    Resize(int freeMin, int freeMax) {
      ratios = new Ratios(freeMin, freeMax);
    }

    /** Chooses the direction. {@code oldBytes} includes the garbage among the old objects. */
    static Resize of(long liveBytes, long oldBytes, long heapBytes) {
      long smallest = liveBytes * 3 / 2 + YOUNG_BYTES;
      long largest = liveBytes * 2 + YOUNG_BYTES;
      if (heapBytes > largest) {
        return oldBytes < smallest ? SHRINK : SHRINK_TO_USED;
      }
      return heapBytes < smallest ? GROW : KEEP;
    }
  }

  private final Thread thread =
      Thread.ofPlatform().name("heap-resizer").daemon().unstarted(this::run);
  private volatile BooleanSupplier recovers = () -> false;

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

  private void steer(HotSpotDiagnosticMXBean jvm, MemoryPoolMXBean old) {
    var threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    long allocatedBefore = 0;
    long bytesPerInterval = 0;
    for (Optional<Ratios> current = Optional.empty();
        !thread.isInterrupted();
        LockSupport.parkNanos(INTERVAL.toNanos())) {
      long allocated = threads.getTotalThreadAllocatedBytes();
      bytesPerInterval += (allocated - allocatedBefore - bytesPerInterval) / AVERAGED_INTERVALS;
      allocatedBefore = allocated;
      Ratios next = choose(old, bytesPerInterval < LIGHT_BYTES_PER_INTERVAL);
      if (!current.equals(Optional.of(next))) {
        jvm.setVMOption(FREE_MIN, "0"); // the minimum must never exceed the maximum
        jvm.setVMOption(FREE_MAX, Integer.toString(next.freeMax()));
        jvm.setVMOption(FREE_MIN, Integer.toString(next.freeMin()));
        current = Optional.of(next);
      }
    }
  }

  private Ratios choose(MemoryPoolMXBean old, boolean isLoadLight) {
    long heapBytes = Runtime.getRuntime().totalMemory();
    if (recovers.getAsBoolean() && heapBytes < RECOVERY_HEAP_MAX) {
      return Resize.RECOVER.ratios;
    }
    long liveBytes = old.getCollectionUsage().getUsed();
    if (liveBytes == 0) { // before the first marking
      return Resize.KEEP.ratios;
    }
    long oldBytes = old.getUsage().getUsed();
    return isLoadLight
        ? Ratios.underLightLoad(liveBytes, oldBytes)
        : Resize.of(liveBytes, oldBytes, heapBytes).ratios;
  }
}
