/**
 * Decides which side is right when members disagree, by the rules of ADR 18. Start at {@code
 * DirectoryRules}, {@code TakeoverRules} and {@code StateRules}. It may use {@code raft} and the
 * key space, but no actor, clock or file.
 */
package io.conclave.member.recovery;
