package io.conclave.persistence.snapshot;

import io.conclave.raft.core.HardState;

/**
 * The section of a snapshot file that applies only to the member that wrote it. It is never sent to
 * another member, because adopting the sender's hard state would amount to a second vote.
 *
 * @param cut the sequence number of the last journal event that recovery from this snapshot skips
 * @param installed whether the snapshot came from another member, so that no older snapshot can
 *     replace it
 */
public record SnapshotOwner(long cut, HardState hardState, boolean installed) {}
