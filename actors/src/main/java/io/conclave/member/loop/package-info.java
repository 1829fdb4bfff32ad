/**
 * The single-threaded logic of a member around the Raft core: pending requests, leases, snapshots
 * and its own proposals. Start at {@code MemberLoop}. It does all I/O through interfaces, so the
 * simulator runs the same code. It may use {@code raft}, {@code keyspace} and {@code member.peer},
 * but no actor, clock or file.
 */
package io.conclave.member.loop;
