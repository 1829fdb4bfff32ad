package io.conclave.keyspace.state;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.FlatWalk;
import io.conclave.keyspace.tree.Leases;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The v2 events of keys that were cut out of the tree together, but take one index each. An event
 * is built only when it is needed, so a long delete costs little unless a v2 client watches.
 *
 * @param before the tree that still had the keys
 * @param deleted a tree of only these keys
 * @param firstIndex the index of the first delete
 */
record RemovedKeys(Directory before, Directory deleted, long firstIndex, Stamp now, Leases leases) {
  /** Returns the event that tells of the removal of a node. */
  static KeyEvent eventOf(KeyEvent.Action action, NodeView before, long index, boolean showDir) {
    var shown =
        new NodeView(
            before.key(),
            false,
            Bytes.EMPTY,
            showDir,
            false,
            0,
            0,
            List.of(),
            index,
            before.createdIndex());
    return new KeyEvent(action, shown, before, index, false, false);
  }

  /** Returns the event of each key between two positions, or empty where v2 does not see a key. */
  List<Optional<LiveEvent>> events(int from, int to) {
    List<Optional<LiveEvent>> events = new ArrayList<>(to - from);
    var walk = new FlatWalk(deleted, KeyRange.ALL);
    for (int position = 0; position < to && walk.next(); position++) {
      if (position >= from) {
        events.add(event(walk.key(), firstIndex + position));
      }
    }
    return events;
  }

  private Optional<LiveEvent> event(Bytes key, long index) {
    KeyPath path = FlatKey.pathOrNull(key);
    if (path != null && before.descendantOrNull(path.names()) instanceof FileNode file) {
      NodeView shown = file.view(path, now, leases);
      return Optional.of(new LiveEvent(eventOf(KeyEvent.Action.DELETE, shown, index, false), file));
    }
    return Optional.empty();
  }

  /** Returns one event that stands for those of the first {@code count} keys. */
  LiveEvent deferred(int count) {
    return LiveEvent.ofDeferred(
        firstIndex, count, () -> events(0, count).stream().flatMap(Optional::stream));
  }
}
