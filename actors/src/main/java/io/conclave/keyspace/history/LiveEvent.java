package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.base.ShortLists;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.key.DeletedPaths;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.tree.Node;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A v2 event together with the subtree that it removed, if any. With the subtree, a watcher below a
 * removed directory is notified only if its key existed. Instances retain that subtree, so it
 * counts in {@link #bytes}.
 */
public final class LiveEvent {
  private final KeyEvent event;
  private final Node removedOrNull;
  private final boolean past;
  private final DeletedPaths omittedOrNull;
  private final Deferred deferredOrNull;

  private record Deferred(int countMax, Supplier<Stream<LiveEvent>> events) {}

  public LiveEvent(KeyEvent event, Node removedOrNull) {
    this(event, removedOrNull, false, null, null);
  }

  private LiveEvent(
      KeyEvent event,
      Node removedOrNull,
      boolean past,
      DeletedPaths omittedOrNull,
      Deferred deferredOrNull) {
    this.deferredOrNull = deferredOrNull;
    this.omittedOrNull = omittedOrNull;
    this.event = event;
    this.removedOrNull = removedOrNull;
    this.past = past;
  }

  /**
   * Wraps an event from the history. Its removed subtree is no longer known, so every key below a
   * removed directory is assumed to have existed.
   */
  static LiveEvent ofPast(KeyEvent event) {
    return new LiveEvent(event, null, true, null, null);
  }

  /**
   * Stands for the events of a bulk delete, which are too many to record. It has the form of a
   * removal of the root, but is never sent: the watches that it concerns end.
   */
  public static LiveEvent ofOmitted(long index, DeletedPaths paths) {
    return new LiveEvent(removalOfRoot(index), null, true, paths, null);
  }

  /** Stands for events that are built only if they are {@linkplain #expanded expanded}. */
  public static LiveEvent ofDeferred(
      long firstIndex, int countMax, Supplier<Stream<LiveEvent>> events) {
    return new LiveEvent(
        removalOfRoot(firstIndex), null, false, null, new Deferred(countMax, events));
  }

  private static KeyEvent removalOfRoot(long index) {
    NodeView root =
        new NodeView(KeyPath.ROOT, false, Bytes.EMPTY, true, false, 0, 0, List.of(), index, 0);
    return new KeyEvent(KeyEvent.Action.DELETE, root, root, index, false, false);
  }

  /**
   * Returns the events for the watchers, with each deferred one replaced by those that it holds.
   */
  public static List<LiveEvent> expanded(List<LiveEvent> events) {
    return ShortLists.all(events, each -> each.deferredOrNull == null)
        ? events
        : events.stream()
            .flatMap(each ->
                each.deferredOrNull == null ? Stream.of(each) : each.deferredOrNull.events.get())
            .toList();
  }

  /** See {@link #ofOmitted}. */
  public boolean isOmitted() {
    return omittedOrNull != null;
  }

  /** Returns this event without the removed subtree, as the history stores it. */
  public LiveEvent asPast() {
    return past ? this : ofPast(event);
  }

  public KeyEvent event() {
    return event;
  }

  /** Returns an upper bound of the heap that this event retains; its values may be shared. */
  public long bytes() {
    if (deferredOrNull != null) {
      return (long) HistoryLimits.EVENT_BYTES * deferredOrNull.countMax;
    }
    return HistoryLimits.bytesOf(event) + (removedOrNull == null ? 0 : removedOrNull.dataBytes());
  }

  /**
   * Whether a watcher on {@code watched} receives this event (the table of spec v2-keys §13). It
   * receives events of the watched key itself, and the removal of a directory above it. A recursive
   * watcher also receives events below the key, unless a component in between is hidden and {@code
   * hidden} is false. No watcher receives refreshes.
   *
   * <p>Live events and the history differ in one point only. A live removal above the watched key
   * counts if that key existed. In the history it always counts, because the tree of that moment is
   * gone (divergence 4).
   */
  public boolean concerns(KeyPath watched, boolean recursive, boolean hidden) {
    if (isOmitted()) {
      return omittedOrNull.mayInclude(watched, recursive);
    }
    KeyPath key = event.key();
    boolean direct =
        recursive
            ? key.isAtOrBelow(watched) && (hidden || !key.isHiddenBelow(watched))
            : key.equals(watched);
    return !event.refresh() && (direct || removedPath(watched));
  }

  /**
   * Whether {@code path} existed at or below the node that this event removed. For an event from
   * the history, whether it may have existed.
   */
  private boolean removedPath(KeyPath path) {
    if (past) {
      NodeView before = event.prevNodeOrNull();
      boolean removesDirectory = event.action().removes() && before != null && before.dir();
      return removesDirectory && path.isAtOrBelow(event.key());
    }
    return removedOrNull != null
        && path.isAtOrBelow(event.key())
        && removedOrNull.descendantOrNull(path.namesBelow(event.key())) != null;
  }
}
