package io.conclave.keyspace.state;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyBrowser;
import io.conclave.keyspace.history.AttributeLog;
import io.conclave.keyspace.history.ChangeSearch;
import io.conclave.keyspace.history.PagedHistory;
import io.conclave.keyspace.history.UsageSearch;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.key.PrefixQuotas;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.lease.LeaseClock;
import java.util.Optional;

/**
 * Adds to a {@link ReadView} what else a client may ask about: permissions, leases and searches.
 */
public sealed interface ClientView extends ReadView permits KeySpace {
  /** Returns the users, the roles and whether auth is enabled. They are not stored as keys. */
  AuthState auth();

  /**
   * Returns the recent changes of attributes. They have password hashes, which only root may see.
   */
  AttributeLog attributes();

  /**
   * Whether {@code caller} may execute a v3 command. To check a read, wrap it in a {@link
   * Command.Operate}.
   */
  boolean allows(Caller caller, Command command);

  /** Whether {@code caller} may read all keys of a lease; true if there is no such lease. */
  boolean allowsKeysOf(Caller caller, long lease);

  Optional<Lease> lease(long id);

  /** Returns all leases, ordered by id. */
  default Iterable<Lease> allLeases() {
    return leasesFrom(0);
  }

  /** Returns the leases whose ids, as unsigned numbers, are at least {@code id}, in that order. */
  Iterable<Lease> leasesFrom(long id);

  /** Returns the clock from which the deadlines of leases are computed. */
  LeaseClock leaseClock();

  KeyBrowser browser();

  /** Searches the history, which must be a {@link PagedHistory}. It may block on the disk. */
  ChangeSearch.Result searchChanges(ChangeSearch.Query query);

  /** Sums the sizes of keys and of their history by prefix. It may block on the disk. */
  UsageSearch.Result searchUsage(UsageSearch.Query query);

  StorageState storage();

  PrefixQuotas quotas();

  /** Returns the size that counts against a quota, without visiting any keys. */
  long usedBytes(PrefixQuota quota);

  int leaseCount();

  /** Returns the size of all leases, which counts for the store but for no prefix. */
  long leaseBytes();

  /** Explains to a client which members keep the command version below {@code wanted}. */
  String unsupportedVersionMessage(int wanted);
}
