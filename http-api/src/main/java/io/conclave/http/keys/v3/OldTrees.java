package io.conclave.http.keys.v3;

import io.conclave.keyspace.tree.KeySpace;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;

/**
 * Makes the trees of older revisions, one at a time: each takes time and memory for all that has
 * changed since. The last one is kept for a while, for whoever reads it page by page.
 */
final class OldTrees {
  private static final long KEPT_NANOS = 10_000_000_000L;

  private record Made(long revision, KeySpace tree, long usedNanos) {}

  private volatile Optional<Made> last = Optional.empty();

  /** Empty if one of these revisions is not known any more. */
  synchronized Optional<Map<Long, KeySpace>> at(KeySpace newest, NavigableSet<Long> revisions) {
    long oldest = revisions.first();
    Optional<Map<Long, KeySpace>> trees =
        last.filter(made -> revisions.size() == 1 && made.revision == oldest)
            .filter(made -> newest.knows(oldest))
            .map(made -> Map.of(oldest, newest.withKeysOf(made.tree)))
            .or(() -> newest.at(revisions));
    trees
        .filter(made -> oldest < newest.revision())
        .ifPresent(
            made -> last = Optional.of(new Made(oldest, made.get(oldest), System.nanoTime())));
    return trees;
  }

  /** Lets go of what nobody has read for a while; called now and then. */
  void sweep() {
    if (last.filter(made -> System.nanoTime() - made.usedNanos > KEPT_NANOS).isPresent()) {
      last = Optional.empty();
    }
  }
}
