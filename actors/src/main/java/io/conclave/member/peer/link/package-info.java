/**
 * What a member has observed about its connections to a peer. The transport records it, and both
 * the choice of a leader and the metrics read it.
 */
package io.conclave.member.peer.link;
