package io.conclave.member;

import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;

/**
 * The result of a request to the member.
 *
 * @param <T> the {@link io.conclave.keyspace.command.Outcome} of a proposal, the tree for a
 *     linearizable read, or the response to a lease request
 */
public sealed interface MemberReply<T> {
  /**
   * The request succeeded, and the published tree includes everything up to {@code position}.
   *
   * @param position the position of the request's entry, or of the last one that the tree has
   *     applied; for X-Raft-Index and X-Raft-Term
   */
  record Done<T>(T result, LogPosition position) implements MemberReply<T> {}

  record Failed<T>(Failure why) implements MemberReply<T> {}
}
