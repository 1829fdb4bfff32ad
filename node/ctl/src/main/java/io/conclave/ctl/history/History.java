package io.conclave.ctl.history;

import io.conclave.ctl.time.Neighbours;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.ChangeListRequest;
import java.io.Closeable;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/** A source of the changes of keys: the cluster itself, an archive or a snapshot file. */
public interface History extends Closeable {
  /** Receives changes, and returns whether it wants more. */
  @FunctionalInterface
  interface Visitor {
    boolean visit(Change change) throws StoreFailure, IOException;
  }

  /**
   * The revisions that a history has.
   *
   * @param first the oldest revision whose changes are kept
   * @param limits those of the member that responded, if it reports them
   * @param directoryTtlsFrom earlier deletes may lack the TTLs of v2 directories
   */
  record Extent(long first, long current, Optional<TxnLimits> limits, long directoryTtlsFrom) {
    Extent(long first, long current) {
      this(first, current, Optional.empty(), 0);
    }
  }

  Extent extent(KeyRange keys) throws StoreFailure;

  long revisionAt(Instant time) throws StoreFailure;

  /** Returns the changes of any keys around a revision, if this history has their times. */
  default Neighbours around(long revision) throws StoreFailure {
    return new Neighbours(revision, Optional.empty(), Optional.empty());
  }

  /**
   * Visits the recorded changes that a request selects, and none that are made meanwhile.
   *
   * @return the extent of the history when the search began
   */
  Extent changes(ChangeListRequest request, Visitor visitor) throws StoreFailure, IOException;

  /**
   * Visits changes that lead from the state before a mistake to the cluster's current state. Those
   * of one key come in their order. One change may stand for several that were not recorded.
   *
   * @return the extent of the cluster's own history when the search began
   */
  default Extent changesSince(Mistake mistake, Scope scope, Visitor visitor)
      throws StoreFailure, IOException {
    return changes(
        Store.changesOf(scope.keys()).minRevision(mistake.first()).values(true), visitor);
  }

  /** Refuses a filter that asks for something that this history does not record. */
  default void requireSupported(ChangeFilter filter) throws StoreFailure {}

  /** Says why no change before the first revision is listed. */
  default String describeStart(long first) {
    return first <= 1
        ? "The history begins with the first revision."
        : "The history begins at revision %d; older changes are compacted. If you keep an archive, add --archive DIR."
            .formatted(first);
  }

  /** Returns the flags with which a later undo selects the same mistake. */
  default String flagsOf(Mistake mistake) {
    return mistake.flags();
  }

  /** Adds to the flags of a suggested command those that it needs to find its revisions. */
  default String withSource(String flags) {
    return flags;
  }

  @Override
  default void close() throws IOException {}
}
