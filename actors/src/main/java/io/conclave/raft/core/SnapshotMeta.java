package io.conclave.raft.core;

/**
 * The metadata of a snapshot. It is also sent to other members.
 *
 * @param position position of the last entry that the snapshot covers
 * @param membership the configuration as applied at that position
 * @param bootstrapHash hash of the cluster's bootstrap entry; distinguishes clusters with equal
 *     URLs
 * @param stamp stamp of the last entry that the snapshot covers
 */
public record SnapshotMeta(
    LogPosition position, Membership membership, long bootstrapHash, Stamp stamp) {}
