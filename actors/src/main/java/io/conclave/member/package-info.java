/**
 * The actors that run a member. {@code RaftSupervisor} starts the journal, {@code RaftMember} and
 * the key space, and restarts them together. The Raft roles are the behaviours of {@code
 * RaftMember}; see {@code RoleBehavior}. Other code sends requests through {@code MemberAccess},
 * and reads state from {@code Publications}. It may use its subpackages, {@code raft}, {@code
 * keyspace} and {@code watch}.
 */
package io.conclave.member;
