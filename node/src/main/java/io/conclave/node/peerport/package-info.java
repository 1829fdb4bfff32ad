/**
 * Serves a member's peer URLs, where HTTP, Raft's message streams and Pekko Artery share one port.
 * Start at {@code PeerPort}. It may use {@code net} and {@code member.peer}.
 */
package io.conclave.node.peerport;
