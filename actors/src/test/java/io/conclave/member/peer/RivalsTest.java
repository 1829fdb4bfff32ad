package io.conclave.member.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.peer.HandshakeNote.Rivalry;
import io.conclave.member.recovery.DirectoryRules.Claim;
import io.conclave.member.recovery.DirectoryRules.Contact;
import io.conclave.member.recovery.MemberLog;
import io.conclave.member.recovery.Standing;
import io.conclave.raft.core.MemberId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Lets the sides of three founders meet. {@link MemberLog} defines the words for what each has done
 * since they parted. The labels of the rules are those of ADR 18.
 */
final class RivalsTest {
  /** After this many ticks without a message, a peer no longer counts as running. */
  private static final int SILENCE = 4;

  private static final String FORCED = "force elect apply";
  private static final String WRITTEN = "force elect put apply";

  /** By the clocks, this write comes after the forced start of the other histories. */
  private static final String LATER_WRITE = "renew renew renew renew renew put apply";

  /** Rules T4 and T5. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # member 1              | member 3                      | continues
          force elect apply       | force elect apply             | 1
          force elect apply       | force elect put apply         | 3
          force elect put apply   | put force elect apply         | 1
          force elect apply       | put force elect apply         | 3
          force elect renew apply | force elect put replace apply | 1
          remove put apply        | force elect apply             | 1
          remove apply            | force elect put apply         | 3
          """)
  void oneOfTwoSidesThatHaveRemovedEachOtherContinuesAndPassesTheOther(
      String first, String third, int continues) {
    var one = new Member(1, first);
    var three = new Member(3, third);
    assertTrue(one.meets(three));
    one.tells(three);
    three.tells(one);
    Member winner = continues == 1 ? one : three;
    Member loser = continues == 1 ? three : one;
    assertFalse(winner.stops());
    assertEquals(Map.of(winner.id, IdentityRefusal.REMOVED), loser.disputes.lastingRefusals());
    assertEquals(loser.log.takeovers().jumpedIndex(), winner.rivals.indexToPass());
    assertEquals(0, loser.rivals.indexToPass());
  }

  @ParameterizedTest
  @CsvSource({"true, false", "false, true"})
  void aMemberWithAWriteUnderWayYieldsOnlyIfNoQuorumCanCommitIt(boolean hasQuorum, boolean yields) {
    var winner = new Member(1, WRITTEN);
    var writing = new Member(3, FORCED + " put");
    if (!hasQuorum) {
      writing.peers.configured(MemberLog.founders(3));
      writing.tick(SILENCE);
    }
    winner.meets(writing);
    winner.tells(writing);
    assertEquals(yields, writing.stops());
  }

  /** Rule T1, also if the sender reports its quorum. */
  @ParameterizedTest
  @CsvSource({WRITTEN, FORCED + " put"})
  void aSideThatMayHaveAWriteOutlastsAMissingQuorum(String history) {
    var old = new Member(1, LATER_WRITE);
    var forced = withoutQuorum(history);
    forced.rivals.received(new Rivalry(old.standing(), forced.standing(), false));
    assertFalse(forced.stops());
    assertFalse(forced.rivals.mayYield(false));
    assertTrue(forced.rivals.isInConflict());
    forced.tick(SILENCE);
    assertFalse(forced.rivals.isInConflict());
  }

  @Test
  void oldMembersReportAnUndecidedConflictWithANoteThatStopsNobody() {
    var old = new Member(1, LATER_WRITE);
    var forced = withoutQuorum(WRITTEN);
    var lagging = withoutQuorum(FORCED);
    old.meets(forced);
    old.isRemovedBy(forced);
    old.disputes.shared(forced.id, new MemberId(2));
    old.tick(1);
    assertFalse(old.notes().getFirst().sender().hasQuorum());
    for (Member member : List.of(forced, lagging)) {
      old.tells(member);
      assertFalse(member.stops());
      assertTrue(member.rivals.isInConflict());
    }
    assertFalse(old.stops());
    assertTrue(old.rivals.isInConflict());
    assertEquals(0, old.rivals.indexToPass());

    forced.disputes.agreed(new MemberId(1));
    old.meets(forced);
    old.isRemovedBy(forced);
    assertTrue(old.stops());
  }

  private static Member withoutQuorum(String history) {
    var member = new Member(3, history);
    member.peers.configured(MemberLog.founders(3));
    member.tick(SILENCE);
    return member;
  }

