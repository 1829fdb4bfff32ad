package io.conclave.member.peer;

import static io.conclave.member.peer.IdentityRefusal.OLD_COPY;
import static io.conclave.member.peer.IdentityRefusal.OTHER_CLUSTER;
import static io.conclave.member.peer.IdentityRefusal.OTHER_DATA_DIR;
import static io.conclave.member.peer.IdentityRefusal.REMOVED;
import static io.conclave.member.recovery.Directory.EMPTY;
import static io.conclave.member.recovery.Directory.FORCED;
import static io.conclave.member.recovery.Directory.LONGER_LOG;
import static io.conclave.member.recovery.Directory.NEW;
import static io.conclave.member.recovery.Directory.OLD;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.recovery.Directory;
import io.conclave.member.recovery.DirectoryRules.Claim;
import io.conclave.member.recovery.DirectoryRules.Contact;
import io.conclave.member.recovery.MemberLog;
import io.conclave.member.recovery.Wait;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Follows the disputes of member 1 step by step. The numbers of the rules are those of ADR 18. */
final class DisputeCourseTest {
  /** After this many ticks without a message, a peer no longer counts as running. */
  private static final int SILENCE = 4;

  private static final int STRANGER = 99;
  private static final Boot BOOT = new Boot(1, 1);
  private static final Contact SHARED_LOG = new Contact(true, true, false, Optional.empty());

  private Acceptances peers = new Acceptances(id(1));
  private Directory own = EMPTY;
  private Disputes disputes = new Disputes(id(1), peers, Map.of(), () -> own.justStarted());

