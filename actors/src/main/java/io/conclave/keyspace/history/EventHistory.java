package io.conclave.keyspace.history;

import static io.conclave.base.Require.require;

import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.command.V2Error.Code;
import io.conclave.keyspace.key.DeletedPaths;
import io.conclave.keyspace.key.KeyPath;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The latest v2 events of the whole store, for watches that start in the past. It is immutable and
 * has one slot for each store index, without gaps. Internal changes and refreshes occupy
 * <em>silent</em> slots, which no watcher sees. The slot of a bulk delete has no event either, but
 * the watches of its keys cannot continue across it. The same holds for an event whose values a
 * client has {@linkplain #compactedUpTo compacted}.
 */
public final class EventHistory {
  private final BoundedLog<KeyEvent> events;

  /** The bulk deletes by their indexes; some may precede the oldest slot. Never changed. */
  private final NavigableMap<Long, DeletedPaths> omitted;

  /** The index of the newest compacted event, or 0. It may precede the oldest slot. */
  private final long newestCompacted;

  private EventHistory(
      BoundedLog<KeyEvent> events, NavigableMap<Long, DeletedPaths> omitted, long newestCompacted) {
    this.newestCompacted = newestCompacted;
    this.omitted = omitted;
    this.events = events;
  }

  /** Returns an empty history whose next event has the index after {@code newest}. */
  public static EventHistory startingAfter(long newest, HistoryLimits limits) {
    return new EventHistory(
        BoundedLog.startingAfter(newest, limits, HistoryLimits::bytesOf),
        Collections.emptyNavigableMap(),
        0);
  }

  public HistoryLimits limits() {
    return events.limits();
  }

  /** Returns the total size of the events, as counted against the byte limit. */
  public long bytes() {
    return events.bytes();
  }

  public int size() {
    return events.size();
  }

  /** Index of the newest event, which is the store's own index. */
  public long newestIndex() {
    return events.newest();
  }

  /** Index of the oldest event that is kept, or of the next event if the history is empty. */
  public long oldestIndex() {
    return events.oldest();
  }

  /** Returns the event at {@code index}, which must still be kept; empty for a silent slot. */
  public Optional<KeyEvent> eventAt(long index) {
    return Optional.ofNullable(events.at(index));
  }

  /** Whether all slots are silent. */
  public boolean isSilent() {
    long index = newestIndex();
    while (index >= oldestIndex() && events.at(index) == null) {
      index--;
    }
    return index < oldestIndex();
  }

  /**
   * Returns all events from index {@code first} on, oldest first, skipping silent slots.
   *
   * @param first an unsigned store index
   * @return empty if the history no longer reaches back that far: see {@link #cleared}
   */
  public Optional<Stream<LiveEvent>> from(long first) {
    long newest = newestIndex();
    return Long.compareUnsigned(first, oldestIndex()) < 0
        ? Optional.empty()
        : Optional.of(
            LongStream.iterate(first, at -> Long.compareUnsigned(at, newest) <= 0, at -> at + 1)
                .mapToObj(this::pastOrNull)
                .filter(Objects::nonNull));
  }

  /** Returns the events from index {@code first} to {@code last}, all of which must be kept. */
  public Stream<LiveEvent> between(long first, long last) {
    return LongStream.rangeClosed(first, last).mapToObj(this::pastOrNull).filter(Objects::nonNull);
  }

  private LiveEvent pastOrNull(long index) {
    KeyEvent event = events.at(index);
    return event != null
        ? LiveEvent.ofPast(event)
        : omittedAt(index).map(paths -> LiveEvent.ofOmitted(index, paths)).orElse(null);
  }

  /** Returns the paths of the bulk delete at {@code index}, if there was one. */
  public Optional<DeletedPaths> omittedAt(long index) {
    return Optional.ofNullable(omitted.get(index));
  }

  /** Returns the oldest index from which no event is missing. */
  public long oldestCompleteIndex() {
    long newestMissing = Math.max(newestCompacted, omitted.isEmpty() ? 0 : omitted.lastKey());
    return Math.max(oldestIndex(), newestMissing + 1);
  }

  private NavigableMap<Long, DeletedPaths> keptOmitted() {
    return omitted.tailMap(oldestIndex(), true);
  }

  /** Returns the history with a bulk delete at the index after the newest. */
  public EventHistory appendOmitted(DeletedPaths paths) {
    NavigableMap<Long, DeletedPaths> all = new TreeMap<>(keptOmitted());
    all.put(newestIndex() + 1, paths);
    return new EventHistory(events.append(null), all, newestCompacted);
  }

  /** Returns error 401 for a watch from index {@code first}, which the history no longer holds. */
  public V2Error cleared(long first) {
    String cause =
        "the requested history has been cleared [%s/%s]"
            .formatted(oldestCompleteIndex(), Long.toUnsignedString(first));
    return V2Error.of(Code.EVENT_INDEX_CLEARED, cause, newestIndex());
  }

  /**
   * Returns the history with one more event, at the index after the newest.
   *
   * @param visibleOrNull the event, or null for a silent slot
   */
  public EventHistory append(KeyEvent visibleOrNull) {
    if (visibleOrNull != null) {
      require(
          visibleOrNull.index() == newestIndex() + 1,
          "event %d can't follow event %d",
          visibleOrNull.index(),
          newestIndex());
    }
    boolean isCompacted = visibleOrNull != null && visibleOrNull.isCompacted();
    return new EventHistory(
        events.append(visibleOrNull), omitted, isCompacted ? newestIndex() + 1 : newestCompacted);
  }

  /**
   * Removes the replaced and deleted values from the events up to index {@code last}. An event that
   * has such a value keeps its key, so the watches of other keys can still pass it.
   *
   * @param stillHasValue whether a key still has the value that its newest event wrote
   */
  public EventHistory compactedUpTo(long last, Predicate<KeyEvent> stillHasValue) {
    Map<KeyPath, Long> newest = new HashMap<>();
    for (long index = oldestIndex(); index <= newestIndex(); index++) {
      eventAt(index)
          .filter(event -> !event.node().dir()) // A key of v3 can have the name of a directory.
          .ifPresent(event -> newest.put(event.key(), event.index()));
    }
    Predicate<KeyEvent> isCurrent =
        event -> newest.getOrDefault(event.key(), 0L) == event.index() && stillHasValue.test(event);
    var after = new EventHistory(startingAfter(oldestIndex() - 1, limits()).events, omitted, 0);
    for (long index = oldestIndex(); index <= newestIndex(); index++) {
      KeyEvent event = events.at(index);
      boolean hasOldValue =
          event != null
              && index <= last
              && (event.prevNode().filter(before -> before.content().length() > 0).isPresent()
                  || (event.node().content().length() > 0 && !isCurrent.test(event)));
      after = after.append(hasOldValue ? event.compacted(isCurrent.test(event)) : event);
    }
    return after;
  }

  /** Drops the events up to the newest compacted one, which release 1.7.0 could not read. */
  public EventHistory withoutCompacted() {
    return discardedBefore(newestCompacted + 1);
  }

  /** Drops the events before {@code index}, which may be that of the next event at most. */
  public EventHistory discardedBefore(long index) {
    return index > oldestIndex()
        ? new EventHistory(events.from(index), omitted, newestCompacted)
        : this;
  }

  /** Returns the history with other limits. Events that were already dropped do not come back. */
  public EventHistory resized(HistoryLimits changed) {
    return new EventHistory(events.resized(changed), omitted, newestCompacted);
  }

  /** True if both hold the same events and have the same limit on their number. */
  @Override
  public boolean equals(Object other) {
    return other instanceof EventHistory that
        && events.equals(that.events)
        && keptOmitted().equals(that.keptOmitted());
  }

  @Override
  public int hashCode() {
    return events.hashCode();
  }
}
