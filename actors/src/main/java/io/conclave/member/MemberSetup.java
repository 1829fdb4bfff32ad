package io.conclave.member;

import io.conclave.keyspace.KeySpaceSettings;
import io.conclave.member.loop.Clocks;
import io.conclave.member.loop.MemberIdentity;
import io.conclave.member.peer.PeerStreams;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * The settings and collaborators of a member. They outlive restarts of the Raft subtree.
 *
 * @param founding decides how its log begins
 * @param peers its identity and address for handshakes
 * @param streams the peer connections that bypass Artery
 * @param published the state that it publishes for readers
 * @param access the entry point for the gateways' requests
 * @param random must be unpredictable, since it also generates the boot nonces
 * @param difference empty for a member without files
 */
public record MemberSetup(
    RaftSettings raft,
    KeySpaceSettings keySpace,
    MemberIdentity identity,
    Founding founding,
    PeerSetup peers,
    PeerStreams streams,
    Publications published,
    MemberAccess access,
    Clocks clocks,
    RandomGenerator random,
    Optional<DifferenceRecord> difference) {}
