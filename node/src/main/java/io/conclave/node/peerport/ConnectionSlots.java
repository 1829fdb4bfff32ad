package io.conclave.node.peerport;

import static java.util.Comparator.comparingLong;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import java.net.InetAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Limits the number of connections of one kind, and the memory for their incomplete frames.
 *
 * <p>When all slots are taken, a new connection evicts one of the following, or else is refused:
 *
 * <ul>
 *   <li>An idle connection, which typically belongs to a dead machine or a non-member. It must come
 *       from the new connection's own address, or from an address with more slots. So a non-member
 *       with many connections cannot evict a member with few. A live peer loses nothing by
 *       eviction: it was not sending, and reconnects with its next message.
 *   <li>A connection from any address that has not sent a frame yet, after a tenth of the idle
 *       time. A member sends its first frame at once.
 *   <li>A connection, even an active one, from another address that holds more than half of all
 *       slots. Such an address is taken to be a non-member's.
 * </ul>
 *
 * <p>Thread-safe.
 */
final class ConnectionSlots<H extends ConnectionSlots.Holder> {
  private static final int FIRST_FRAME_TIMEOUT_DIVISOR = 10;

  private final int max;
  private final long silenceNanos;
  private final LongSupplier nanoTime;
  private final long unfinishedBytesMax;
  private final Set<H> holders = new HashSet<>();
  private final Map<H, Unfinished> unfinished = new HashMap<>();
  private long unfinishedBytes;

  /** The bytes received of an incomplete frame, and the time at which they were first counted. */
  private record Unfinished(long bytes, long sinceNanos) {}

  /** A connection that holds or requests a slot. Compared by identity. */
  interface Holder {
    InetAddress address();

    /** Returns the {@link System#nanoTime} of the last complete frame, or else of connecting. */
    long lastReceivedNanos();

    /** Returns whether the connection has sent a complete frame. */
    boolean hasSentFrame();
  }

  /**
   * The result of a request for a slot.
   *
   * @param evicted the connection that was evicted, which the caller must close
   */
  record Outcome<H>(boolean admitted, Optional<H> evicted) {}

  /**
   * Creates an empty set of slots.
   *
   * @param max number of slots
   * @param silence idle time after which a connection may be evicted; zero if it need not be idle
   * @param unfinishedBytesMax budget for the incomplete frames of all connections together
   */
  ConnectionSlots(int max, Duration silence, long unfinishedBytesMax, LongSupplier nanoTime) {
    this.max = max;
    this.silenceNanos = silence.toNanos();
    this.unfinishedBytesMax = unfinishedBytesMax;
    this.nanoTime = nanoTime;
  }

  /** Requests a slot for a new connection. If it is admitted, {@link #release} must follow. */
  synchronized Outcome<H> reserve(H newcomer) {
    if (holders.size() < max) {
      holders.add(newcomer);
      return new Outcome<>(true, Optional.empty());
    }
    Optional<H> silent = selectVictim(newcomer.address());
    if (silent.isPresent()) {
      release(silent.get());
      holders.add(newcomer);
    }
    return new Outcome<>(silent.isPresent(), silent);
  }

  /** Frees a connection's slot and budget. Harmless if it was already evicted. */
  synchronized void release(H holder) {
    holders.remove(holder);
    updateUnfinished(holder, 0);
  }

  /**
   * Records how many bytes of an incomplete frame are buffered for a connection. If that exceeds
   * the budget, evicts a connection of the address that holds the most bytes: the one with the
   * oldest incomplete frame, since a real member completes its frames.
   *
   * <p>A connection without a slot is ignored: its thread may still report bytes after an eviction.
   *
   * @param bytes size of the incomplete frame; 0 when the frame is complete
   * @return the evicted connection, which the caller must close; it may be {@code holder} itself
   */
  synchronized Optional<H> unfinished(H holder, long bytes) {
    if (!holders.contains(holder)) {
      return Optional.empty();
    }
    updateUnfinished(holder, bytes);
    if (unfinishedBytes <= unfinishedBytesMax) {
      return Optional.empty();
    }
    Map<InetAddress, Long> byAddress = new HashMap<>();
    unfinished.forEach((one, sent) -> byAddress.merge(one.address(), sent.bytes(), Long::sum));
    long now = nanoTime.getAsLong();
    Comparator<H> byBytes = comparingLong(one -> byAddress.get(one.address()));
    Optional<H> evicted =
        unfinished.keySet().stream()
            .max(byBytes.thenComparingLong(one -> now - unfinished.get(one).sinceNanos()));
    evicted.ifPresent(this::release);
    return evicted;
  }

  private void updateUnfinished(H holder, long bytes) {
    Unfinished before = unfinished.remove(holder);
    unfinishedBytes += bytes - (before == null ? 0 : before.bytes());
    if (bytes > 0) {
      long since = before == null ? nanoTime.getAsLong() : before.sinceNanos();
      unfinished.put(holder, new Unfinished(bytes, since));
    }
  }

  synchronized int usedSlots() {
    return holders.size();
  }

  synchronized long unfinishedBytes() {
    return unfinishedBytes;
  }

  /**
   * Selects the connection to evict: of the eligible ones, the longest idle of the address with the
   * most slots.
   */
  private Optional<H> selectVictim(InetAddress newcomer) {
    long now = nanoTime.getAsLong();
    Map<InetAddress, Long> slotsByAddress =
        holders.stream().collect(groupingBy(Holder::address, counting()));
    long newcomerSlots = slotsByAddress.getOrDefault(newcomer, 0L);
    Comparator<H> bySlots = comparingLong(holder -> slotsByAddress.get(holder.address()));
    return holders.stream()
        .filter(holder -> {
          long holderSlots = slotsByAddress.get(holder.address());
          boolean same = holder.address().equals(newcomer);
          // The connection may have received a frame since the clock was read.
          long silent = Math.max(0, now - holder.lastReceivedNanos());
          boolean firstFrameOverdue =
              !holder.hasSentFrame()
                  && silenceNanos > 0
                  && silent >= silenceNanos / FIRST_FRAME_TIMEOUT_DIVISOR;
          return firstFrameOverdue
              || silent >= silenceNanos && (same || holderSlots > newcomerSlots)
              || !same && holderSlots > max / 2;
        })
        .max(bySlots.thenComparingLong(holder -> now - holder.lastReceivedNanos()));
  }
}
