package io.conclave.node;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.ThreadMXBean;
import com.sun.management.VMOption;
import io.conclave.settings.PlannedHeap;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Keeps the heap at 1.5 to 2 times the live data plus room for new objects, however large its
 * maximum is. That room follows the load. Under a light load, the whole heap is about 1.5 times the
 * live data, and only an idle member has less than 64 MiB.
 *
 * <p>G1 resizes the heap when it has marked it, by the share that is free at that moment. But it
 * marks when the heap is nearly full, whether of garbage or of live data. So fixed ratios either
 * enlarge the heap up to its maximum, or keep it so small that G1 marks all the time. This class
 * chooses the ratios for the next marking by what the last collection left.
 */
final class HeapResizer {
  private static final String FREE_MIN = "MinHeapFreeRatio";
  private static final String FREE_MAX = "MaxHeapFreeRatio";
  private static final String PERIOD = "G1PeriodicGCInterval";

  /**
   * The option of {@code deploy/tuning-jvm.options} that leaves the growth of the heap to this
   * class. The launcher omits it for versions of G1 that may apply the ratios differently.
   */
  private static final String TUNED = "-XX:G1ExpandByPercentOfAvailable=0";

  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /**
   * Ratios for growth hold only for the present size of the old objects, so they are renewed more
   * often.
   */
  private static final Duration GROWTH_INTERVAL = Duration.ofMillis(100);

  /** A member without a quorum does not become ready, but must not keep a large heap. */
  private static final Duration RECOVERY_MAX = Duration.ofSeconds(30);

  /** A larger heap grows as usual, because a busy member would fill the surplus with garbage. */
  private static final long RECOVERY_HEAP_MAX = 256 << 20;

  /**
   * Nearly all that a starting member reads stays alive, so marking it again and again is wasted.
   */
  private static final Ratios RECOVERY = new Ratios(75, 90);

  /** The room for new objects under a moderate load. A heavy one gets up to {@code MaxNewSize}. */
  private static final long YOUNG_BYTES = 48 << 20;

  /** Below this rate of allocation, marking a small heap takes little processor time. */
  private static final long LIGHT_BYTES_PER_SECOND = 10 << 20;

  /** Below this rate of allocation, the member serves hardly any requests. */
  private static final long IDLE_BYTES_PER_SECOND = 1 << 20;

  /** The least heap of a member that is not idle, which would otherwise collect too often. */
  private static final long SERVING_BYTES = 64 << 20;

  /** Of the allocation above this rate, the room for new objects holds {@link #YOUNG_SECONDS}. */
  private static final long HEAVY_BYTES_PER_SECOND = 30 << 20;

  private static final int YOUNG_SECONDS = 4;

  /** The rate is a moving average, so that a small burst does not count as a heavy load. */
  private static final double AVERAGED_SECONDS = 10;

  /**
   * For this long after the start or a heavy load, G1 marks after {@link #RETURN_MILLIS} without a
   * collection. G1 notices the shorter period only when the usual one has passed.
   */
  private static final Duration RETURN_MAX = Duration.ofSeconds(100);

  private static final long RETURN_MILLIS = 3000;

  /** The share of the heap that the live data fills under a light load. */
  private static final int LIGHT_LIVE_PERCENT = 65;

  /**
   * The least and the greatest percentage of free heap after a marking. G1 counts the garbage among
   * the old objects as used, so {@code oldBytes} includes it.
   */
  record Ratios(int freeMin, int freeMax) {
    static final Ratios KEEP = new Ratios(5, 100);

    /**
     * Returns the ratios that give the live data its share, or else leave no free heap. More
     * garbage accumulates while the machine is busy. With a range of ratios, the heap would grow
     * then and keep that size.
     */
    static Ratios underLightLoad(long liveBytes, long oldBytes, long heapBytesMin) {
      int share =
          Math.min(free(oldBytes, liveBytes * 100 / LIGHT_LIVE_PERCENT), 100 - LIGHT_LIVE_PERCENT);
      int free = Math.max(share, free(oldBytes, Math.max(oldBytes, heapBytesMin)));
      return new Ratios(free, free);
    }

    /** Returns the ratios that lead to the least size, if the heap has left its range. */
    static Ratios underLoad(long liveBytes, long oldBytes, long youngBytes, long heapBytes) {
      long smallest = liveBytes * 3 / 2 + youngBytes;
      if (heapBytes > liveBytes * 2 + youngBytes) {
        return new Ratios(0, free(oldBytes, smallest));
      }
      // The gap keeps a heap that has almost reached its size from growing at every marking.
      return heapBytes < smallest - youngBytes / 8
          ? new Ratios(Math.max(KEEP.freeMin, free(oldBytes + youngBytes / 32, smallest)), 100)
          : KEEP;
    }

