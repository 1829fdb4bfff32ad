package io.conclave.keyspace.state;

import io.conclave.auth.AuthState;
import io.conclave.auth.TokenSecret;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.history.StoredChanges;
import io.conclave.keyspace.key.DeletedPaths;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.lease.LeaseClock;
import java.util.Optional;

/** Receives the parts of a snapshot that follow its header, in the order of the snapshot. */
public interface StoredKeySpace extends StoredChanges {
  /** Sets the users and roles. It is not called if there never were any. */
  void auth(AuthState stored);

  /** Sets the secret of tokens. It is not called for {@link TokenSecret#NONE}. */
  void tokenSecret(TokenSecret stored);

  /**
   * Adds a lease. All leases come before the nodes.
   *
   * @param deadline the lease's deadline, in milliseconds of cluster time
   */
  void lease(long id, long seconds, long deadline);

  /** Follows the {@link #lease} of this id if that has been paused or extended. */
  void leaseSchedule(long id, long pausedBefore, long checkAt);

  /** Follows the {@link #lease} of this id if a client has renewed that. */
  void leaseKeptAlive(long id);

  /** Sets the storage state. It is not called for {@link StorageState#NONE}. */
  void storage(StorageState stored);

  /** Adds the next jump of a forced start. All of them follow the {@link #storage}. */
  void gap(RevisionGap stored);

  /** Adds the quota of a prefix. All quotas follow the {@link #storage}. */
  void quota(PrefixQuota stored);

  /** Sets the lease clock. It is not called for {@link LeaseClock#ZERO}. */
  void leaseClock(LeaseClock clock);

  /** Adds the next v2 event, oldest first; empty for a silent one, which no watcher sees. */
  void event(Optional<KeyEvent> event);

  /** Adds a bulk delete in the place of the next v2 event. */
  void omittedEvents(DeletedPaths paths);
}
