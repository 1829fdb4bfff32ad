package io.conclave.ctl.history;

import io.conclave.base.Bytes;

/** One key of a plan: its state at the target revision, its state now, and its progress. */
final class Step {
  /** At most this many bytes of a transaction are tags, lengths and numbers of one step. */
  private static final int FRAMING_BYTES_MAX = 56;

  final Bytes key;

  /** The value to restore, or null if the key did not exist at the target revision. */
  ValueSpool.Handle valueOrNull;

  /** The lease to attach, or 0. */
  long lease;

  /** Whether the key was to expire, by a v2 TTL or by a lease that has ended. */
  boolean expiring;

  /** The mod revision that the plan is based on; 0 if the key does not exist. */
  long modRevision;

  long currentLease;
  boolean hasCurrentTtl;
  boolean hasSameValue;

  /** The revision of the transaction that wrote the key, if that is known. */
  long writtenAt;

  State state = State.PENDING;

  /** The progress of a step, or the reason why it is left out. */
  enum State {
    PENDING(""),
    DONE(""),
    CHANGED("changed after the plan was made"),
    RACED("restored, but another client created and deleted it just before"),
    LEASE_ENDED("its lease has ended"),
    HAD_TTL("it had a v2 TTL"),
    COMPACTED("its old value is compacted"),
    DENIED("you may not write it"),
    TOO_LARGE("it exceeds the member's --max-request-bytes");

    final String reason;

    State(String reason) {
      this.reason = reason;
    }
  }

  Step(Bytes key) {
    this.key = key;
  }

  boolean isPending() {
    return state == State.PENDING;
  }

  boolean isDelete() {
    return valueOrNull == null;
  }

  /** Returns an upper bound of the bytes that the comparison and the write add to a request. */
  int requestBytes() {
    return 2 * key.length() + (isDelete() ? 0 : valueOrNull.length()) + FRAMING_BYTES_MAX;
  }
}
