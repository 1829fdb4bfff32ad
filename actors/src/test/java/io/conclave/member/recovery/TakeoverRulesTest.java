package io.conclave.member.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.recovery.Ancestry.Mark;
import io.conclave.member.recovery.DirectoryRules.Claim;
import io.conclave.member.recovery.DirectoryRules.Evidence;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Stamp;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The labels of the rules are those of ADR 18. {@link #side} defines the words for a side. */
final class TakeoverRulesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # The side that continues           | the side that yields
          # T1
          forced=4 written                    | last=9
          forced=4 written minority           | last=9
          forced=4 written since=100          | last=9 at=101
          forced=4 written since=100 minority | last=9 at=100
          forced=4 written since=100 minority | last=9 at=99 minority
          forced=4 written since=100 minority | last=5 at=101
          # T2
          last=6                              | forced=4
          term=3 last=4                       | forced=4
          forced=4 written                    | forced=5
          # T3
          last=5                              | forced=4 minority
          forced=4                            | last=5
          forced=4 minority                   | last=5 minority
          forced=4 minority                   | last=4
          forced=4                            | term=1 last=9
          """)
  void oneSideContinuesIfOnlyTheForcedOneHasRemovedTheOther(String winner, String loser) {
    assertWinner(winner, loser, false);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # The side that continues | the side that yields
          # T4: new writes
          forced=5 written minority | forced=4 last=6 voters=3
          forced=4 written minority | forced=5 last=6 voters=3
          last=6                    | forced=4 voters=3
          forced=4 written          | last=5 voters=3
          # then a quorum
          forced=5                  | forced=4 last=6 voters=3 minority
          forced=4                  | forced=5 last=6 voters=3 minority
          forced=5 written          | forced=4 written voters=3 minority
          # then the newer data, if neither has new writes
          forced=5 last=6           | forced=4 voters=3
          forced=4 last=6           | forced=5 voters=3
          # then more voters
          forced=5 voters=2         | forced=4
          forced=5 written voters=2 | forced=4 written last=6
          forced=4 written voters=3 | last=9 voters=2
          # then not being forced
          last=5                    | forced=4
          last=9                    | forced=4 written
          # then the lower term
          forced=4                  | forced=5
          forced=4 written          | forced=5 written last=6
          """)
  void theFirstDifferenceDecidesIfBothHaveRemovedTheOther(String winner, String loser) {
    assertWinner(winner, loser, true);
  }

  /** Rule T1. A {@code doubt} is a write in the log that is not known to be committed. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # old members          | forced side                         | is undecided
          last=9 at=101          | forced=4 since=100 written minority | true
          last=9 at=101 minority | forced=4 since=100 written minority | true
          last=9 at=101          | forced=4 since=100 written          | false
          last=9 at=100          | forced=4 since=100 written minority | false
          last=5 at=101          | forced=4 since=100 written minority | false
          last=9 at=101          | forced=4 since=100 minority         | false
          last=5                 | forced=4 since=100 doubt minority   | true
          last=4                 | forced=4 since=100 doubt minority   | false
          last=9 at=101          | forced=4 since=100 doubt            | false
          """)
  void aMissingQuorumLeavesAConflictUndecided(String old, String forced, boolean isUndecided) {
    assertEquals(isUndecided, TakeoverRules.isUndecided(side(old), side(forced)));
    assertFalse(TakeoverRules.isUndecided(side(forced), side(old)));
  }

  private static void assertWinner(String winner, String loser, boolean isMutual) {
    assertEquals(
        List.of(true, false),
        List.of(
            TakeoverRules.prevails(side(winner), side(loser), isMutual),
            TakeoverRules.prevails(side(loser), side(winner), isMutual)));
  }

  @ParameterizedTest
  @CsvSource({"last=9, last=5 minority", "forced=4 written, forced=4 member=5 minority"})
  void membersOfOneSideDoNotBeatEachOther(String one, String other) {
    assertFalse(TakeoverRules.prevails(side(one), side(other), true));
    assertFalse(TakeoverRules.prevails(side(other), side(one), true));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # own side | the side that has removed it | removed here | is mutual
          forced=4   | forced=5                     | 5            | true
          forced=5   | forced=4                     | 4            | true
          forced=4   | member=1                     | 1            | true
          member=1   | forced=4 member=7            | 4            | true
          member=1   | forced=4 member=7 replaced   | 4            | false
          member=1   | forced=4                     | 9            | false
          member=1   | member=2                     | 2            | false
          forced=4   | forced=4 member=7            | 7            | false
          """)
  void aRemovalIsMutualOnlyAcrossAForcedStart(
      String own, String theirs, long removed, boolean isMutual) {
    assertEquals(
        isMutual, TakeoverRules.isMutual(side(own), side(theirs), new MemberId(removed)::equals));
  }

  @ParameterizedTest
  @CsvSource({
    "member=1, forced=4,          true",
    "member=1, forced=4 written,  false",
    "member=1, forced=4 written minority, true",
    "member=1, member=2,          false",
    "forced=4, forced=4 member=7, false"
  })
  void aRemovalCanBeRevokedIfTheForcedSideLacksWritesOrAQuorum(
      String own, String theirs, boolean isRevocable) {
    assertEquals(isRevocable, TakeoverRules.isRevocable(side(own), side(theirs)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # own side      | had leader | write at | votes | forced side        | claim
          # T2: a quorum has had a leader, or a voter has a write from after the forced start.
          last=6          | true       | 90       | true  | forced=4 since=100 | AHEAD
          last=6          | false      | 101      | true  | forced=4 since=100 | AHEAD
          last=6 minority | false      | 101      | true  | forced=4 since=100 | AHEAD
          # Members that merely start beside the forced one do not undo the choice.
          last=6          | false      | 100      | true  | forced=4 since=100 | BEHIND
          last=6          | false      | 101      | true  | forced=4 since=0   | BEHIND
          last=5          | true       | 101      | true  | forced=4 since=100 | BEHIND
          # T1: any member with such a write waits for the quorum of a written side.
          last=6 minority | false      | 101      | false | forced=4 since=100 written minority | AHEAD
          last=6          | true       | 100      | true  | forced=4 since=100 written minority | BEHIND
          # Without a quorum, the removal stands.
          last=6 minority | true       | 90       | true  | forced=4 since=100 |
          last=6 minority | true       | 101      | false | forced=4 since=100 |
          """)
  void aRemovedMemberContestsATakeoverThatIsNotFinal(
      String own, boolean hadLeader, long writeMillis, boolean votes, String theirs, Claim claim) {
    var data =
        new Evidence(
            Holdings.of(new NewestWrite(writeMillis, 6)), false, hadLeader, Optional.empty());
    Standing standing = side(own + " at=" + writeMillis);
    assertEquals(
        Optional.ofNullable(claim), TakeoverRules.contest(standing, data, votes, side(theirs)));
  }

  /** Rule T5, while the clock's index is 200,000,000. */
  @ParameterizedTest
  @CsvSource({
    "102000000, 0,         200000000",
    "102000000, 101000000, 200000000",
    "102000000, 102000000, 200000000",
    "102000000, 102000001,",
    "300000000, 0,         400000000",
    "0,         0,"
  })
  void theSideThatContinuesJumpsPastTheOtherOnce(long passed, long jumpedTo, Long target) {
    long now = Jump.EPOCH_MILLIS + 1_000_000;
    KeySpace own = skip(KeySpace.initial(10), jumpedTo);
    OptionalLong distance = TakeoverRules.jumpPast(passed, own, now);
    assertEquals(
        target == null ? OptionalLong.empty() : OptionalLong.of(target - jumpedTo), distance);
    assertEquals(
        OptionalLong.empty(), TakeoverRules.jumpPast(passed, skip(own, distance.orElse(0)), now));
  }

  private static KeySpace skip(KeySpace tree, long distance) {
    return distance == 0 ? tree : tree.apply(new Command.SkipIndexes(distance), Stamp.ZERO).after();
  }

  @ParameterizedTest
  @ValueSource(strings = {"last=6 at=9 voters=3 minority", "forced=4 member=7 since=100 written"})
  void aStandingReachesTheOtherSideUnchanged(String words) {
    var out = new BinaryWriter(64);
    side(words).write(out);
    assertEquals(side(words), Standing.read(new BinaryReader(out.finish())));
  }

  /**
   * Returns a side that by default is not forced, and has one voter and a quorum. Its newest write
   * before any forced start is at {@code term=2 last=5}. A {@code minority} has no quorum, {@code
   * at} is the time of its newest write, and {@code replaced} says that the forced member has left.
   */
  static Standing side(String text) {
    List<String> words = List.of(text.split(" ", -1));
    long forced = number(words, "forced", 0);
    long term = 1000 + 100 * forced;
    long last = number(words, "last", 5);
    var base = new Mark(number(words, "term", 2), 0, last, last);
    boolean isWritten = words.contains("written");
    var takeover =
        new Takeover(
            term,
            new MemberId(forced),
            number(words, "since", 0),
            new NewestWrite(10, last),
            base,
            last + 3,
            isWritten);
    return new Standing(
        new MemberId(number(words, "member", Math.max(1, forced))),
        forced == 0 ? Optional.empty() : Optional.of(takeover),
        isWritten || words.contains("doubt") ? new Mark(term + 1, 0, last + 5, last + 5) : base,
        number(words, "at", 0),
        number(words, "voters", 1),
        !words.contains("minority"),
        forced > 0 && !words.contains("replaced"),
        forced * 1_000_000);
  }

  private static long number(List<String> words, String name, long otherwise) {
    return words.stream()
        .filter(word -> word.startsWith(name + "="))
        .mapToLong(word -> Long.parseLong(word.substring(name.length() + 1)))
        .findFirst()
        .orElse(otherwise);
  }
}
