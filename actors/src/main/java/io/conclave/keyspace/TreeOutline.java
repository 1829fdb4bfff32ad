package io.conclave.keyspace;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.tree.StoredNode;
import java.util.Iterator;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.stream.StreamSupport;

/** Reduced forms of a snapshot, which do not contain the values of keys. */
public final class TreeOutline {

  private TreeOutline() {}

  /**
   * Writes what a key space has beyond its v3 store: directories, TTLs, indexes and v2 events.
   * {@link TreeCodec.Reader} reads it as a key space with empty values. Keys whose indexes equal
   * their revisions, and that have no TTL, are left out. Only the values of v2 events are read.
   *
   * <p>The outline has the format of {@link CommandCodec#OUTLINE_VERSION}, so the files of all
   * releases have the same form.
   */
  public static void write(KeySpace whole, Consumer<Bytes> chunks) {
    KeySpace tree = whole.exported();
    Iterable<StoredNode> all = tree::storedNodes;
    Iterator<StoredNode> needed =
        StreamSupport.stream(all.spliterator(), false)
            .filter(node -> !isImpliedByV3(node))
            .map(node -> node.withoutValue().withLease(0))
            .iterator();
    TreeCodec.writePartly(tree, needed, false, ValueWriter.INLINE, chunks);
  }

  private static boolean isImpliedByV3(StoredNode node) {
    return !node.directory()
        && !node.expires()
        && node.createdIndex() == node.revisions().created()
        && node.modifiedIndex() == node.revisions().modified();
  }

  /**
   * Writes the whole replicated state for a digest. Equal key spaces give equal bytes, wherever
   * their values are kept.
   *
   * @param checksum stands in for a large value
   */
  public static void writeForDigest(
      KeySpace tree, ToIntFunction<Value> checksum, Consumer<Bytes> chunks) {
    ValueWriter values =
        (out, value) -> {
          if (value.length() < ValueWriter.FIRST_REFERENCE) {
            ValueWriter.INLINE.write(out, value);
          } else {
            out.writeVarint(value.length()).writeLong(checksum.applyAsInt(value));
          }
        };
    TreeCodec.writePartly(tree, tree.storedNodes(), true, values, chunks);
  }
}
