/**
 * Finds, reports and repairs damaged values. Start at {@code ValueRepair}. It may use {@code
 * member.peer} and the key space, but not the rest of {@code member}.
 */
package io.conclave.member.repair;
