package io.conclave.watch;

import io.conclave.keyspace.history.LiveEvent;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The recent events that all v1 and v2 watches of this member read from. The log is not replicated,
 * and receives events only while a {@link WatchCursor} is open.
 *
 * <p>Each event has a position, which counts appended events and is unrelated to its store index.
 * Three positions divide the log:
 *
 * <pre>
 *   oldest                  dispatched              end
 *     | kept for slow cursors | backlog of the hub |
 * </pre>
 *
 * {@link WatchFeed} appends at the end. {@link WatcherHub} takes the backlog, offers each event to
 * the cursors that it concerns, and trims the events that no cursor needs. Cursors read without
 * locking the log. That is safe because the hub never trims an event that a cursor may still read.
 */
public final class EventLog {
  /** Maximum size of the backlog, in bytes; the same as the history's default limit. */
  private static final long BACKLOG_BYTES_MAX = 32 << 20;

  /** Trimming visits every cursor, so it is due only after this many new bytes. */
  private static final long TRIM_STEP_BYTES = 1 << 20;

  private static final int CAPACITY_MIN = 1024;

  private final int backlogEventsMax;
  private final long bytesMax;
  private final Set<WatchCursor> cursors = ConcurrentHashMap.newKeySet();

  /** Number of cursors. The set's own size can be wrong while it is being modified. */
  private final AtomicInteger cursorCount = new AtomicInteger();

  /** A ring buffer whose length is a power of two. It is replaced when it is resized. */
  private volatile Entry[] ring = new Entry[CAPACITY_MIN];

  private long oldest;
  private long dispatched;
  private long end;

  // Total size of all events that were ever appended before each of the three positions.
  private long oldestOffset;
  private long dispatchedOffset;
  private long endOffset;

  private long dispatchedOffsetAtTrim;

  /** Store index of the newest appended event. */
  private long newestIndex;

  /** Whether events are missing after the end. Nothing is appended until the hub has seen that. */
  private boolean gap;

  /** Whether the hub has been asked to take the backlog and has not yet done so. */
  private boolean hubNotified;

  /**
   * @param endOffset the total size of this event and all earlier ones
   */
  private record Entry(LiveEvent event, long endOffset) {}

  /**
   * The positions that the hub must dispatch next; {@code to} is exclusive.
   *
   * @param gap whether events are missing after these
   */
  record Backlog(long from, long to, boolean gap) {}

  /**
   * @param backlogEventsMax the number of events that may wait for the hub; a larger batch is still
   *     accepted if the backlog is empty
   * @param bytesMax the size of the dispatched events that may follow a cursor's next event
   */
  public EventLog(int backlogEventsMax, long bytesMax) {
    this.backlogEventsMax = backlogEventsMax;
    this.bytesMax = bytesMax;
  }

  void add(WatchCursor cursor) {
    if (cursors.add(cursor)) {
      cursorCount.incrementAndGet();
    }
  }

  void remove(WatchCursor cursor) {
    if (cursors.remove(cursor)) {
      cursorCount.decrementAndGet();
    }
  }

  Iterable<WatchCursor> cursors() {
    return cursors;
  }

  boolean hasCursors() {
    return cursorCount.get() > 0;
  }

  /**
   * Appends events, or records a gap if the backlog is full. Returns true if the caller must notify
   * the hub.
   */
  synchronized boolean append(List<LiveEvent> events) {
    if (gap) {
      return false;
    }
    // The removed subtrees are omitted if space is short: one large directory could fill the log.
    List<LiveEvent> kept = events;
    long backlogBytes = endOffset - dispatchedOffset;
    if (backlogBytes + bytesOf(kept) > BACKLOG_BYTES_MAX / 2) {
      kept = events.stream().map(LiveEvent::asPast).toList();
    }
    boolean fits =
        end - dispatched + kept.size() <= backlogEventsMax
            && backlogBytes + bytesOf(kept) <= BACKLOG_BYTES_MAX;
    if (!fits && end > dispatched) {
      return appendGap();
    }
    for (LiveEvent event : kept) {
      // After a restart of the Raft subtree, the same entries are applied a second time.
      if (Long.compareUnsigned(event.event().index(), newestIndex) > 0) {
        store(event);
      }
    }
    return needsNotification();
  }

  /** Records that events are missing. Returns true if the caller must notify the hub. */
  synchronized boolean appendGap() {
    gap = true;
    return needsNotification();
  }

  /** Accepts the events after {@code index} again, instead of dropping them as repetitions. */
  synchronized void rewindTo(long index) {
    newestIndex = index;
  }

  private boolean needsNotification() {
    boolean needed = !hubNotified;
    hubNotified = true;
    return needed;
  }

  private static long bytesOf(List<LiveEvent> events) {
    long bytes = 0;
    for (LiveEvent event : events) {
      bytes += event.bytes();
    }
    return bytes;
  }

  private void store(LiveEvent event) {
    if (end - oldest == ring.length) {
      resize(2 * ring.length);
    }
    newestIndex = event.event().index();
    endOffset += event.bytes();
    ring[slot(end++, ring)] = new Entry(event, endOffset);
  }

  private void resize(int capacity) {
    Entry[] resized = new Entry[capacity];
    for (long position = oldest; position < end; position++) {
      resized[slot(position, resized)] = entryAt(position);
    }
    ring = resized;
  }

  private static int slot(long position, Entry[] entries) {
    return (int) position & (entries.length - 1);
  }

  private Entry entryAt(long position) {
    Entry[] entries = ring;
    return entries[slot(position, entries)];
  }

  /** Returns the event at a position that has been dispatched and not yet trimmed. */
  LiveEvent at(long position) {
    return entryAt(position).event;
  }

  /** Returns the number of events that wait for the hub. */
  public synchronized int backlogEvents() {
    return (int) (end - dispatched);
  }

  /** Marks the whole backlog as dispatched and returns it. Only the hub calls this. */
  synchronized Backlog takeBacklog() {
    Backlog backlog = new Backlog(dispatched, end, gap);
    dispatched = end;
    dispatchedOffset = endOffset;
    gap = false;
    hubNotified = false;
    return backlog;
  }

  /** Returns the position of the next event that will be dispatched. */
  synchronized long dispatched() {
    return dispatched;
  }

  /** Returns the size of the dispatched events that have not been trimmed. */
  synchronized long retainedBytes() {
    return dispatchedOffset - oldestOffset;
  }

  synchronized boolean isTrimDue() {
    return dispatchedOffset - dispatchedOffsetAtTrim > Math.min(TRIM_STEP_BYTES, bytesMax / 8);
  }

  /** Returns the oldest position that a cursor may have without exceeding the byte limit. */
  synchronized long oldestWithinLimit() {
    long position = oldest;
    while (position < dispatched && dispatchedOffset - entryAt(position).endOffset > bytesMax) {
      position++;
    }
    return position;
  }

  /** Discards the events before {@code position}. Only the hub calls this. */
  synchronized void trimTo(long position) {
    for (; oldest < position; oldest++) {
      oldestOffset = entryAt(oldest).endOffset;
      ring[slot(oldest, ring)] = null;
    }
    dispatchedOffsetAtTrim = dispatchedOffset;
    if (oldest == end && ring.length > CAPACITY_MIN) {
      resize(CAPACITY_MIN);
    }
  }
}
