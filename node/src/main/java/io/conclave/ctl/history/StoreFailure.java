package io.conclave.ctl.history;

import io.conclave.ctl.grpc.CallFailure;
import io.conclave.net.grpc.Status.Code;

/** A request that failed, or a result with which the command cannot continue. */
public final class StoreFailure extends Exception {
  private static final long serialVersionUID = 1L;

  StoreFailure(CallFailure cause) {
    super(cause.text(), cause);
  }

  StoreFailure(String message) {
    super(message);
  }

  /** Returns whether the request may succeed later. A write may then have been applied. */
  boolean isTemporary() {
    return getCause() instanceof CallFailure call
        && (call.isTemporary()
            || call.code() == Code.INTERNAL
            || call.code() == Code.CANCELED
            || says("too many requests"));
  }

  boolean isCompacted() {
    return says("required revision has been compacted");
  }

  boolean isDenied() {
    return says("permission denied") || says("user name is empty");
  }

  boolean isTooLarge() {
    return says("request is too large");
  }

  boolean hasTooManyOperations() {
    return says("too many operations");
  }

  boolean isUnknownLease() {
    return says("requested lease not found");
  }

  boolean isUnknownTime() {
    return says("no change that is known to be as old");
  }

  /** Like etcd's own client, this class tells errors apart by their text. */
  private boolean says(String text) {
    return getMessage().contains(text);
  }
}
