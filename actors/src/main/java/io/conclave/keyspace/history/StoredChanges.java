package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.tree.StoredNode;
import java.util.Optional;

/**
 * A visitor that receives a {@link ChangeHistory}, oldest revision first, when a snapshot is
 * written or read.
 */
public interface StoredChanges {
  /**
   * Begins the history; see {@link ChangeHistory#first} and {@link ChangeHistory#compacted}. It is
   * not called if no history is stored.
   */
  void changesFrom(long first, long compacted);

  /** Follows {@link #changesFrom} if the history is a {@link PagedHistory}. */
  void paged();

  /** Receives the next large value of the page that follows. */
  void pageValue(Value large);

  /** Receives a page, after its large values and its {@linkplain #removed bulk removals}. */
  void page(StoredPage page);

  /** Receives the change of one key. {@link #revision} follows after all changes of a revision. */
  void changed(Bytes key, Optional<StoredNode> after, Optional<StoredNode> before);

  /** Begins or ends a bulk removal. The nodes between two calls were removed together. */
  void removed();

  /**
   * Receives the next {@link PackedKeys} of the bulk removal that has begun. They take the last
   * {@code valueCount} {@linkplain #pageValue values}.
   */
  void packedKeys(Bytes table, long valueCount);

  void node(StoredNode node);

  /** Precedes {@link #revision} if the origin of that revision is known. */
  void origin(Origin origin);

  void revision(long revision);
}
