package io.conclave.member.peer;

import io.conclave.member.recovery.Conflict;
import io.conclave.member.recovery.Standing;
import io.conclave.member.recovery.Takeover;
import io.conclave.raft.core.MemberId;

/**
 * A statement of a member about itself and its data directory, which its peers need for their
 * decisions.
 */
public sealed interface HandshakeNote {
  /** The objector refuses the sender, which is not behind it. */
  record RefusedToo(MemberId objector) implements HandshakeNote {}

  /** The sender is refused, and has no writes of its own. */
  record Behind() implements HandshakeNote {}

  /** The sender belongs to a majority that continues without the objector. */
  record Overruled(MemberId objector) implements HandshakeNote {}

  /** The sender belongs to a majority that continues although the objector has removed it. */
  record RemovalOverruled(MemberId objector) implements HandshakeNote {}

  /** The objector has removed the sender, whose working quorum has removed the objector too. */
  record RemovedToo(MemberId objector) implements HandshakeNote {}

  /** The sender has the receiver among its members, and their side stems from this takeover. */
  record Follows(Takeover takeover) implements HandshakeNote {}

  /**
   * A forced start separates two sides, of which one must yield in the end.
   *
   * @param sender the side that has met the other. A member that yields passes the note on
   * @param isMutual whether each side has removed the other. Otherwise {@code sender} has found a
   *     quorum against its removal, or reports a conflict that is undecided
   */
  record Rivalry(Standing sender, Standing addressee, boolean isMutual) implements HandshakeNote {}

  /** The sender trusts the receiver from now on, and runs this release. 1.7.0 ignores it. */
  record Runs(Release release) implements HandshakeNote {}

  /** The sender's directory has had these starts. */
  record Starts(Lineage lineage) implements HandshakeNote {}

  /** The sender refuses a peer or is refused, and its directory has this newest write. */
  record Holds(Conflict own) implements HandshakeNote {}

  /** The sender knows this conflict with a third directory. */
  record Knows(Conflict conflict) implements HandshakeNote {}
}
