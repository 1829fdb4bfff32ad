package io.conclave.testkit.sim;

import io.conclave.keyspace.history.ChangeIndex;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.watch.range.HandedBackWatches;
import io.conclave.watch.range.RangeWatches;
import io.conclave.watch.range.WatchStream;
import java.util.random.RandomGenerator;

/** Serves the v3 watches of one simulated process, as a thread that sees new trees with a delay. */
final class SimWatches {
  private static final int WAKE_MICROS_MAX = 2_000;

  private final RangeWatches watches =
      new RangeWatches(new ChangeIndex(16 << 10), new HandedBackWatches(0));
  private final ProcessScheduler life;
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
   * @param random a separate generator, so that watching does not alter the rest of the run
   */
  SimWatches(
      ProcessScheduler life, RandomGenerator random, KeySpace recovered, KnownChanges known) {
    this.known = known;
    this.advancedRevision = recovered.revision();
    this.life = life;
    this.random = random;
    this.published = recovered;
  }

  /**
   * Schedules an advance of the watches. Trees published meanwhile are merged into the last one.
   */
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

  /** Records that the next published tree comes from a snapshot. */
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

  /** Opens a watch stream for a client. */
  WatchStream open(Runnable wakeUp) {
    advance();
    return new WatchStream(watches, wakeUp);
  }
}
