/**
 * The Raft algorithm as a deterministic state machine: roles, log, quorum, membership, snapshots
 * and cluster time. Start at {@code RaftCore}, which takes inputs and returns effects. It is pure,
 * and depends only on {@code base}.
 */
package io.conclave.raft.core;
