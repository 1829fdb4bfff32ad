package io.conclave.keyspace.history;

import io.conclave.auth.AuthChange;
import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.raft.core.Stamp;

/**
 * A change of what the v3 keys do not show: users, roles, quotas, v2 directories and v2 TTLs. It
 * takes effect after the changes of keys that have the same revision. Deadlines are cluster times.
 */
public record AttributeChange(long revision, Stamp stamp, Effect effect) {
  /** What has changed. */
  public sealed interface Effect {}

  /**
   * A change of users, roles or the authentication switch.
   *
   * @param usedV3 whether v3 had been used for them before. A refused change also counts as a use,
   *     but takes no revision
   */
  public record Auth(AuthChange change, boolean usedV3) implements Effect {}

  /** The quota of a prefix was set, or removed if the limit is 0. */
  public record Quota(Bytes prefix, long limitBytes) implements Effect {}

  /** A directory was created, or got another deadline. */
  public record DirectorySet(KeyPath path, long deadline) implements Effect {}

  /** A directory was deleted, or has expired. */
  public record DirectoryRemoved(KeyPath path) implements Effect {}

  /** A key was written with a TTL. */
  public record KeyTtl(KeyPath path, long deadline) implements Effect {}

  /** The wall clock has moved against the cluster time, as it does while there is no leader. */
  public record Clock() implements Effect {}
}
