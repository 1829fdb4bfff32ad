package io.conclave.member.peer;

import io.conclave.raft.core.MemberId;

/**
 * The leader's knowledge of one member, sent in heartbeats so that every member can detect a data
 * dir that lost acknowledged writes.
 *
 * @param known the highest journal sequence number that the member reported, and min(acknowledged
 *     index, commit index), which no truncation can undercut
 */
public record KnownPeer(MemberId member, Incarnation incarnation, Boot boot, Pins.Known known) {}
