package io.conclave.keyspace.command;

import io.conclave.auth.AuthChange;
import io.conclave.keyspace.key.PrefixQuota;
import java.util.List;

/** The result of one applied command, which is returned to its proposer. */
public sealed interface Outcome {
  /** A v2 write took effect and produced this event. */
  record Changed(KeyEvent event) implements Outcome {}

  /** A v2 write was refused; only the statistics changed. */
  record Refused(V2Error error) implements Outcome {}

  /**
   * A command without a result of its own took effect: an internal one (expiry, publication,
   * version, membership), or a v3 grant, revocation or compaction.
   *
   * @param index the store index after it; for a v3 command, the {@code KeySpace#revision}
   */
  record Done(long index) implements Outcome {}

  /**
   * A {@link Command.Operate} was executed.
   *
   * @param result may have parts that are still to be {@linkplain KeyResult#resolved resolved}
   * @param revision the revision of all its changes, or the current revision if it made none
   * @param revisionBefore the revision before its changes
   */
  record Operated(KeyResult result, long revision, long revisionBefore) implements Outcome {
    public Operated withResult(KeyResult changed) {
      return new Operated(changed, revision, revisionBefore);
    }
  }

  /**
   * The result of a {@link Command.KeepAlive}.
   *
   * @param seconds the TTL of each renewed lease, in the command's order; 0 if it does not exist
   * @param index the {@code KeySpace#revision}
   */
  record Renewed(List<Long> seconds, long index) implements Outcome {
    public Renewed {
      seconds = List.copyOf(seconds);
    }
  }

  /** A {@link Command.RevokeUnused} has ended this many leases. */
  record Pruned(int leases, long revision) implements Outcome {}

  /** The reason why a v3 command was rejected; nothing changed. */
  enum Rejected implements Outcome {
    /** A put should keep the value or lease of a key that does not exist. */
    KEY_NOT_FOUND,

    /** The comparisons visit too many keys. Before command version 6, all parts count. */
    TOO_LARGE,

    LEASE_NOT_FOUND,
    LEASE_EXISTS,

    /** The lease has reached the limit on its keys that applies before command version 6. */
    LEASE_FULL,

    /** The history is already compacted to the requested revision or beyond. */
    COMPACTED,

    FUTURE_REVISION,
    QUOTA_NOT_FOUND,
    TOO_MANY_QUOTAS
  }

  /** A v3 write did not fit the quota of a prefix; no key changed. */
  record OverQuota(PrefixQuota quota) implements Outcome {}

  /** The caller lacked permission when the command was applied; nothing changed. */
  record Forbidden() implements Outcome {}

  /** The result of a {@link Command.ChangeAuth}. */
  record AuthChanged(AuthChange.Result result) implements Outcome {}
}
