package io.conclave.api.keys;

import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.watch.WatchSink;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import org.apache.pekko.util.ByteString;

/**
 * The bounded queue of events between the watcher hub and one connection. The hub offers events and
 * the connection (the reader) polls them. A queue that overflows, or whose watch is over, ends
 * after the events it holds (divergence 5).
 *
 * <p>Events replayed from the history don't count against this queue's limit. Every event counts
 * against the limit of {@link OpenWatches}, from when it is queued until the reader polls for the
 * next one. An event is serialized only when the reader polls it.
 */
public final class WatchQueue implements WatchSink {
  /**
   * Maximum bytes of queued keys and values. A single larger event passes if no bytes are queued.
   */
  static final long BYTES_MAX = 16 << 20;

  /** A queue that grew beyond this length is reallocated when it has shrunk to a quarter. */
  private static final int USUAL_EVENTS = 100;

  private static final Runnable NO_READER = () -> {};

  private final int eventsMax;
  private final boolean stream;
  private final OpenWatches all;
  private final OpenWatches.Writer writer;
  private final BooleanSupplier allowed;
  private Queue<KeyEvent> events = new ArrayDeque<>();
  private final long createdNanos = System.nanoTime();
  private int pastLeft;

  /** Greatest length of the queue since it was last reallocated. */
  private int longest;

  /** Size of the queued events, not counting those replayed from the history. */
  private long bytes;

  /** The event being sent: the reader has polled it and has not polled again. */
  private Optional<KeyEvent> sending = Optional.empty();

  /** Whether the text of the event being sent is held too, and must be released. */
  private boolean holdsText;

  private boolean complete;
  private boolean evicted;
  private boolean attached;

  /** Whether the reader found the queue empty, and will not poll again until it is woken. */
  private boolean readerWaits;

  private Runnable reader = NO_READER;

  /**
   * @param stream false for a long poll, which ends with its first event
   * @param all the registry that accounts for this queue's memory
   * @param writer serializes the events
   * @param allowed whether the reader is currently authorized
   */
  WatchQueue(
      int eventsMax,
      boolean stream,
      OpenWatches all,
      OpenWatches.Writer writer,
      BooleanSupplier allowed) {
    this.eventsMax = eventsMax;
    this.stream = stream;
    this.all = all;
    this.writer = writer;
    this.allowed = allowed;
  }

  @Override
  public void past(List<KeyEvent> past) {
    enqueue(past);
    all.evictSlowest();
  }

  @Override
  public boolean offer(KeyEvent event) {
    if (!isAllowed()) {
      complete();
      return false;
    }
    boolean accepted = enqueue(event);
    all.evictSlowest();
    return accepted;
  }

  private synchronized void enqueue(List<KeyEvent> past) {
    if (complete) {
      return;
    }
    past.forEach(all::retain);
    all.queued(past.size());
    events.addAll(past);
    pastLeft = past.size();
    complete |= !stream;
    wakeReader();
  }

  private synchronized boolean enqueue(KeyEvent event) {
    if (complete) {
      return false;
    }
    long added = HistoryLimits.bytesOf(event);
    boolean accepted =
        events.size() - pastLeft < eventsMax && (bytes == 0 || bytes + added <= BYTES_MAX);
    if (accepted) {
      all.retain(event);
      all.queued(1);
      events.add(event);
      bytes += added;
    }
    complete = !accepted || !stream;
    wakeReader();
    return accepted;
  }

  /**
   * Wakes the reader only if it waits. With a wake-up for every event, hundreds of busy watches
   * would leave no time for other requests.
   */
  private void wakeReader() {
    if (readerWaits) {
      readerWaits = false;
      reader.run();
    }
  }

  /** Whether the reader is still authorized to watch its key. */
  boolean isAllowed() {
    return allowed.getAsBoolean();
  }

  @Override
  public synchronized void complete() {
    complete = true;
    reader.run();
  }

  /**
   * Attaches the connection as the reader.
   *
   * @param wakeUp runs, on any thread, when an event arrives after a {@link #poll} that found
   *     nothing, and when the watch is over
   */
  public synchronized void attach(Runnable wakeUp) {
    reader = wakeUp;
    attached = true;
  }

  /** Ends the watch and discards the queued events. The event being sent is kept. */
  synchronized void dropWaiting() {
    complete = true;
    events.forEach(all::release);
    all.queued(-events.size());
    pastLeft = 0;
    events = new ArrayDeque<>(0);
    bytes = 0;
    reader.run();
  }

  /** Detaches the reader and releases all events, including the one being sent. */
  synchronized void detach() {
    dropWaiting();
    releaseSending();
    reader = NO_READER;
  }

  /**
   * Releases the previous event, which has been sent, and returns the text of the next. Returns
   * empty if no event is queued or the watch was evicted. Only the reader calls this.
   */
  public Optional<ByteString> poll() {
    Optional<KeyEvent> next = take();
    if (next.isEmpty()) {
      return Optional.empty();
    }
    // Serialize outside the lock, so that the hub does not wait for a long text.
    Optional<ByteString> text = all.text(next.get(), writer);
    if (text.isEmpty()) {
      all.evict(this);
    } else {
      keepText(next.get());
      all.evictSlowest();
    }
    return isEvicted() ? Optional.empty() : text;
  }

  private synchronized Optional<KeyEvent> take() {
    releaseSending();
    longest = Math.max(longest, events.size());
    sending = Optional.ofNullable(events.poll());
    readerWaits = sending.isEmpty();
    if (sending.isPresent()) {
      all.queued(-1);
      if (pastLeft > 0) {
        pastLeft--;
      } else {
        bytes -= HistoryLimits.bytesOf(sending.get());
      }
    }
    if (longest > USUAL_EVENTS && events.size() <= longest / 4) {
      events = new ArrayDeque<>(events);
      longest = events.size();
    }
    return sending;
  }

  private synchronized void keepText(KeyEvent event) {
    holdsText = sending.isPresent();
    if (!holdsText) {
      all.releaseText(event, writer);
    }
  }

  private void releaseSending() {
    sending.ifPresent(
        event -> {
          if (holdsText) {
            all.releaseText(event, writer);
          }
          all.release(event);
        });
    sending = Optional.empty();
    holdsText = false;
  }

  /** Index of the oldest event that is held here; empty if none is. */
  synchronized OptionalLong oldest() {
    Optional<KeyEvent> oldest = sending.or(() -> Optional.ofNullable(events.peek()));
    return oldest.isEmpty() ? OptionalLong.empty() : OptionalLong.of(oldest.get().index());
  }

  /** Evicts the watch to free memory: it ends at once, and its queued events are discarded. */
  synchronized void evict() {
    evicted = true;
    detach();
  }

  public synchronized boolean isEvicted() {
    return evicted;
  }

  /** Whether the queue is empty and no more events will follow. */
  public synchronized boolean isFinished() {
    return complete && events.isEmpty();
  }

  /** Whether no more events will follow those that are queued. */
  synchronized boolean isComplete() {
    return complete;
  }

  /** Whether the queue was created before {@code nanoTime} and still has no connection attached. */
  synchronized boolean isOrphanedSince(long nanoTime) {
    return !attached && createdNanos - nanoTime < 0;
  }
}
