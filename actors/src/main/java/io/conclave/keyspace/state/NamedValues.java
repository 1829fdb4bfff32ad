package io.conclave.keyspace.state;

import io.conclave.base.Value;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.history.EventHistory;
import io.conclave.keyspace.history.HistoryValues;
import io.conclave.keyspace.history.PagedHistory;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.ValueName;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/** Gives the large values of a tree their {@link ValueName}s, and finds values by these names. */
public final class NamedValues {
  /** Limit on the heap for reconstructing one key at an older revision. */
  private static final long ROLLBACK_BYTES_MAX = 16 << 20;

  private NamedValues() {}

  /**
   * Passes on each use of a {@code wanted} large value: first in the current keys, then in the v3
   * history, then in the v2 events. It visits the whole tree, but reads no value.
   */
  public static void forEach(
      KeySpace tree, Predicate<Value> wanted, BiConsumer<ValueName, Value> action) {
    long revision = tree.revision();
    HistoryValues.forEachFile(
        tree.root(),
        wanted,
        (key, file) ->
            action.accept(
                new ValueName.OfKey(key, file.modifiedIndex(), revision), file.content()));
    HistoryValues.forEach(tree.changes(), wanted, action);
    EventHistory events = tree.history();
    for (long index = events.oldestIndex(); index <= events.newestIndex(); index++) {
      for (boolean previous : new boolean[] {false, true}) {
        var name = new ValueName.OfEvent(index, previous);
        find(events, name).filter(wanted).ifPresent(value -> action.accept(name, value));
      }
    }
  }

  /**
   * Returns the value with this name; empty if the tree does not have it yet, or no longer has it.
   * It may block on the disk, if the key of the name has changed since.
   *
   * @throws io.conclave.base.UnreadableValue if a page that it needs for that is damaged
   */
  public static Optional<Value> find(KeySpace tree, ValueName name) {
    if (!(tree.changes() instanceof PagedHistory history)) {
      return Optional.empty();
    }
    return switch (name) {
      case ValueName.OfKey key -> find(tree.root(), key).or(() -> findReplaced(tree, key));
      case ValueName.OfChange change -> HistoryValues.find(history, change);
      case ValueName.OfPage page -> HistoryValues.find(history, page);
      case ValueName.OfEvent event -> find(tree.history(), event);
    };
  }

  /** A member whose apply loop waits for a value can't catch up to learn its later name. */
  private static Optional<Value> findReplaced(KeySpace tree, ValueName.OfKey name) {
    if (name.revision() >= tree.revision() || !tree.canReadAt(name.revision())) {
      return Optional.empty();
    }
    return tree.keysAt(name.revision(), List.of(KeyRange.of(name.key())), ROLLBACK_BYTES_MAX)
        .flatMap(old -> find(old.root(), name));
  }

  private static Optional<Value> find(Directory root, ValueName.OfKey name) {
    return Optional.ofNullable(root.keyOrNull(name.key()))
        .filter(file -> file.modifiedIndex() == name.modifiedIndex())
        .map(FileNode::content);
  }

  private static Optional<Value> find(EventHistory events, ValueName.OfEvent name) {
    if (name.index() < events.oldestIndex() || name.index() > events.newestIndex()) {
      return Optional.empty();
    }
    return events
        .eventAt(name.index())
        .map(name.previous() ? KeyEvent::prevNodeOrNull : KeyEvent::node)
        .map(NodeView::content);
  }
}
