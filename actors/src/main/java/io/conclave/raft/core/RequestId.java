package io.conclave.raft.core;

/**
 * Uniquely identifies one attempt of a proposal: the member that received it, the random nonce of
 * that member's boot, and a counter within the boot. A reply is attached to an applied entry only
 * if all three match, so an entry that is applied again after a restart never completes a new
 * client's request.
 */
public record RequestId(MemberId origin, long bootNonce, long counter) {
  /** The id of entries that no client waits for. */
  public static final RequestId NONE = new RequestId(MemberId.NONE, 0, 0);
}
