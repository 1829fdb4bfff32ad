package io.conclave.raft.core;

import static io.conclave.base.Require.require;

/**
 * The state that a member must persist (Raft figure 2): its term, its vote in that term, and the
 * commit index that it knows. The commit index is saved along with other writes and never causes a
 * write of its own.
 *
 * @param vote {@link MemberId#NONE} if the member has not voted in {@code term}
 */
public record HardState(long term, MemberId vote, long commit) {
  public static final HardState INITIAL = new HardState(0, MemberId.NONE, 0);

  public HardState {
    require(term >= 0 && commit >= 0, "negative hard state: term=%d commit=%d", term, commit);
  }
}
