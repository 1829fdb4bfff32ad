package io.conclave.keyspace.tree;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.DeletedPaths;
import io.conclave.keyspace.key.DeletedPaths.Span;
import io.conclave.keyspace.key.FlatKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;

/** Summarizes the subtree of a {@link BulkDelete} in a few spans, which its directories share. */
public final class PathSpans {
  private static final int SPANS_MAX = 32;
  private static final int PREFIX_BYTES_MAX = 256;
  private static final Bytes SLASH = Bytes.utf8("/");

  private PathSpans() {}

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
    return new Span(prefix, Bytes.adopt(first.name()), Bytes.adopt(last.name()));
  }
}
