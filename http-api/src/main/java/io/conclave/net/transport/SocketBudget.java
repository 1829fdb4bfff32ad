package io.conclave.net.transport;

import io.conclave.log.LogInterval;
import io.conclave.settings.MemoryShortage;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the memory that the kernel holds for a server's connections, in both directions. Version 2
 * of cgroups charges it to the process. Above the budget, the connections that have stalled longest
 * are reset, so a client that reads keeps its connection and its speed. If a slow link keeps the
 * sockets full, long responses wait in the process, where their own budget counts them.
 * Thread-safe.
 */
public final class SocketBudget {
  private static final Logger LOG = LoggerFactory.getLogger(SocketBudget.class);

  private static final int MEMORY_DIVISOR = 8;

  /** The budget holds the unsent bytes of this many connections, as far as the bounds allow. */
  private static final int PAUSED_CONNECTIONS = 2048;

  private static final int UNSENT_BYTES_MIN = 16 << 10;
  private static final int UNSENT_BYTES_MAX = 256 << 10;

  /** A shorter stall ends a connection only if the sockets exceed the budget by half. */
  private static final long STALL_MILLIS = 5000;

  /** A connection whose bytes have moved this recently belongs to a client that reads. */
  static final long MOVING_MILLIS = 200;

  /** A flush of up to this size is never delayed, so that short responses pass. */
  private static final int SHORT_BYTES = 4 << 10;

  private static final long FLUSH_DELAY_MILLIS = 100;

  private final long bytesMax;
  private final LogInterval earlySweeps = new LogInterval(Duration.ofMillis(MOVING_MILLIS / 4));
  private final Set<Meter> meters = ConcurrentHashMap.newKeySet();
  private final AtomicLong heldBytes = new AtomicLong();

  /** The bytes that were written since the last sweep, all of which the kernel may still hold. */
  private final AtomicLong unmeasuredBytes = new AtomicLong();

  private final AtomicBoolean sweeping = new AtomicBoolean();
  private final LogInterval warnings = new LogInterval(Duration.ofMinutes(1));

  /** Creates a budget of {@code bytesMax}, or no budget if that is 0. */
  public SocketBudget(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Returns the budget that follows from the memory limit, or 0 if that is unknown. */
  public static long bytesOfProcess() {
    return MemoryShortage.limitOfProcess() / MEMORY_DIVISOR;
  }

  /**
   * Returns the limit on the unsent bytes that the kernel buffers for a connection. Without it the
   * kernel would hold 4 MB for each client that does not read. Bytes in flight do not count.
   */
  static int unsentBytesMax() {
    long budget = bytesOfProcess();
    return budget == 0
        ? UNSENT_BYTES_MAX
        : Math.clamp(budget / PAUSED_CONNECTIONS, UNSENT_BYTES_MIN, UNSENT_BYTES_MAX);
  }

  /** Counts a connection until it closes. Must be called on its event loop. */
  public void add(Channel connection) {
    if (bytesMax > 0 && SocketFacts.tellsBuffers(connection)) {
      var meter = new Meter(connection);
      meters.add(meter);
      connection.pipeline().addFirst(meter);
      var _ = connection.closeFuture().addListener(closed -> meter.end());
    }
  }

  /** Measures the connections that may hold bytes, and enforces the budget. */
  public void sweep() {
    if (sweeping.compareAndSet(false, true)) {
      try {
        unmeasuredBytes.set(0);
        meters.stream().filter(Meter::mayHoldBytes).forEach(Meter::measure);
        if (heldBytes.get() > bytesMax) {
          evict();
        }
      } finally {
        sweeping.set(false);
      }
    }
  }

  /** The gap above {@link #urgentBytes} keeps the next write from causing the next sweep. */
  private long fullBytes() {
    return bytesMax * 7 / 4;
  }

  private long urgentBytes() {
    return bytesMax * 3 / 2;
  }

  private void sweepIfPossiblyFull() {
    if (heldBytes.get() + unmeasuredBytes.get() > fullBytes() && earlySweeps.isDue()) {
      sweep();
    }
  }

  private boolean isFull() {
    sweepIfPossiblyFull();
    return heldBytes.get() > fullBytes();
  }

  private record Stall(Meter meter, long millis) {}

  private void evict() {
    List<Stall> stalls =
        meters.stream()
            .filter(meter -> meter.held > 0 && !SocketFacts.lagsInSending(meter.connection))
            .map(meter -> new Stall(meter, meter.stalledMillis()))
            .sorted(Comparator.comparingLong(Stall::millis).reversed())
            .toList();
    int evicted = 0;
    for (Stall stall : stalls) {
      if (stall.millis < MOVING_MILLIS
          || heldBytes.get() <= (stall.millis < STALL_MILLIS ? urgentBytes() : bytesMax)) {
        break;
      }
      stall.meter.end();
      EventLoops.reset(stall.meter.connection);
      evicted++;
    }
    if (evicted > 0 && warnings.isDue()) {
      LOG.atWarn()
          .addKeyValue("connections", evicted)
          .addKeyValue("budget", bytesMax)
          .log(
              "the buffers of the sockets exceed their budget, so the connections that have stalled"
                  + " longest are reset: find the clients that do not read, or give the member more"
                  + " memory");
    }
  }

  /** Keeps the last measurement of one connection. */
  private final class Meter extends ChannelOutboundHandlerAdapter {
    private final Channel connection;
    private volatile long held;
    private volatile boolean hasSent;
    private volatile long emptyNanos = System.nanoTime();
    private long unflushedBytes; // only the event loop uses it
    private boolean isFlushDelayed;

    Meter(Channel connection) {
      this.connection = connection;
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
      unflushedBytes += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
      var _ = context.write(message, promise);
    }

    @Override
    public void flush(ChannelHandlerContext context) {
      if (isFlushDelayed) {
        return;
      }
      if (unflushedBytes > SHORT_BYTES && isFull()) {
        isFlushDelayed = true;
        Runnable again =
            () -> {
              isFlushDelayed = false;
              flush(context);
            };
        var _ = context.executor().schedule(again, FLUSH_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        return;
      }
      long bytes = unflushedBytes;
      unflushedBytes = 0;
      context.flush();
      hasSent = true;
      unmeasuredBytes.addAndGet(bytes);
      sweepIfPossiblyFull();
    }

    /** Received bytes stay in the kernel only while the connection is not read. */
    boolean mayHoldBytes() {
      return hasSent || held > 0 || !connection.config().isAutoRead();
    }

    synchronized void measure() {
      hasSent = false;
      if (meters.contains(this)) {
        hold(SocketFacts.bufferedBytes(connection));
      }
    }

    synchronized void end() {
      meters.remove(this);
      hold(0);
    }

    private void hold(long bytes) {
      if (held == 0) {
        emptyNanos = System.nanoTime();
      }
      heldBytes.addAndGet(bytes - held);
      held = bytes;
    }

    long stalledMillis() {
      return SocketFacts.stalledMillis(connection)
          .orElseGet(() -> (System.nanoTime() - emptyNanos) / 1_000_000);
    }
  }
}