  /** Rule T6. */
  @Test
  void aMemberThatYieldsPassesTheDecisionOnToItsSide() {
    var winner = new Member(1, WRITTEN);
    var loser = new Member(3, FORCED);
    var joined = new Member(4, new MemberLog(3, Member.SHARED + FORCED + " add apply"));
    loser.meets(winner);
    winner.meets(loser);
    winner.tells(loser);
    assertEquals(List.of(new Rivalry(winner.standing(), loser.standing(), true)), loser.notes());
    loser.tells(joined);
    assertTrue(joined.stops());
  }

  /** Rules T2 and T5. */
  @Test
  void aQuorumWithNewWritesStopsAnUnwrittenSideAndPassesIt() {
    var one = new Member(1, "put apply");
    var leader = new Member(2, "put apply");
    var forced = new Member(3, FORCED);
    assertFalse(one.meets(forced));
    one.isRemovedBy(forced);
    one.tick(1);
    assertEquals(List.of(), one.notes(), "one member is no quorum");
    assertEquals(0, one.rivals.indexToPass());

    one.disputes.shared(forced.id, leader.id);
    one.tick(1);
    one.tells(forced);
    one.tells(leader);
    assertEquals(List.of(false, false, true), List.of(one.stops(), leader.stops(), forced.stops()));
    assertEquals(forced.log.tree().index(), one.rivals.indexToPass());
    assertEquals(forced.log.tree().index(), leader.rivals.indexToPass());
  }

  /** Rule T1. */
  @Test
  void aSideThatWasWrittenSinceItsReportDoesNotYield() {
    var removed = new Member(1, "add force elect put apply");
    var forced = new Member(3, FORCED);
    var note = new Rivalry(removed.standing(), forced.standing(), false);
    forced.log.then("put apply");
    forced.rivals.received(note);
    assertFalse(forced.stops());
    assertEquals(removed.log.tree().index(), forced.rivals.indexToPass());
    assertEquals(List.of(), forced.notes());
  }

  @Test
  void aSideThatHasPassedAnotherAndThenStopsTellsItsIndexToTheWinner() {
    var first = new Member(1, FORCED);
    var second = new Member(2, FORCED);
    var winner = new Member(3, WRITTEN);
    first.meets(second);
    first.rivals.removedBy(winner.standing(), Set.of());
    first.tick(SILENCE);
    assertEquals(List.of(), first.notes());
    first.disputes.yieldTo(List.of(winner.id));
    first.tells(winner);
    assertEquals(List.of(true, false), List.of(first.stops(), winner.stops()));
    assertEquals(first.log.tree().index(), winner.rivals.indexToPass());
  }

  @Test
  void aMemberThatHasJoinedSpeaksForTheForcedOne() {
    var joined = new Member(4, new MemberLog(3, Member.SHARED + FORCED + " add apply"));
    assertTrue(new Member(1, "remove apply").meets(joined));
  }

  @Test
  void aMemberThatWasForcedTwiceYieldsToItsFirstSideAndNotToItself() {
    var joined = new Member(4, new MemberLog(3, Member.SHARED + FORCED + " add put apply"));
    var twice = new Member(3, FORCED + " add apply " + FORCED);
    twice.rivals.received(new Rivalry(joined.standing(), twice.standing(), true));
    assertEquals(Map.of(joined.id, IdentityRefusal.REMOVED), twice.disputes.lastingRefusals());
  }

  @Test
  void aForcedMemberPassesAnotherOneOfWhichAThirdSideTellsIt() {
    var member = new Member(1, FORCED);
    var other = new Member(3, FORCED);
    member.rivals.received(new Rivalry(new Member(2, "apply").standing(), other.standing(), false));
    assertEquals(other.log.tree().index(), member.rivals.indexToPass());
  }

