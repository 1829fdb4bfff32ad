package io.conclave.keyspace.tree;

import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.raft.core.Stamp;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;

/**
 * Builds the v2 view of a directory with its visible children. It uses an explicit stack, so any
 * depth is safe.
 */
public final class Listing {
  private final boolean hidden;
  private final Stamp now;
  private final Leases leases;
  private final Deque<Level> open = new ArrayDeque<>();

  private Listing(boolean hidden, Stamp now, Leases leases) {
    this.hidden = hidden;
    this.now = now;
    this.leases = leases;
  }

  /** A directory whose children are being collected. */
  private record Level(
      Directory directory, KeyPath path, Iterator<Node> rest, List<NodeView> shown) {
    private Level(Directory directory, KeyPath path) {
      this(directory, path, directory.children(), new ArrayList<>());
    }
  }

  /**
   * @param recursive whether to list the whole subtree; otherwise subdirectories have no children
   * @param hidden whether to also list names that begin with an underscore
   */
  public static NodeView of(
      Directory directory,
      KeyPath path,
      boolean recursive,
      boolean hidden,
      Stamp now,
      Leases leases) {
    return new Listing(hidden, now, leases).show(new Level(directory, path), recursive);
  }

  /** Estimates the heap size of the result of {@link #of}, not counting shared values. */
  public static long bytes(Directory directory, boolean recursive, boolean hidden) {
    long bytes = 0;
    Deque<Iterator<Node>> open = new ArrayDeque<>();
    open.push(directory.children());
    while (!open.isEmpty()) {
      if (!open.element().hasNext()) {
        open.remove();
        continue;
      }
      Node child = open.element().next();
      if (child.isListed(hidden)) {
        int valueLength = child instanceof FileNode file ? file.valueLength() : 0;
        bytes += HeapBytes.ofListed(child.nameLength(), valueLength);
        if (recursive && child instanceof Directory below) {
          open.push(below.children());
        }
      }
    }
    return bytes;
  }

  private NodeView show(Level top, boolean recursive) {
    open.push(top);
    while (true) {
      Level level = open.element();
      if (!level.rest.hasNext()) {
        open.remove();
        NodeView complete = level.directory.view(level.path, now, leases, level.shown);
        if (open.isEmpty()) {
          return complete;
        }
        open.element().shown.add(complete);
        continue;
      }
      Node child = level.rest.next();
      if (!child.isListed(hidden)) {
        continue;
      }
      KeyPath path = level.path.below(child.name());
      if (recursive && child instanceof Directory below) {
        open.push(new Level(below, path));
      } else {
        level.shown.add(child.view(path, now, leases));
      }
    }
  }
}
