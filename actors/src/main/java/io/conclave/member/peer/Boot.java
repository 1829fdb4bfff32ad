package io.conclave.member.peer;

import static io.conclave.base.Require.require;

/**
 * Identifies one start of the Raft subtree: a start of the process, or a supervised restart.
 *
 * @param counter number of the start, from 1; incremented and synced before the boot's first
 *     message
 * @param nonce a random number, which is also used in the request ids of this boot
 */
public record Boot(long counter, long nonce) {
  /** An unknown boot, used as the receiver of a greeting. */
  public static final Boot NONE = new Boot(0, 0);

  public Boot {
    require(counter >= 0, "negative boot %d", counter);
  }

  @Override
  public String toString() {
    return "%d (%016x)".formatted(counter, nonce);
  }
}