    private static int free(long usedBytes, long heapBytes) {
      return Math.clamp(100 - 100 * usedBytes / heapBytes, 0, 95);
    }
  }

  /** Returns the room for new objects at a rate of allocation. */
  static long youngBytes(long bytesPerSecond, long youngBytesMax) {
    long more = YOUNG_SECONDS * Math.max(0, bytesPerSecond - HEAVY_BYTES_PER_SECOND);
    return Math.min(YOUNG_BYTES + more, Math.max(YOUNG_BYTES, youngBytesMax));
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
    long youngBytesMax = Math.min(number(jvm, "MaxNewSize"), PlannedHeap.maximum() / 2);
    long heapBytesMin = number(jvm, "MinHeapSize");
    long usualPeriod = number(jvm, PERIOD);
    long allocated = threads.getTotalThreadAllocatedBytes();
    long heavyNanos = System.nanoTime();
    double bytesPerSecond = LIGHT_BYTES_PER_SECOND / 2.0; // The start must not count as idle.
    long releasedAtBytes = 0;
    for (Duration pause = INTERVAL;
        !thread.isInterrupted();
        LockSupport.parkNanos(pause.toNanos())) {
      long before = allocated;
      allocated = threads.getTotalThreadAllocatedBytes();
      bytesPerSecond +=
          (allocated - before - bytesPerSecond * pause.toMillis() / 1000) / AVERAGED_SECONDS;
      long youngBytes = youngBytes((long) bytesPerSecond, youngBytesMax);
      heavyNanos = youngBytes > YOUNG_BYTES ? System.nanoTime() : heavyNanos;
      boolean isIdle = bytesPerSecond < IDLE_BYTES_PER_SECOND;
      Ratios next = choose(old, bytesPerSecond < LIGHT_BYTES_PER_SECOND, isIdle, youngBytes);
      if (number(jvm, FREE_MIN) != next.freeMin || number(jvm, FREE_MAX) != next.freeMax) {
        jvm.setVMOption(FREE_MIN, "0"); // the minimum must never exceed the maximum
        jvm.setVMOption(FREE_MAX, Integer.toString(next.freeMax));
        jvm.setVMOption(FREE_MIN, Integer.toString(next.freeMin));
      }
      // Only a marking returns memory, and a large heap would not need one for a long time.
      long heapBytes = Runtime.getRuntime().totalMemory();
      boolean returns =
          System.nanoTime() - heavyNanos < RETURN_MAX.toNanos()
              && heapBytes > Math.max(heapBytesMin, 2 * liveBytes(old) + (isIdle ? 0 : youngBytes));
      // The heap changes its size after a start, a load or a marking, which all read many classes.
      if (isIdle && heapBytes != releasedAtBytes) {
        releasedAtBytes = heapBytes;
        MappedFiles.releasePages();
      }
      long period = returns ? Math.min(usualPeriod, RETURN_MILLIS) : usualPeriod;
      if (number(jvm, PERIOD) != period) {
        jvm.setVMOption(PERIOD, Long.toString(period));
      }
      pause =
          next.freeMax == 100 && next.freeMin > Ratios.KEEP.freeMin ? GROWTH_INTERVAL : INTERVAL;
    }
  }

  private static long number(HotSpotDiagnosticMXBean jvm, String option) {
    return Long.parseLong(jvm.getVMOption(option).getValue());
  }

  /** Returns the old objects that the last marking has left, or 0 before the first. */
  private static long liveBytes(MemoryPoolMXBean old) {
    return old.getCollectionUsage().getUsed();
  }

  private Ratios choose(
      MemoryPoolMXBean old, boolean isLoadLight, boolean isIdle, long youngBytes) {
    long heapBytes = Runtime.getRuntime().totalMemory();
    if (recovers.getAsBoolean() && heapBytes < RECOVERY_HEAP_MAX) {
      return RECOVERY;
    }
    long oldBytes = old.getUsage().getUsed();
    if (oldBytes == 0) {
      return Ratios.KEEP;
    }
    long liveBytes = liveBytes(old) == 0 ? oldBytes : liveBytes(old);
    return isLoadLight
        ? Ratios.underLightLoad(liveBytes, oldBytes, isIdle ? 0 : SERVING_BYTES)
        : Ratios.underLoad(liveBytes, oldBytes, youngBytes, heapBytes);
  }
}
