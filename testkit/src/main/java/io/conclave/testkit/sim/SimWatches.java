package io.conclave.testkit.sim;

import io.conclave.keyspace.tree.KeySpace;
import io.conclave.watch.range.RangeWatches;
import io.conclave.watch.range.WatchStream;
import java.util.random.RandomGenerator;

/** The watches that one life of a process serves, on a thread that hears of new trees later. */
final class SimWatches {
  private static final int WAKE_MICROS_MAX = 2_000;

  private final RangeWatches watches = new RangeWatches();
  private final Life life;
  private final RandomGenerator random;
  private KeySpace published;
  private boolean woken;
  private final KnownChanges known;
  private long advancedRevision;

  /**
   * Up to this revision, changes may have passed without the watches having a chance to see them.
   */
  private long skippedRevision;

  private boolean installing;

  /**
   * @param random of its own: who watches must not change what happens
   */
  SimWatches(Life life, RandomGenerator random, KeySpace recovered, KnownChanges known) {
    this.known = known;
    this.advancedRevision = recovered.revision();
    this.life = life;
    this.random = random;
    this.published = recovered;
  }

  /** However many trees follow each other, it looks once, at the last. */
  void publish(KeySpace tree) {
    published = tree;
    if (installing) {
      installing = false;
      skippedRevision = tree.revision();
    }
    if (!woken) {
      woken = true;
      life.after(
          random.nextInt(WAKE_MICROS_MAX),
          () -> {
            woken = false;
            advance();
          });
    }
  }

  /** The next tree comes from a snapshot. */
  void snapshotFollows() {
    installing = true;
  }

  private void advance() {
    if (known.bytesAfter(advancedRevision) > published.history().limits().bytesMax()) {
      skippedRevision = published.revision();
    }
    advancedRevision = published.revision();
    watches.advance(published);
  }

  /** Whether a snapshot, or more changes than the history holds, came at or after a revision. */
  boolean hasSkipped(long revision) {
    return skippedRevision >= revision;
  }

  KeySpace newest() {
    return published;
  }

  /** For a client that begins a watch. */
  WatchStream open(Runnable wakeUp) {
    advance();
    return new WatchStream(watches, wakeUp);
  }
}
