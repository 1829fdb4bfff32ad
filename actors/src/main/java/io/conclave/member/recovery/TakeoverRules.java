package io.conclave.member.recovery;

import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.recovery.DirectoryRules.Claim;
import io.conclave.member.recovery.DirectoryRules.Evidence;
import io.conclave.raft.core.MemberId;
import java.util.Comparator;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * Decides which side continues when a forced side meets another one. Both sides apply the same rule
 * to the same two {@link Standing}s. ADR 18 explains it.
 */
public final class TakeoverRules {
  /**
   * This is Raft's order of logs, so a later write of the older side is one that the other lacks.
   */
  private static final Comparator<Ancestry.Mark> LOG_ORDER =
      Comparator.comparingLong(Ancestry.Mark::term).thenComparingLong(Ancestry.Mark::index);

  private TakeoverRules() {}

  /**
   * Whether a forced start separates this member from a side that has removed it, and its own side
   * has removed that one too.
   */
  public static boolean isMutual(Standing own, Standing theirs, Predicate<MemberId> isRemoved) {
    return !own.hasTakeoverOf(theirs)
        && (isRemoved.test(theirs.member())
            || (theirs.keepsForced()
                && theirs.takeover().map(Takeover::member).filter(isRemoved).isPresent()));
  }

  /**
   * Whether the other side was forced from the log of this one, and not from an earlier cluster's.
   */
  public static boolean isForcedFrom(Standing own, Ancestry log, Standing theirs) {
    return own.isBefore(theirs) && log.includes(theirs.takeover().orElseThrow().base());
  }

  /**
   * Whether the other side was forced away from this one, and lacks new writes or a quorum. Its
   * removal of this side is then not final yet.
   */
  public static boolean isRevocable(Standing own, Standing theirs) {
    return own.isBefore(theirs)
        && !(theirs.takeover().orElseThrow().isWritten() && theirs.hasQuorum());
  }

  /**
   * Whether neither side may stop, although only {@code forced} has removed the other. It has a
   * write to lose, and lacks the quorum that would serve that write or show whether it is
   * committed.
   */
  public static boolean isUndecided(Standing older, Standing forced) {
    if (!older.isBefore(forced) || forced.hasQuorum()) {
      return false;
    }
    Takeover takeover = forced.takeover().orElseThrow();
    return takeover.isWritten()
        ? hasWrittenSince(older, takeover)
        : forced.newest().term() > takeover.term() && olderPrevails(older, forced, false);
  }

  private static boolean hasWrittenSince(Standing older, Takeover takeover) {
    return LOG_ORDER.compare(older.newest(), takeover.base()) > 0
        && isAfterTakeover(older.newestMillis(), takeover.sinceMillis());
  }

  /**
   * Whether {@code one} continues instead of {@code other}, unless that {@link #isUndecided}.
   *
   * @param isMutual whether each side has removed the other. Otherwise only the side with the later
   *     forced start has, and that decision of the operator stands unless it would only do harm
   */
  public static boolean prevails(Standing one, Standing other, boolean isMutual) {
    return one.isBefore(other)
        ? olderPrevails(one, other, isMutual)
        : other.isBefore(one) && !olderPrevails(other, one, isMutual);
  }

  private static boolean olderPrevails(Standing older, Standing forced, boolean isMutual) {
    Takeover takeover = forced.takeover().orElseThrow();
    int lead = LOG_ORDER.compare(older.newest(), takeover.base());
    if (!isMutual) {
      boolean hasOnlyQuorum = older.hasQuorum() && !forced.hasQuorum();
      return !takeover.isWritten() && (lead > 0 || (lead == 0 && hasOnlyQuorum));
    }
    boolean isWritten =
        lead > 0 && older.takeover().map(Takeover::isWritten).orElse(older.hasQuorum());
    if (isWritten != takeover.isWritten()) {
      return isWritten;
    }
    if (older.hasQuorum() != forced.hasQuorum()) {
      return older.hasQuorum();
    }
    return (!isWritten && lead != 0) ? lead > 0 : older.voters() >= forced.voters();
  }

  /**
   * Returns the claim of a member against its removal by a takeover that {@link #isRevocable}. It
   * is empty if the removal stands.
   *
   * @param own its standing, with a quorum unless it has had the time to find that it lacks one
   */
  public static Optional<Claim> contest(
      Standing own, Evidence data, boolean isVoter, Standing theirs) {
    Takeover takeover = theirs.takeover().orElseThrow();
    if (hasWrittenSince(own, takeover) && (isVoter || takeover.isWritten())) {
      return Optional.of(Claim.AHEAD); // its side has lived on, so it waits for either quorum
    }
    // Members that start beside the forced one do not undo the choice to give up their writes.
    boolean isAhead = prevails(own, theirs, false) && data.servedSinceStart();
    return own.hasQuorum() ? Optional.of(isAhead ? Claim.AHEAD : Claim.BEHIND) : Optional.empty();
  }

  /**
   * Whether the clocks show that a write came after a takeover. A wrong clock can only let the
   * older side prevail over one without writes, or keep running beside one without a quorum.
   */
  static boolean isAfterTakeover(long writeMillis, long sinceMillis) {
    return sinceMillis > 0 && writeMillis > sinceMillis;
  }

  /**
   * Returns the distance with which a side leaves behind the indexes of one that yields. There is
   * none if its latest jump has passed them already.
   *
   * @param passed the {@link Standing#jumpedIndex} of that side
   */
  public static OptionalLong jumpPast(long passed, KeySpace own, long wallMillis) {
    return passed > 0 && passed >= own.storage().jumpedTo()
        ? OptionalLong.of(Jump.targetAfter(Math.max(passed, own.index()), wallMillis) - own.index())
        : OptionalLong.empty();
  }
}
