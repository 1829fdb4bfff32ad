/**
 * Compares the state of the members, and replaces that of a member which differs from the majority.
 * Start at {@code AgreementCheck}. It may use {@code raft} and the key space, but no actor, clock
 * or file.
 */
package io.conclave.member.agreement;
