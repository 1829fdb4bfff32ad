package io.conclave.raft.core;

/**
 * The leader's replication progress for one peer, as reported outside the core.
 *
 * @param matchIndex index up to which the peer's log is known to be durable and equal to the
 *     leader's
 * @param active whether the peer responded in this check-quorum interval or the previous one
 */
public record PeerProgress(MemberId peer, long matchIndex, boolean active) {}
