package io.conclave.member.peer;

import static io.conclave.base.Require.require;

/**
 * A {@link PeerMessage} with its sender and receiver. It is the only type that members send to each
 * other, and the only remote message that our actors accept.
 *
 * @param receiver the boot that it is addressed to; any other boot drops it. {@link Boot#NONE} in
 *     greetings, and in refusals that no quorum has confirmed
 * @param number ascending on each lane to that boot, from 1; 0 in greetings sent by actor
 *     selection. The first releases use it to drop duplicates
 */
public record PeerEnvelope(Origin origin, Boot receiver, long number, PeerMessage message) {
  public PeerEnvelope {
    require(number >= 0, "negative message number %d", number);
  }
}
