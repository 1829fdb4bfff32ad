package io.conclave.keyspace.tree;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyPath;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;

/**
 * A short description of the v2 paths that a {@link BulkDelete} removed. It covers all of them, and
 * may also cover keys that lie between them.
 */
public record DeletedPaths(List<Span> spans) {
  private static final int SPANS_MAX = 32;
  private static final int PREFIX_BYTES_MAX = 256;
  private static final int NAME_BYTES_MAX = 64;
  private static final Bytes SLASH = Bytes.utf8("/");

  public DeletedPaths {
    spans = List.copyOf(spans);
  }

  /**
   * The children of one directory from {@code first} to {@code last}, with all below them.
   *
   * @param prefix the path of the directory, ending with a slash
   */
  public record Span(Bytes prefix, Bytes first, Bytes last) {
    /** The path must end with a slash. */
    private boolean covers(Bytes path) {
      if (path.length() == prefix.length() || !path.startsWith(prefix)) {
        return false;
      }
      int end = prefix.length();
      while (path.at(end) != '/') {
        end++;
      }
      Bytes name = shortened(path.slice(prefix.length(), end));
      return first.compareTo(name) <= 0 && name.compareTo(last) <= 0;
    }
  }

  /** Describes the keys of a tree, except for those without a leading slash. */
  public static DeletedPaths of(Directory deleted) {
    List<Span> spans = new ArrayList<>();
    describe(deleted, SLASH, SPANS_MAX, spans);
    return new DeletedPaths(spans);
  }

  private static void describe(Directory directory, Bytes prefix, int spansMax, List<Span> to) {
    List<Node> firstChildren = new ArrayList<>();
    Node last = directory;
    for (Iterator<Node> all = directory.children(); all.hasNext(); ) {
      Node child = all.next();
      if (!(child instanceof Directory && Arrays.equals(child.name(), FlatKey.BARE))) {
        last = child;
        if (firstChildren.size() <= spansMax) {
          firstChildren.add(child);
        }
      }
    }
    if (firstChildren.size() > spansMax) {
      to.add(span(prefix, firstChildren.getFirst(), last));
      return;
    }
    for (Node child : firstChildren) {
      if (child instanceof Directory below
          && prefix.length() + child.name().length < PREFIX_BYTES_MAX) {
        describe(
            below,
            prefix.concat(Bytes.adopt(child.name())).concat(SLASH),
            spansMax / firstChildren.size(),
            to);
      } else {
        to.add(span(prefix, child, child));
      }
    }
  }

  private static Span span(Bytes prefix, Node first, Node last) {
    return new Span(
        prefix, shortened(Bytes.adopt(first.name())), shortened(Bytes.adopt(last.name())));
  }

  private static Bytes shortened(Bytes name) {
    return name.slice(0, Math.min(name.length(), NAME_BYTES_MAX));
  }

  /** Whether the key may be deleted, or if {@code recursive}, a key below it. */
  public boolean mayInclude(KeyPath key, boolean recursive) {
    Bytes path = key.isRoot() ? SLASH : key.bytes().concat(SLASH);
    return spans.stream()
        .anyMatch(span -> span.covers(path) || recursive && span.prefix.startsWith(path));
  }
}
