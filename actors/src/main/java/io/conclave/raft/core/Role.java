package io.conclave.raft.core;

/** The Raft role of a member (§5.1; pre-candidate: thesis §9.6). */
public enum Role {
  FOLLOWER,
  /** Checks whether it could win an election, without raising any member's term. */
  PRE_CANDIDATE,
  CANDIDATE,
  LEADER
}