  enum Outcome {
    VOTES,
    ABSTAINS,
    STOPS
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # voters | own   | refusal        | theirs | confirmed | outcome  | stored | writes
          # Rule 1
          3        | EMPTY | OTHER_DATA_DIR | NEW    | false     | STOPS    | true   | false
          5        | EMPTY | OTHER_DATA_DIR | NEW    | false     | ABSTAINS | true   | false
          # Rule 3
          3        | OLD   | OTHER_DATA_DIR | NEW    | false     | ABSTAINS | false  | true
          3        | NEW   | OLD_COPY       | NEW    | false     | ABSTAINS | true   | true
          # Rule 4
          3        | OLD   | OTHER_DATA_DIR | NEW    | true      | STOPS    | true   | false
          2        | OLD   | OTHER_DATA_DIR | NEW    | false     | STOPS    | true   | false
          3        | OLD   | OLD_COPY       | NEW    | true      | STOPS    | true   | false
          3        | OLD   | OTHER_DATA_DIR | EMPTY  | true      | ABSTAINS | false  | true
          # Rule 5: without a shared log, the removal may be that of an earlier cluster.
          3        | NEW   | REMOVED        | OLD    | false     | VOTES    | false  | true
          5        | OLD   | REMOVED        | NEW    | false     | ABSTAINS | false  | false
          3        | NEW   | REMOVED        | OLD    | true      | STOPS    | true   | false
          """)
  void oneRefusalDecides(
      int voters,
      Directory directory,
      IdentityRefusal why,
      Directory theirs,
      boolean confirmed,
      Outcome outcome,
      boolean isStored,
      boolean mayWrite) {
    start(voters, directory);
    assertTrue(disputes.isUndisputed());
    disputes.refusedBy(dispute(2, why, theirs, Contact.NONE), confirmed);
    assertEquals(outcome, outcome());
    assertEquals(isStored ? Map.of(id(2), why) : Map.of(), disputes.lastingRefusals());
    assertEquals(mayWrite, !disputes.mustNotWrite());
  }

  @Test
  void oneObjectorSufficesForARemovalFromASharedLog() {
    start(3, NEW);
    disputes.refusedBy(dispute(2, REMOVED, OLD, SHARED_LOG), false);
    assertEquals(Outcome.STOPS, outcome());
  }

  @Test
  void aMemberThatIsBehindStopsOnceNoQuorumOfItsSideCanHaveWritten() {
    start(5, EMPTY);
    refuse(2, OTHER_DATA_DIR, NEW);
    disputes.shared(id(2), id(3));
    tick(1);
    assertEquals(Outcome.ABSTAINS, outcome());
    assertEquals(List.of(new HandshakeNote.Behind()), disputes.notes());
    disputes.reportedBehind(id(4));
    tick(1);
    assertEquals(Outcome.STOPS, outcome());
  }

  @ParameterizedTest
  @CsvSource({"running, STOPS", "silent, ABSTAINS", "contested, ABSTAINS"})
  void aStrangerAtTheAddressOfAVoterStandsForIt(String stranger, Outcome outcome) {
    start(5, OLD);
    Contact contact = stranger.equals("contested") ? contest(Claim.AHEAD) : Contact.NONE;
    disputes.refusedBy(dispute(STRANGER, OTHER_CLUSTER, NEW, contact), false);
    tick(stranger.equals("silent") ? SILENCE : 0);
    refuse(2, REMOVED, NEW);
    assertEquals(outcome, outcome());
  }

  @Test
  void anOldCopyListensBeforeItStopsAndNamesTheNewestPeerThatNobodyRefuses() {
    start(5, OLD);
    refuse(2, OLD_COPY, LONGER_LOG);
    disputes.reportedBehind(id(3));
    refuse(3, OLD_COPY, Directory.LATER_CLOCK);
    tick(2);
    refuse(4, OLD_COPY, NEW);
    disputes.reportedBehind(id(2));
    refuse(5, OLD_COPY, LONGER_LOG);
    assertEquals(Outcome.ABSTAINS, outcome());
    assertTrue(disputes.mustNotWrite());
    tick(1);
    String message = disputes.stop().orElseThrow().message();
    assertTrue(message.contains("start member m5 "), message);
  }

  @Test
  void aLostDisputeStaysLost() {
    start(3, OLD);
    refuse(2, OLD_COPY, NEW);
    own = LONGER_LOG;
    refuse(2, OLD_COPY, NEW);
    disputes.agreed(id(2));
    tick(SILENCE);
    assertEquals(Outcome.STOPS, outcome());
    assertEquals(Map.of(id(2), OLD_COPY), disputes.lastingRefusals());
    assertEquals(List.of(), disputes.notes());
  }

  @ParameterizedTest
  @CsvSource({"NEW, true", "UNREPORTED, true", "EMPTY, false"})
  void aMajorityWithDataOverrulesItsObjector(Directory theirs, boolean losesWrites) {
    start(3, OLD);
    disputes.agreed(id(3));
    refuse(2, OTHER_DATA_DIR, theirs);
    assertEquals(Set.of(Wait.REFUSED_BY_PEER), disputes.waits());
    assertFalse(disputes.overrules(id(2)));
    disputes.shared(id(2), id(3));
    tick(1);
    assertEquals(Outcome.VOTES, outcome());
    assertEquals(
        List.of(new HandshakeNote.Overruled(id(2)), new HandshakeNote.RefusedToo(id(2))),
        disputes.notes());
    assertTrue(disputes.overrules(id(2)));
    assertEquals(losesWrites ? Set.of() : Set.of(Wait.REFUSES_PEER), disputes.waits());
  }

  @Test
  void anOverruledObjectorStaysOverruledIfAMemberOfTheMajorityFails() {
    start(3, NEW);
    refuse(2, REMOVED, OLD);
    disputes.shared(id(2), id(3));
    tick(SILENCE);
    assertEquals(List.of(new HandshakeNote.RefusedToo(id(2))), disputes.notes());
    refuse(2, REMOVED, OLD);
    assertEquals(new HandshakeNote.RemovalOverruled(id(2)), disputes.notes().getFirst());
  }

  @Test
  void aDisputeEndsOnlyWhenItsObjectorAcceptsTheMemberOrIsRemoved() {
    start(5, NEW);
    refuse(2, OLD_COPY, NEW);
    refuse(3, OLD_COPY, NEW);
    tick(SILENCE);
    disputes.agreed(id(2));
    disputes.removed(id(4));
    assertEquals(Map.of(id(3), OLD_COPY), disputes.lastingRefusals());
    disputes.configured(without(5, 3));
    refuse(3, OLD_COPY, NEW);
    assertEquals(Outcome.VOTES, outcome());
  }

  @Test
  void aPeerThatRefusesThisMemberOrIsRemovedLeavesItsQuorum() {
    start(3, NEW);
    disputes.agreed(id(2));
    disputes.agreed(id(3));
    refuse(2, OLD_COPY, NEW);
    disputes.removed(id(3));
    assertFalse(peers.hasQuorum());
  }

  @Test
  void theRefusalOfAnotherClusterEndsWhenItIsSilentAndAllVotersAgree() {
    start(3, EMPTY);
    refuse(STRANGER, OTHER_CLUSTER, EMPTY);
    disputes.agreed(id(2));
    disputes.agreed(id(3));
    tick(SILENCE);
    assertFalse(disputes.isUndisputed());
    disputes.agreed(id(2));
    disputes.agreed(id(3));
    tick(1);
    assertTrue(disputes.isUndisputed());
  }

  @Test
  void aContestedTakeoverThatFallsSilentNoLongerKeepsTheMemberFromVoting() {
    start(5, OLD);
    disputes.refusedBy(dispute(2, REMOVED, FORCED, contest(Claim.BEHIND)), true);
    tick(SILENCE - 1);
    assertEquals(Outcome.ABSTAINS, outcome());
    tick(1);
    assertEquals(Outcome.VOTES, outcome());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # voters | own      | stored refusal | outcome  | writes | removed for good
          3        | OLD      | OLD_COPY       | ABSTAINS | true   | false
          3        | RESTORED | OTHER_DATA_DIR | ABSTAINS | true   | false
          3        | NEW      | OTHER_DATA_DIR | VOTES    | true   | false
          3        | NEW      | REMOVED        | ABSTAINS | false  | true
          # A sole voter would elect itself.
          1        | NEW      | OTHER_DATA_DIR | STOPS    | false  | false
          """)
  void aStoredRefusalOutlastsARestart(
      int voters,
      Directory directory,
      IdentityRefusal why,
      Outcome outcome,
      boolean mayWrite,
      boolean isRemovedForGood) {
    restart(MemberLog.founders(voters), directory, Map.of(id(2), why));
    tick(SILENCE);
    assertEquals(outcome, outcome());
    assertEquals(outcome == Outcome.VOTES, disputes.isUndisputed());
    assertEquals(
        outcome == Outcome.VOTES ? Map.of() : Map.of(id(2), why), disputes.lastingRefusals());
    assertEquals(mayWrite, !disputes.mustNotWrite());
    assertEquals(isRemovedForGood, disputes.isRemovedForGood());
  }