  @Test
  void aMemberPassesASideThatItsPeerHasBeaten() {
    var leader = new Member(2, "remove apply");
    var forced = new Member(3, FORCED);
    leader.rivals.received(
        new Rivalry(new Member(1, "remove apply").standing(), forced.standing(), true));
    assertEquals(forced.log.tree().index(), leader.rivals.indexToPass());
    assertEquals(List.of(), leader.notes());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # member 1                              | member 3              | silent ticks | claim
          put apply                               | force elect apply     | 0            | AHEAD
          renew apply                             | force elect apply     | 0            | BEHIND
          put apply                               | force elect put apply | 0            |
          put apply                               | force elect apply     | 4            |
          # A voter with a write from after the takeover waits for its quorum.
          renew renew renew renew renew put apply | force elect apply     | 4            | AHEAD
          """)
  void aRemovedMemberContestsOnlyAnUnwrittenTakeover(
      String own, String theirs, int silentTicks, Claim claim) {
    var member = new Member(1, own);
    member.tick(silentTicks);
    assertEquals(
        Optional.ofNullable(claim),
        member.rivals.contest(new Member(3, theirs).refusal(IdentityRefusal.REMOVED)));
  }

  @Test
  void aMemberThatHasJustStartedCountsOnItsQuorumButDoesNotReportIt() {
    var member = new Member(1, "put apply");
    member.peers.endAgreement(new MemberId(2));
    var forced = new Member(3, FORCED);
    assertFalse(member.standing().hasQuorum());
    assertEquals(
        Optional.of(Claim.AHEAD), member.rivals.contest(forced.refusal(IdentityRefusal.REMOVED)));
    assertEquals(Optional.empty(), member.rivals.contest(forced.refusal(IdentityRefusal.OLD_COPY)));
  }

  @Test
  void aSideHasPartedOnlyFromALogThatHasItsWrites() {
    var member = new Member(1, "apply");
    assertTrue(member.rivals.hasPartedFrom(new Member(3, FORCED).standing()));
    assertFalse(member.rivals.hasPartedFrom(new Member(3, "elect put " + FORCED).standing()));
    assertFalse(member.rivals.hasPartedFrom(new Member(2, "apply").standing()));
  }

  @Test
  void aRivalIsForgottenWhenItIsSilentOrItsRemovalStands() {
    var member = new Member(1, "put apply");
    var forced = new Member(3, FORCED);
    member.meets(forced);
    member.rivals.seenAt("m:3");
    member.tick(SILENCE - 1);
    assertTrue(member.rivals.has(forced.id));
    assertEquals(Set.of("m:3"), member.rivals.addresses());
    member.tick(1);
    assertFalse(member.rivals.has(forced.id));
    assertEquals(Set.of(), member.rivals.addresses());

    member.meets(forced);
    forced.log.then("put apply");
    member.meets(forced);
    assertFalse(member.rivals.has(forced.id));
  }

  @Test
  void theNumberOfAddressesIsLimitedAndAKnownOneIsStillRenewed() {
    var member = new Member(1, "apply");
    for (int port = 0; port <= Pins.MEMBERS_MAX; port++) {
      member.rivals.seenAt("m:" + port);
    }
    assertEquals(Pins.MEMBERS_MAX, member.rivals.addresses().size());
    member.tick(1);
    member.rivals.seenAt("m:0");
    member.tick(SILENCE - 1);
    assertEquals(Set.of("m:0"), member.rivals.addresses());
  }

  /** A running member. Member 2 agrees with it at first, which gives the founders a quorum. */
  private static final class Member {
    private static final String SHARED = "elect put apply ";

    private final MemberId id;
    private final MemberLog log;
    private final Acceptances peers;
    private final Disputes disputes;
    private final Rivals rivals;

    private Member(int number, String history) {
      this(number, new MemberLog(number, SHARED + history));
    }

    private Member(int number, MemberLog log) {
      this.id = new MemberId(number);
      this.log = log;
      peers = new Acceptances(id);
      disputes = new Disputes(id, peers, Map.of(), log::evidence);
      rivals = new Rivals(id, peers, disputes, log::evidence, log.ancestry(), log.takeovers());
      disputes.configured(log.membership());
      disputes.agreed(new MemberId(number == 2 ? 1 : 2));
    }

    private Standing standing() {
      return rivals.standing();
    }

    private List<Rivalry> notes() {
      return rivals.notes();
    }

    private boolean meets(Member remover) {
      return rivals.removedBy(remover.standing(), log.membership().removed());
    }

    private void isRemovedBy(Member remover) {
      PeerMessage.Refused removal = remover.refusal(IdentityRefusal.REMOVED);
      var contact = new Contact(true, true, false, rivals.contest(removal));
      disputes.refusedBy(Dispute.opened(remover.id, removal, contact, peers.now()), true);
    }

    private PeerMessage.Refused refusal(IdentityRefusal why) {
      return new PeerMessage.Refused(
          new Incarnation(1, 1),
          Boot.NONE,
          why,
          "",
          Optional.of(log.evidence().data()),
          Optional.of(standing()));
    }

    private void tells(Member other) {
      notes().forEach(other.rivals::received);
    }

    private void tick(int ticks) {
      for (int tick = 0; tick < ticks; tick++) {
        disputes.tick();
        rivals.tick();
      }
    }

    private boolean stops() {
      return disputes.stop().isPresent();
    }
  }
}
