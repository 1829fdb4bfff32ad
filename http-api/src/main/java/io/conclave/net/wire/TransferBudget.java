package io.conclave.net.wire;

import io.conclave.net.wire.SizeClasses.Held;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * A memory budget that is shared by requests while they are received, or by responses while they
 * are sent. If the budget is exhausted, a transfer evicts those whose clients have stalled. So a
 * stalled client keeps its memory only while no other transfer needs it. A transfer that still does
 * not fit waits for its turn with {@link #await}. Small and large ones have a queue each; see
 * {@link SizeClasses}. Thread-safe.
 */
public final class TransferBudget {
  /**
   * Number of bytes that {@link Reservation#hold} does not count, so that large requests can never
   * lock out a small one.
   */
  public static final int OWN_BYTES = 4 << 10;

  /**
   * How long the sum of stalled bytes is cached, because there may be many reservations to scan.
   */
  private static final long COUNT_NANOS = 50_000_000;

  /** The waiting requests may take this much memory even if the budget is tiny. */
  private static final long WAITING_BYTES_MIN = 2 << 20;

  /** A queue may take this fraction of the waiters' memory, whatever the other queue takes. */
  private static final int QUEUE_SHARE_DIVISOR = 8;

  /** Delays the next check of whether waiters can evict stalled transfers. */
  private static final Executor STALL_TIMER =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Thread::startVirtualThread);

  private final SizeClasses classes;
  private final AtomicReference<Held> held = new AtomicReference<>(Held.NOTHING);
  private final StallClock clock;
  private final Set<Reservation> evictable = ConcurrentHashMap.newKeySet();
  private final WaitingList smallWaiters;
  private final WaitingList largeWaiters;
  private volatile Count counted;

  /** The bytes that stalled transfers held, and the time at which they were counted. */
  private record Count(Held bytes, long nanos) {}

  /** The transfer that has a reservation. Its methods are called on any thread. */
  @FunctionalInterface
  public interface Holder {
    /** Ends the transfer and frees its memory immediately. */
    void evict();

    /** Whether the member's own processor or link delays the transfer, and not its client. */
    default boolean waitsForMember() {
      return false;
    }

    static Holder of(Runnable evict, BooleanSupplier waitsForMember) {
      return new Holder() {
        @Override
        public void evict() {
          evict.run();
        }

        @Override
        public boolean waitsForMember() {
          return waitsForMember.getAsBoolean();
        }
      };
    }
  }

  /** Creates a budget whose waiting requests may take as much memory again. */
  public TransferBudget(long bytesMax, Duration idleTimeout, LongSupplier nanoTime) {
    this(bytesMax, () -> bytesMax, idleTimeout, nanoTime);
  }

  /** Creates a budget in which all requests wait in one queue. */
  public TransferBudget(
      long bytesMax, LongSupplier waitingBytesMax, Duration idleTimeout, LongSupplier nanoTime) {
    this(bytesMax, 0, waitingBytesMax, idleTimeout, nanoTime);
  }

  /**
   * @param shareBytes the memory that small transfers have beside large ones that fill the budget
   * @param waitingBytesMax the limit on the {@linkplain Waiter#heldBytes memory of the waiters}
   * @param idleTimeout the server's idle timeout, from which the {@link StallClock} derives its own
   */
  public TransferBudget(
      long bytesMax,
      long shareBytes,
      LongSupplier waitingBytesMax,
      Duration idleTimeout,
      LongSupplier nanoTime) {
    this.classes = new SizeClasses(bytesMax, shareBytes);
    this.clock = new StallClock(idleTimeout, nanoTime);
    this.smallWaiters = newQueue(waitingBytesMax, () -> queueBytes(false));
    this.largeWaiters = newQueue(waitingBytesMax, () -> queueBytes(true));
    this.counted = new Count(Held.NOTHING, clock.nanoTime() - COUNT_NANOS);
  }

  private WaitingList newQueue(LongSupplier bothBytesMax, LongSupplier otherBytes) {
    return new WaitingList(
        this::reserveForWaiter,
        () -> {
          long both = Math.max(WAITING_BYTES_MIN, bothBytesMax.getAsLong());
          return Math.max(both / QUEUE_SHARE_DIVISOR, both - otherBytes.getAsLong());
        },
        Thread::startVirtualThread,
        STALL_TIMER);
  }

  private long queueBytes(boolean isSmall) {
    return (isSmall ? smallWaiters : largeWaiters).heldBytes();
  }

  private WaitingList queueFor(long bytes) {
    return classes.isSmall(bytes) ? smallWaiters : largeWaiters;
  }

  long nanoTime() {
    return clock.nanoTime();
  }

  /** Creates an empty reservation. */
  public Reservation newReservation(Holder holder) {
    return new Reservation(holder);
  }

  /** Reserves exactly {@code bytes}, ahead of any waiter. Returns empty if they do not fit. */
  public Optional<Reservation> reserve(long bytes) {
    Reservation reservation = new Reservation(() -> {});
    return reservation.resizeOrEvict(bytes) ? Optional.of(reservation) : Optional.empty();
  }

  /** Reserves exactly {@code bytes}, even if that exceeds the budget. */
  public Reservation reserveAnyway(long bytes) {
    Reservation reservation = new Reservation(() -> {});
    if (!reservation.resizeOrEvict(bytes)) {
      reservation.setSize(bytes);
    }
    return reservation;
  }

  private Optional<Reservation> reserveForWaiter(long bytes) {
    Optional<Reservation> granted = reserve(bytes);
    if (granted.isPresent()) {
      clock.recordTurn();
    }
    return granted;
  }

  /** Like {@link #reserve}, but fails if a request of the same class is waiting for its turn. */
  public Optional<Reservation> reserveInTurn(long bytes) {
    return queueFor(bytes).size() == 0 ? reserve(Math.min(bytes, bytesMax())) : Optional.empty();
  }

  /**
   * Reserves {@code bytes}, or the whole budget if that is less, when it is the waiter's turn. The
   * result is empty if the queue is full or the client has gone. It may complete on a thread that
   * serves the other waiters too, and so must not be blocked. Canceling it leaves the queue.
   */
  public CompletableFuture<Optional<Reservation>> await(long bytes, Waiter waiter) {
    Optional<Reservation> now = reserveInTurn(bytes);
    return now.isPresent()
        ? CompletableFuture.completedFuture(now)
        : queueFor(bytes).add(Math.min(bytes, bytesMax()), waiter);
  }

  /** Gives up the result of {@link #await}, whether or not it has come. */
  public static void abandon(CompletableFuture<Optional<Reservation>> awaited) {
    if (!awaited.cancel(false)) {
      awaited.join().ifPresent(Reservation::release);
    }
  }

  /** Returns the number of requests that wait for their turn. */
  public int waiters() {
    return smallWaiters.size() + largeWaiters.size();
  }

  private void onRelease() {
    largeWaiters.onRelease();
    smallWaiters.onRelease();
  }

  private List<Reservation> stalled() {
    return evictable.stream().filter(Reservation::isStalled).toList();
  }

  /** Sums the bytes of stalled transfers, and caches the sum. */
  private Held count(List<Reservation> stalled) {
    Held bytes = Held.NOTHING;
    for (Reservation each : stalled) {
      bytes = bytes.plus(each.own());
    }
    counted = new Count(bytes, clock.nanoTime());
    return bytes;
  }

  /** Returns the size of the shared budget, which excludes each transfer's {@link #OWN_BYTES}. */
  public long bytesMax() {
    return classes.bytesMax();
  }

  /** Returns the bytes of the shared budget that are reserved. */
  public long reserved() {
    return held.get().total();
  }

  /** The reservation of one request or response. Must be used by one thread at a time. */
  public final class Reservation {
    private final StallClock.Timer timer = clock.newTimer();
    private volatile Holder holder;
    private volatile long reserved;
    private volatile boolean evicted;

    /** Whether a large request was waiting when the reservation last grew from nothing. */
    private volatile boolean hasPassed;

    /** Decides whether the transfer has stalled, if that depends on other transfers. */
    private volatile Optional<BooleanSupplier> readersStall = Optional.empty();

    /** The part of the reservation that {@link #ensureSendBytes} has promised. */
    private long sendBytes;

    private boolean isPinned;

    private Reservation(Holder holder) {
      this.holder = holder;
    }

    /** Returns the size of the reservation. */
    public long bytes() {
      return reserved;
    }

    /** Whether the client has kept the transfer waiting for so long that it may be evicted. */
    public boolean isStalled() {
      if (readersStall.isPresent()) {
        return readersStall.get().getAsBoolean();
      }
      return timer.isStalled(holder::waitsForMember);
    }

    private synchronized void awaitClient() {
      timer.resume();
      if (reserved > 0) {
        evictable.add(this);
      }
    }

    /** Records that the transfer waits for the member, which does not count as a stall. */
    public synchronized void awaitMember() {
      timer.pause();
    }

    /** Records that the client has sent or received {@code bytes} more. */
    public void recordProgress(int bytes) {
      timer.recordProgress(bytes);
    }

    /** Returns whether this reservation has been evicted. */
    public boolean isEvicted() {
      return evicted;
    }

    /**
     * Grows or shrinks the reservation to cover {@code bytes}, less {@link #OWN_BYTES}. Returns
     * false if they do not fit, or the reservation has been evicted. After a failure to grow it
     * keeps its size until {@link #release}.
     *
     * @param awaits whether the transfer is waiting for the client, and so may be evicted if it
     *     stalls
     */
    public boolean hold(long bytes, boolean awaits) {
      long shared = Math.max(0, bytes - OWN_BYTES);
      if (!resizeOrEvict(shared)) {
        return false;
      }
      if (awaits && shared > 0) {
        awaitClient();
      } else {
        awaitMember();
      }
      return true;
    }

    /**
     * Returns the waiter with which a transfer asks for {@code bytes} after this reservation was
     * too little. It goes first, unless it has had its turn only among the small ones.
     */
    public Waiter waiterForMore(long bytes, Waiter waiter) {
      return becomesLarge(bytes) ? waiter : waiter.repeated();
    }

    private boolean becomesLarge(long bytes) {
      return reserved > 0 && classes.isSmall(reserved) && !classes.isSmall(bytes);
    }

    /**
     * Changes the size, ahead of the waiters of its present class. Returns false if the bytes do
     * not fit.
     */
    public boolean tryResize(long bytes) {
      return resizeOrEvict(Math.min(bytes, bytesMax()));
    }

    /** Adds another reservation of the same budget to this one. */
    public synchronized void absorb(Reservation other) {
      if (evicted) {
        other.release();
      } else {
        setSize(reserved + other.reserved);
        other.setSize(0);
      }
    }

    /** Declares that {@code bytes} of the reservation are meant for the buffers of sending. */
    public synchronized Reservation withSendBytes(long bytes) {
      sendBytes = Math.max(sendBytes, bytes);
      return this;
    }

    /** Returns whether there are {@code bytes} for sending, after trying to grow if need be. */
    public boolean ensureSendBytes(long bytes) {
      return ensureSendBytes(bytes, 2);
    }

    /** Like {@link #ensureSendBytes(long)}, but it grows only within a fraction of the budget. */
    public synchronized boolean ensureSendBytes(long bytes, int divisor) {
      if (bytes > sendBytes && tryGrow(bytes - sendBytes, divisor)) {
        sendBytes = bytes;
      }
      return bytes <= sendBytes;
    }

    /**
     * Enlarges the reservation by bytes that are useful but not necessary. It succeeds only while
     * half of the budget stays free for other transfers.
     */
    public boolean tryGrow(long more) {
      return reserved() + more <= bytesMax() / 2 && resize(reserved + more);
    }

    /**
     * Like {@link #tryGrow(long)}, within a fraction of the budget. It may be called from any
     * thread, and fails if the reservation has been released.
     */
    public synchronized boolean tryGrow(long more, int divisor) {
      return reserved > 0 && reserved() + more <= bytesMax() / divisor && tryGrow(more);
    }

    /** Marks the transfer as waiting for its client, which makes it eligible for eviction. */
    public synchronized void awaitClient(Holder by) {
      holder = by;
      awaitClient();
    }

    /**
     * Like {@link #awaitClient(Holder)}, for one piece of a response: {@code offered} bytes are
     * waiting, and the client has read all earlier ones.
     */
    public void awaitClient(int offered, Holder by) {
      awaitClient(by);
      recordProgress(offered);
    }

    /** Makes memory that other transfers use eligible for eviction while all of them stall. */
    public void awaitReaders(BooleanSupplier allStall, Holder by) {
      readersStall = Optional.of(allStall);
      awaitClient(by);
    }

    /** While a reservation is pinned, it outlasts {@link #release}, and serves many messages. */
    public synchronized void pin(boolean pinned) {
      isPinned = pinned;
    }

    /** Releases the whole reservation. Idempotent, and may be called from any thread. */
    public synchronized void release() {
      awaitMember();
      if (!isPinned) {
        evictable.remove(this);
        resize(0);
      }
    }

    private boolean resizeOrEvict(long shared) {
      return resize(shared) || mayGrowTo(shared) && evictStalled(shared);
    }

    private boolean mayGrowTo(long shared) {
      return !evicted && !(becomesLarge(shared) && largeWaiters.size() > 0);
    }

    private synchronized boolean resize(long shared) {
      if (shared > reserved) {
        return mayGrowTo(shared) && grow(shared);
      }
      if (shared < reserved) {
        setSize(shared);
        onRelease();
      }
      return !evicted;
    }

    private boolean grow(long shared) {
      if (reserved == 0) {
        hasPassed = largeWaiters.size() > 0;
        timer.reset();
      }
      Held before;
      do {
        before = held.get();
        if (lacking(before, shared) > 0) {
          return false;
        }
      } while (!held.compareAndSet(before, resized(before, shared)));
      reserved = shared;
      return true;
    }

    /** Changes the size, whether or not it fits. */
    private void setSize(long shared) {
      held.updateAndGet(before -> resized(before, shared));
      reserved = shared;
    }

    private Held own() {
      return classes.of(reserved, hasPassed);
    }

    private Held resized(Held byAll, long shared) {
      return byAll.minus(own()).plus(classes.of(shared, hasPassed));
    }

    private long lacking(Held byAll, long shared) {
      return classes.lacking(
          byAll.minus(own()), classes.of(shared, hasPassed), largeWaiters.nextBytes());
    }

    /** Evicts stalled transfers, but only those that help, and only if that frees enough memory. */
    private boolean evictStalled(long shared) {
      Count last = counted;
      if (clock.nanoTime() - last.nanos < COUNT_NANOS
          && lacking(held.get().minus(last.bytes), shared) > 0) {
        return false;
      }
      List<Reservation> stalled = stalled().stream().filter(each -> each != this).toList();
      if (lacking(held.get().minus(count(stalled)), shared) > 0) {
        return false;
      }
      for (Reservation other : stalled) {
        Held now = held.get();
        boolean helps = lacking(now.minus(other.own()), shared) < lacking(now, shared);
        if (helps && evictable.remove(other)) {
          other.evict();
          clock.recordEviction();
          if (resize(shared)) {
            onRelease(); // the evicted transfers may have held more than this one needs
            return true;
          }
        }
      }
      return false;
    }

    private void evict() {
      synchronized (this) {
        evicted = true;
        setSize(0);
      }
      holder.evict();
    }
  }
}
