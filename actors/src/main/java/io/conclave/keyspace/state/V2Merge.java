package io.conclave.keyspace.state;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.FlatWalk;
import io.conclave.keyspace.tree.Node;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.keyspace.tree.StoredNodes;
import io.conclave.keyspace.tree.TreeOverlay;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongUnaryOperator;

/**
 * Adds the nodes of a v2 store to a tree of v3 keys. etcd keeps the two apart, so they can
 * contradict each other in three ways:
 *
 * <ul>
 *   <li>A key is in both, with another value or another lifetime.
 *   <li>v3 has keys below a v2 key, which would turn that key into a directory for v2.
 *   <li>v3 has keys in a v2 directory with a TTL, which would expire with it.
 * </ul>
 *
 * The first two are always decided for v3 here. To decide them for v2, the caller deletes the
 * {@link #obstacles} and merges again.
 */
public final class V2Merge {

  private static final int DESCRIBED_MAX = 20;
  private static final Bytes SLASH = Bytes.utf8("/");
  private static final Bytes AFTER_SLASH = Bytes.utf8("0");

  private final Directory v2;
  private final TreeOverlay overlay;
  private final boolean keepsTtls;
  private final LongUnaryOperator revisionOfAdded;
  private final List<Added> added = new ArrayList<>();
  private final List<KeyRange> obstacles = new ArrayList<>();
  private final List<Conflict> described = new ArrayList<>();
  private final Directory root;
  private long conflicts;

  /** One contradiction between the stores. */
  public record Conflict(Bytes key, String finding) {}

  /** The number of conflicts, and the first few of them. */
  public record Conflicts(long count, List<Conflict> first) {}

  /** A key that is new for v3. */
  record Added(Bytes key, FileNode file) {}

  /**
   * @param keepsTtls whether a directory keeps its TTL although v3 has keys in it
   * @param revisionOfAdded gives the revision of a new key from the number of those before it
   */
  V2Merge(Directory v3, Directory v2, boolean keepsTtls, LongUnaryOperator revisionOfAdded) {
    this.v2 = v2;
    this.overlay = new TreeOverlay(v3);
    this.keepsTtls = keepsTtls;
    this.revisionOfAdded = revisionOfAdded;
    for (StoredNodes nodes = new StoredNodes(v2); nodes.hasNext(); ) {
      StoredNode node = nodes.next();
      Node found = overlay.moveTo(node);
      if (node.directory()) {
        addDirectory(node, found);
      } else {
        addFile(node, found);
      }
    }
    this.root = overlay.finish();
  }

  private void addDirectory(StoredNode node, Node foundOrNull) {
    boolean endangers =
        node.expires() && foundOrNull != null && hasV3OnlyKeys(overlay.keyOf(node), foundOrNull);
    if (endangers) {
      conflict(overlay.keyOf(node), "is a v2 directory with a TTL, and v3 has keys in it");
    }
    overlay.directory(endangers && !keepsTtls ? node.withoutTtl() : node, foundOrNull);
  }

  private boolean hasV3OnlyKeys(Bytes directory, Node found) {
    if (found.fileOrNull() != null) {
      return true;
    }
    // Seen from the directory, its keys begin with a slash.
    for (FlatWalk walk = new FlatWalk((Directory) found, KeyRange.ALL); walk.next(); ) {
      if (v2.keyOrNull(directory.concat(walk.key())) == null) {
        return true;
      }
    }
    return false;
  }

  private void addFile(StoredNode node, Node foundOrNull) {
    Bytes key = overlay.keyOf(node);
    if (foundOrNull instanceof Directory) {
      conflict(key, "is a key in v2, and v3 has keys below it");
      obstacles.add(new KeyRange(key.concat(SLASH), key.concat(AFTER_SLASH)));
    }
    FileNode v3Key = foundOrNull == null ? null : foundOrNull.fileOrNull();
    if (v3Key == null) {
      FileNode file =
          FileNode.of(
              node.name().unsafeArray(),
              node.content(),
              node.createdIndex(),
              node.modifiedIndex(),
              node.deadlineOrNever(),
              Revisions.first(revisionOfAdded.applyAsLong(added.size())));
      added.add(new Added(key, file));
      overlay.file(node, file, foundOrNull);
      return;
    }
    Optional<String> difference = difference(node, v3Key);
    if (difference.isPresent()) {
      conflict(key, difference.get());
      obstacles.add(KeyRange.of(key));
    } else {
      overlay.file(node, node.fileLike(v3Key), foundOrNull);
    }
  }

  /**
   * An equal index and revision show that both keys are one write, which an export has put into
   * both stores. Only the v2 store can then have its TTL.
   */
  private static Optional<String> difference(StoredNode v2Key, FileNode v3Key) {
    if (!v2Key.value().equals(v3Key.value())) {
      return Optional.of("has different values in v2 and v3");
    }
    if (v2Key.expires() == v3Key.hasLease()
        || v2Key.modifiedIndex() == v3Key.revisions().modified()) {
      return Optional.empty();
    }
    return Optional.of(
        v2Key.expires()
            ? "has a TTL in v2, but no lease in v3"
            : "has a lease in v3, but no TTL in v2");
  }

  private void conflict(Bytes key, String finding) {
    if (conflicts++ < DESCRIBED_MAX) {
      described.add(new Conflict(key, finding));
    }
  }

  Directory root() {
    return root;
  }

  List<Added> added() {
    return added;
  }

  /** Returns the v3 keys that must be deleted if v2 is to win. */
  List<KeyRange> obstacles() {
    return obstacles;
  }

  Conflicts conflicts() {
    return new Conflicts(conflicts, List.copyOf(described));
  }
}
