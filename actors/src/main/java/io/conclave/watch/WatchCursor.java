package io.conclave.watch;

import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.history.LiveEvent;
import java.util.Iterator;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The position of one v1 or v2 watch in the shared {@link EventLog}. The hub counts the events that
 * concern the watch as <em>pending</em> and wakes the reader, which then fetches them from the log.
 * A cursor without pending events has no position, so other events can never leave it behind.
 *
 * <p>A watch that starts in the past first replays the history as it was at that moment. Until the
 * replay is done, the cursor keeps the position at which it started. The log's byte limit therefore
 * also limits how many old versions of the history slow readers can keep in memory.
 *
 * <p>This class is thread-safe, and instances are compared by identity.
 */
public final class WatchCursor {
  /** The position of a cursor that needs nothing from the log. */
  static final long NO_POSITION = Long.MAX_VALUE;

  private static final Runnable NO_READER = () -> {};

  private final WatchQuery query;
  private final int pendingMax;
  private final BooleanSupplier allowed;

  /** The log, from the moment when the hub has received this cursor. */
  private EventLog logOrNull;

  /** The lowest store index that this watch reads from the log. */
  private long firstIndex;

  /** The remaining events from the history, or null if there are none. */
  private Iterator<KeyEvent> replayOrNull;

  /** Number of unread events in the log that concern this watch. */
  private int pending;

  /** A position at or before the oldest pending event. */
  private long position = NO_POSITION;

  /** The position of the newest pending event. */
  private long newestPosition;

  private boolean ended;

  /** Whether the reader found no event, and will not ask again until it is woken. */
  private boolean readerWaits;

  private volatile Runnable reader = NO_READER;

  /** The result of {@link #offer}. */
  enum Offer {
    /** The event is pending, and the watch continues. */
    CONTINUES,
    /** The watch is over, with or without this event. */
    ENDED,
    /** The watch had too many pending events, and ends after those. */
    TOO_SLOW
  }

  /**
   * @param pendingMax the number of events in the log that may wait for the reader
   * @param allowed whether the reader is currently authorized; checked for each new event
   */
  public WatchCursor(WatchQuery query, int pendingMax, BooleanSupplier allowed) {
    this.query = query;
    this.pendingMax = pendingMax;
    this.allowed = allowed;
  }

  WatchQuery query() {
    return query;
  }

  /** Adds this cursor to the log, which receives every event that is published afterwards. */
  synchronized void open(EventLog log) {
    logOrNull = log;
    if (!ended) {
      log.add(this);
    }
  }

  /**
   * Starts an opened cursor, before its reader is attached. Returns true if the watch needs events
   * from the log.
   *
   * @param replay the matching events from the history, oldest first
   * @param first the lowest store index to read from the log
   */
  synchronized boolean start(Iterator<KeyEvent> replay, long first) {
    firstIndex = first;
    if (!ended && replay.hasNext()) {
      replayOrNull = replay;
      position = logOrNull.dispatched();
      ended = !query.stream();
    }
    return !ended;
  }

  /** Returns whether the event matches the query and is not before the watch's first index. */
  boolean isConcernedBy(LiveEvent live) {
    return Long.compareUnsigned(firstIndex, live.event().index()) <= 0 && query.matches(live);
  }

  /** Counts the event at {@code eventPosition}, which concerns this watch, as pending. */
  Offer offer(long eventPosition) {
    if (!isAllowed()) {
      end();
      return Offer.ENDED;
    }
    Offer result;
    boolean wakes;
    synchronized (this) {
      result = addPending(eventPosition);
      ended = result != Offer.CONTINUES;
      // Waking busy readers for every event would leave no time for other requests.
      wakes = readerWaits;
      readerWaits = false;
    }
    if (wakes) {
      reader.run();
    }
    return result;
  }

  private Offer addPending(long eventPosition) {
    if (ended) {
      return Offer.ENDED;
    }
    if (pending == pendingMax) {
      return Offer.TOO_SLOW;
    }
    pending++;
    position = Math.min(position, eventPosition);
    newestPosition = eventPosition;
    return query.stream() ? Offer.CONTINUES : Offer.ENDED;
  }

  /** Returns the oldest position that this cursor needs, or {@link #NO_POSITION}. */
  synchronized long position() {
    return position;
  }

  synchronized boolean isReplaying() {
    return replayOrNull != null;
  }

  /**
   * Sets the reader's callback. It runs on any thread when an event arrives after {@link #next}
   * returned empty, and when the watch ends.
   */
  public void attach(Runnable wakeUp) {
    reader = wakeUp;
  }

  /** Returns the next event, or empty if there is none now. */
  public synchronized Optional<KeyEvent> next() {
    readerWaits = position == NO_POSITION;
    if (readerWaits) {
      return Optional.empty();
    }
    KeyEvent event = replayOrNull != null ? nextReplayed() : nextPending();
    if (replayOrNull == null && pending <= 1) {
      position = pending == 0 ? NO_POSITION : newestPosition;
    }
    return Optional.of(event);
  }

  private KeyEvent nextReplayed() {
    KeyEvent event = replayOrNull.next();
    if (!replayOrNull.hasNext()) {
      replayOrNull = null;
    }
    return event;
  }

  private KeyEvent nextPending() {
    LiveEvent live = logOrNull.at(position++);
    while (position <= newestPosition && !isConcernedBy(live)) {
      live = logOrNull.at(position++);
    }
    pending--;
    return live.event();
  }

  /** Returns whether the reader is still authorized to watch its key. */
  public boolean isAllowed() {
    return allowed.getAsBoolean();
  }

  /** Ends the watch. The reader still receives the events that are pending. */
  public void end() {
    synchronized (this) {
      ended = true;
    }
    reader.run();
  }

  /** Ends the watch, discards its unread events and removes it from the log. Idempotent. */
  public void close() {
    synchronized (this) {
      ended = true;
      replayOrNull = null;
      pending = 0;
      position = NO_POSITION;
      if (logOrNull != null) {
        logOrNull.remove(this);
      }
    }
    reader.run();
  }

  /** Returns whether no further events will become pending. */
  public synchronized boolean hasEnded() {
    return ended;
  }

  /** Returns whether the watch has ended and has no unread events. */
  public synchronized boolean isFinished() {
    return ended && position == NO_POSITION;
  }
}
