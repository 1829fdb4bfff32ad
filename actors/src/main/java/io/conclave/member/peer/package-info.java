/**
 * Communication between members: envelopes, snapshot transfer, and the handshake that refuses
 * wiped, old or copied data directories. Start at {@code PeerHandshakes} and {@code PeerDirectory}.
 * It may use {@code raft} and the key space, but not the rest of {@code member}.
 */
package io.conclave.member.peer;