  @Test
  void aStoredRefusalIsDecidedAnewWhenTheObjectorRepeatsIt() {
    restart(MemberLog.founders(3), EMPTY, Map.of(id(2), OTHER_DATA_DIR));
    assertEquals(List.of(), disputes.notes());
    refuse(2, OTHER_DATA_DIR, NEW);
    assertEquals(Outcome.STOPS, outcome());
  }

  /** Rule T6. */
  @Test
  void aMemberThatHasYieldedStopsAtEveryStart() {
    restart(without(3, 2), FORCED, Map.of());
    disputes.yieldTo(List.of(id(2)));
    for (int start = 0; start < 2; start++) {
      restart(without(3, 2), FORCED, disputes.lastingRefusals());
      assertEquals(Outcome.STOPS, outcome());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "2 3,  false, 2,  STOPS",
    "2,    false, 2,  VOTES",
    "2 99, false, 2,  VOTES",
    "2 3,  false, 99, VOTES",
    "2,    true,  99, STOPS"
  })
  void anObjectorStopsOnlyForAMemberOfARunningMajority(
      String refused, boolean strangerObjects, int speaker, Outcome outcome) {
    start(3, NEW);
    refuseAll(refused);
    if (strangerObjects) {
      refuse(STRANGER, OTHER_CLUSTER, OLD);
    }
    disputes.overruledBy(id(speaker), BOOT);
    assertEquals(outcome, outcome());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # own  | refuses | may yield | has quorum | outcome
          FORCED | 7       | true      | true       | STOPS
          FORCED | 7       | false     | true       | VOTES
          FORCED | 8       | true      | true       | VOTES
          NEW    | 7 8     | true      | true       | VOTES
          NEW    | 7 8     | true      | false      | STOPS
          NEW    | 7 8     | false     | false      | VOTES
          NEW    | 7       | true      | false      | VOTES
          """)
  void removedMembersStopOnlyASideWithoutNewWritesOrWithoutAQuorum(
      Directory directory, String refused, boolean mayYield, boolean hasQuorum, Outcome outcome) {
    start(3, directory);
    tick(SILENCE);
    if (hasQuorum) {
      disputes.agreed(id(2));
    }
    refuseAll(refused);
    disputes.removalOverruledBy(id(7), BOOT, mayYield);
    assertEquals(outcome, outcome());
  }

  @ParameterizedTest
  @CsvSource({"1, RESTORED, STOPS", "1, RESTORED_AND_WRITTEN, VOTES", "3, RESTORED, VOTES"})
  void onlyASingleRestoredMemberWithoutWritesStopsForItsOldCluster(
      int voters, Directory directory, Outcome outcome) {
    start(voters, directory);
    disputes.overruledInOwnCluster(id(STRANGER));
    assertEquals(outcome, outcome());
  }

  @ParameterizedTest
  @CsvSource({"3, 3, STOPS", "2, 3, VOTES", "2, 2, VOTES"})
  void aMutualRemovalCountsOnlyFromARemovedAndRefusedPeer(
      String refused, int speaker, Outcome outcome) {
    restart(without(3, 3), NEW, Map.of());
    refuseAll(refused);
    disputes.removedTooBy(id(speaker), BOOT);
    assertEquals(outcome, outcome());
  }

  @ParameterizedTest
  @CsvSource({
    "NEW,   99, OTHER_CLUSTER,     true",
    "NEW,   99, OTHER_DATA_DIR,    false",
    "NEW,   2,  OTHER_FIRST_ENTRY, false",
    "EMPTY, 2,  OTHER_FIRST_ENTRY, true"
  })
  void aVoterHeedsAnotherClusterIfThatIsAStrangerOrHasTheData(
      Directory directory, int objector, IdentityRefusal why, boolean heeds) {
    start(3, directory);
    assertEquals(heeds, disputes.heeds(dispute(objector, why, NEW, Contact.NONE)));
  }

  @ParameterizedTest
  @CsvSource({
    "2,  OTHER_DATA_DIR,    NEW,      x:1, true",
    "2,  OTHER_FIRST_ENTRY, NEW,      m:2, false",
    "99, OTHER_CLUSTER,     NEW,      m:2, true",
    "99, OTHER_CLUSTER,     RESTORED, m:2, true",
    "99, OTHER_CLUSTER,     NEW,      x:1, false",
    "99, OTHER_FIRST_ENTRY, NEW,      m:2, true",
    "99, OTHER_FIRST_ENTRY, RESTORED, m:2, false"
  })
  void theWritesOfAnObjectorMatterIfItHasAPlaceInTheCluster(
      int objector, IdentityRefusal why, Directory theirs, String address, boolean matters) {
    start(3, OLD);
    assertFalse(disputes.isRival(id(objector), address));
    refuse(objector, why, theirs);
    assertEquals(matters, disputes.isRival(id(objector), address));
  }

  @Test
  void theNumberOfDisputesIsLimitedAndAKnownObjectorIsStillHeard() {
    start(3, NEW);
    refuse(2, OTHER_DATA_DIR, OLD);
    for (int count = 0; count < Pins.MEMBERS_MAX; count++) {
      refuse(STRANGER + count, OTHER_CLUSTER, OLD);
    }
    assertEquals(Pins.MEMBERS_MAX, disputes.refusals(action -> true).size());
    disputes.refusedBy(dispute(2, OTHER_DATA_DIR, OLD, Contact.NONE), true);
    assertEquals(Outcome.STOPS, outcome());
  }

  private void start(int voters, Directory directory) {
    restart(MemberLog.founders(voters), directory, Map.of());
  }

  private void restart(
      Membership membership, Directory directory, Map<MemberId, IdentityRefusal> stored) {
    own = directory;
    peers = new Acceptances(id(1));
    disputes = new Disputes(id(1), peers, stored, () -> own.justStarted());
    disputes.configured(membership);
  }

  /** Lets {@code objector} refuse this member. */
  private void refuse(int objector, IdentityRefusal why, Directory theirs) {
    disputes.refusedBy(dispute(objector, why, theirs, Contact.NONE), false);
  }

  /** Lets this member refuse the listed peers. */
  private void refuseAll(String ids) {
    for (String each : ids.split(" ", -1)) {
      peers.refuse(id(Integer.parseInt(each)), BOOT);
    }
  }

  private Dispute dispute(int objector, IdentityRefusal why, Directory theirs, Contact contact) {
    var refusal =
        new PeerMessage.Refused(
            new Incarnation(1, 1), BOOT, why, "", theirs.reported(), Optional.empty());
    return Dispute.opened(id(objector), refusal, contact, peers.now());
  }

  private void tick(int ticks) {
    for (int tick = 0; tick < ticks; tick++) {
      disputes.tick();
    }
  }

  private Outcome outcome() {
    if (disputes.stop().isPresent()) {
      return Outcome.STOPS;
    }
    return disputes.refusals(action -> !action.votes()).isEmpty()
        ? Outcome.VOTES
        : Outcome.ABSTAINS;
  }

  private static Contact contest(Claim claim) {
    return new Contact(true, true, false, Optional.of(claim));
  }

  private static Membership without(int voters, int removed) {
    return MemberLog.founders(voters).after(new Membership.Change.Remove(id(removed)));
  }

  private static MemberId id(int number) {
    return new MemberId(number);
  }
}
