package io.conclave.ctl.v2;

import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Failure;
import java.util.regex.Pattern;

/**
 * The key of this process in the queue of a lock. The oldest entry of a queue holds the lock. The
 * methods take the {@link Cluster} of the calling thread.
 */
sealed interface LockEntry permits V2LockEntry, V3LockEntry {
  /** The last part of a key of {@code conclavectl lock}: a v2 index. */
  Pattern INDEX_NAME = Pattern.compile("\\d{20}");

  /** The last part of a key of {@code etcdctl lock}, Go's Mutex or the Lock service: a lease id. */
  Pattern LEASE_NAME = Pattern.compile("-?[0-9a-f]{1,16}");

  /** The position of an entry, as found by one read of the queue. */
  enum Position {
    FIRST,
    /** There was an older entry. It may have gone since, so the queue has to be read again. */
    BEHIND,
    /** The entry has expired or was deleted. */
    LOST
  }

  /**
   * Whether a key belongs to a queue. Other data and locks with longer names don't.
   *
   * @param name the key without the name of the lock and the slash after it
   * @param expires whether the key has a TTL or a lease
   */
  static boolean isEntry(String name, boolean expires) {
    return INDEX_NAME.matcher(name).matches() || expires && LEASE_NAME.matcher(name).matches();
  }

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
