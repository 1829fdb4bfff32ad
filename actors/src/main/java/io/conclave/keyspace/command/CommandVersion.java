package io.conclave.keyspace.command;

/** What each command version allows. The numbers are stored in the log, so they never change. */
public enum CommandVersion {
  /** The writes of v2, {@link Command.Sync} and the attributes of members. */
  V2_KEYS(1),
  /** The users and roles of v2. */
  V2_AUTH(2),
  /** {@link Command.WithCaller}. */
  WITH_CALLER(3),
  /** {@link Command.Operate} and the revisions of keys. */
  OPERATE(4),
  /** Leases, {@link Command.Compact} and v3 auth. All members record the change history. */
  LEASE(5),
  /** Leases expire by their own clock, and no longer by a Sync. */
  LEASE_CLOCK(6),
  /** Deletes, transactions and leases have no size limit. */
  UNLIMITED(6),
  /** The revision stays at the last write. A compaction ends only watches that miss a change. */
  REVISION(6),
  /** A compaction needs root, and a revocation needs a user. */
  STRICT_RIGHTS(6),
  /** Only commands drop the history. Snapshots hold each large value once, outside the tree. */
  VALUE_FILES(7),
  /** The change history has the origin of each revision. */
  ORIGIN(8),
  /** Users and roles record what was set up through v3. */
  V3_MARKS(9),
  /** Both histories keep a large delete like any other change. */
  LARGE_DELETE(9),
  /** {@link Command.OfAgreement}. */
  AGREEMENT(9),
  /** The history has deleted keys with their directories' TTLs. */
  INHERITED_TTL(10),
  /** An upgrade infers the marks that earlier releases did not record. */
  INFERRED_MARKS(10),
  /** {@link Command.SetQuota}. */
  PREFIX_QUOTA(11),
  /** {@link Command.RevokeUnused}. */
  REVOKE_UNUSED(11),
  /** Existing keys may grow a little in a full prefix. */
  QUOTA_MARGIN(12),
  /** Snapshots record which leases a client has renewed. */
  RENEWED_LEASE(12),
  /** The last status of a pod fits into a full prefix. */
  POD_MARGIN(13),

  /** {@link Command.SkipIndexes}. */
  SKIP_INDEXES(14),
  /** A voter can become a standby. */
  DEMOTION(14),

  /** A jump ends the sessions of locks and elections. */
  ENDED_SESSIONS(15),
  /** A client's compaction also removes the old values from v2's events. */
  COMPACTED_EVENTS(15),
  /** Simple tokens are also signed with a random secret of the cluster. */
  TOKEN_SECRET(15);

  /** The first command version that has this command or rule. */
  public final int number;

  CommandVersion(int number) {
    this.number = number;
  }
}
