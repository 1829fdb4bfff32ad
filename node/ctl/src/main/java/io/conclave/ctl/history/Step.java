package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.Compare;

/** One key of a plan: its wanted state, its state now, and its progress. */
public final class Step {
  /** At most this many bytes of a transaction are tags, lengths and numbers of one step. */
  private static final int FRAMING_BYTES_MAX = 56;

  public final Bytes key;

  /** The value to write, or null if the key is to be deleted. */
  public ValueSpool.Handle valueOrNull;

  /** The lease to attach, or 0. */
  long lease;

  /** Whether the key was to expire, by a v2 TTL or by a lease that has ended. */
  boolean expiring;

  /** The mod revision that the plan is based on; 0 if the key does not exist. */
  public long modRevision;

  public long currentLease;
  public int currentBytes;
  boolean hasCurrentTtl;
  boolean hasSameValue;

  /** False if the last change is known to have come through v3. */
  boolean mayBeOfV2;

  /** The revision of the first delete; 0 if a delete has no recorded origin, as in a gap. */
  long deletedAt = Long.MAX_VALUE;

  /** The revision of the newest change that follows the mistake and is no part of it, or 0. */
  long conflictAt;

  /** The revision of the transaction that wrote the key, if that is known. */
  public long writtenAt;

  public State state = State.PENDING;

  /** The effect of a step, in the order in which a plan lists them. */
  public enum Write {
    DELETE,
    REVERT,
    RESTORE
  }

  /** The progress of a step, or the reason why it is left out. */
  public enum State {
    PENDING(""),
    DONE(""),
    CHANGED("changed after the plan was made"),
    RACED("restored, but another client created and deleted it just before"),
    HELD_BY_LEASE("a living lease holds it"),
    HELD_BY_TTL("it or its directory has a running v2 TTL"),
    LOCK("it is part of a lock or an election"),
    RELEASED("its lease is alive, so its client may have released it"),
    CONFLICT("changed again"),
    LEASE_ENDED("its lease has ended"),
    HAD_TTL("it had a v2 TTL"),
    COMPACTED("its old value is compacted"),
    TERMINATING(
        "Kubernetes was already deleting it; begin at an earlier revision, or name its key"),
    DENIED("you may not write it"),
    KEY_TOO_LONG("its name is longer than the member allows"),
    TOO_LARGE("it exceeds the member's --max-request-bytes");

    public final String reason;

    State(String reason) {
      this.reason = reason;
    }

    public boolean protectsClient() {
      return this == HELD_BY_LEASE || this == HELD_BY_TTL || this == LOCK || this == RELEASED;
    }
  }

  public Step(Bytes key) {
    this.key = key;
  }

  public boolean isPending() {
    return state == State.PENDING;
  }

  public boolean isDelete() {
    return valueOrNull == null;
  }

  public boolean exists() {
    return modRevision != 0;
  }

  int valueBytes() {
    return isDelete() ? 0 : valueOrNull.length();
  }

  boolean grows() {
    return !exists() || valueBytes() > currentBytes;
  }

  public Write write() {
    if (isDelete()) {
      return Write.DELETE;
    }
    return exists() ? Write.REVERT : Write.RESTORE;
  }

  /** Returns the comparison that holds while the key is as the plan has read it. */
  public Compare isAsPlanned() {
    return new Compare().key(key).target(Compare.CompareTarget.MOD).modRevision(modRevision);
  }

  /** Returns an upper bound of the bytes that the comparison and the write add to a request. */
  int requestBytes() {
    return 2 * key.length() + valueBytes() + FRAMING_BYTES_MAX;
  }
}
