package io.conclave.ctl.v2;

import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Failure;

/**
 * The key of this process in the queue of a lock. The oldest entry of a queue holds the lock. The
 * methods take the {@link Cluster} of the calling thread.
 */
sealed interface LockEntry permits V2LockEntry, V3LockEntry {
  /** The position of an entry, as found by one read of the queue. */
  enum Position {
    FIRST,
    /** There was an older entry. It may have gone since, so the queue has to be read again. */
    BEHIND,
    /** The entry has expired or was deleted. */
    LOST
  }

  /** Returns the index at which the key was created. It rises from one holder to the next. */
  long index();

  /** Reads the queue and, if there is an older entry, waits for it to be deleted. */
  Position awaitPredecessor(Cluster cluster) throws Failure;

  /**
   * Restarts the TTL.
   *
   * @return false if the entry no longer exists
   */
  boolean renew(Cluster cluster) throws Failure;

  void delete(Cluster cluster) throws Failure;
}
