package io.conclave.api.v3;

import io.conclave.keyspace.state.KeySpace;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;

/**
 * Reconstructs the trees of older revisions, one request at a time: each costs time and memory in
 * proportion to the changes since. The last tree is cached briefly, for clients that read it page
 * by page.
 */
final class OldTrees {
  private static final long KEPT_NANOS = 10_000_000_000L;

  private record Cached(long revision, KeySpace tree, long usedNanos) {}

  private volatile Optional<Cached> last = Optional.empty();

  /** Returns the tree at each revision, or empty if any of them is no longer in the history. */
  synchronized Optional<Map<Long, KeySpace>> at(KeySpace newest, NavigableSet<Long> revisions) {
    long oldest = revisions.first();
    Optional<Map<Long, KeySpace>> trees =
        last.filter(cached -> revisions.size() == 1 && cached.revision == oldest)
            .filter(cached -> newest.canReadAt(oldest))
            .map(cached -> Map.of(oldest, newest.withKeysOf(cached.tree)))
            .or(() -> newest.at(revisions));
    trees
        .filter(cached -> oldest < newest.revision())
        .ifPresent(
            cached ->
                last = Optional.of(new Cached(oldest, cached.get(oldest), System.nanoTime())));
    return trees;
  }

  /** Drops the cached tree if it has not been read recently. Called periodically. */
  void sweep() {
    if (last.filter(cached -> System.nanoTime() - cached.usedNanos > KEPT_NANOS).isPresent()) {
      last = Optional.empty();
    }
  }
}
