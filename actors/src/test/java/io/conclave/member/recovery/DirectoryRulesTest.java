package io.conclave.member.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.member.recovery.DirectoryRules.Action;
import io.conclave.member.recovery.DirectoryRules.Claim;
import io.conclave.member.recovery.DirectoryRules.Contact;
import io.conclave.member.recovery.DirectoryRules.Evidence;
import io.conclave.member.recovery.DirectoryRules.Objection;
import io.conclave.member.recovery.DirectoryRules.Sides;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The numbers of the rules are those of ADR 18. */
final class DirectoryRulesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # objection     | own directory           | the objector's       | facts     | claim
          # Rule 1: an empty directory, an old copy and a repeated restore are behind.
          OTHER_DIRECTORY | EMPTY                   | NEW                  | -         | BEHIND
          OLDER_STATE     | OLD                     | NEW                  | -         | BEHIND
          OLDER_STATE     | OLD                     | NEW                  | served    | BEHIND
          OLDER_STATE     | OLD                     | NEW                  | apart     | BEHIND
          OLDER_STATE     | NEW                     | LONGER_LOG           | apart     | BEHIND
          OTHER_DIRECTORY | RESTORED                | RESTORED_AND_WRITTEN | -         | BEHIND
          OTHER_DIRECTORY | RESTORED_BY_OTHER_FLAGS | RESTORED_AND_WRITTEN | -         | BEHIND
          NOT_A_MEMBER    | RESTORED                | RESTORED_AND_WRITTEN | -         | BEHIND
          REMOVED         | RESTORED                | RESTORED_AND_WRITTEN | -         | BEHIND
          # Rule 2: writes of its own, all writes of the objector, or a restore on purpose.
          OTHER_DIRECTORY | OLD                     | NEW                  | -         | OWN_DATA
          OLDER_STATE     | OLD                     | NEW                  | wrote     | OWN_DATA
          OTHER_DIRECTORY | OLD                     | EMPTY                | -         | AHEAD
          OTHER_DIRECTORY | RESTORED                | EMPTY                | -         | AHEAD
          OTHER_DIRECTORY | RESTORED_AND_WRITTEN    | RESTORED             | -         | AHEAD
          OLDER_STATE     | NEW                     | OLD                  | -         | AHEAD
          OLDER_STATE     | LONGER_LOG              | NEW                  | -         | AHEAD
          OTHER_DIRECTORY | RESTORED_BY_COMMAND     | RESTORED_AND_WRITTEN | -         | OWN_DATA
          NOT_A_MEMBER    | RESTORED_BY_OTHER_FLAGS | RESTORED_AND_WRITTEN | -         | OWN_DATA
          OTHER_DIRECTORY | RESTORED                | RESTORED             | -         | OWN_DATA
          # Rule 3: the same writes.
          OTHER_DIRECTORY | EMPTY                   | EMPTY                | -         | EQUAL
          OLDER_STATE     | NEW                     | NEW                  | apart     | EQUAL
          # A later time counts only with a longer log, or with a write after a restart.
          OLDER_STATE     | LATER_CLOCK             | NEW                  | -         | BEHIND
          OLDER_STATE     | LATER_CLOCK             | NEW                  | apart     | AHEAD
          # Rule 5: data never makes a member immune to its removal.
          REMOVED         | OLD                     | NEW                  | -         | BEHIND
          REMOVED         | NEW                     | NEW                  | -         | EQUAL
          REMOVED         | NEW                     | OLD                  | -         | OWN_DATA
          REMOVED         | RESTORED_BY_COMMAND     | NEW                  | -         | OWN_DATA
          REMOVED         | NEW                     | FORCED               | contested | AHEAD
          # An objector whose data is unknown has the newer data, unless this member serves.
          OLDER_STATE     | NEW                     | UNREPORTED           | -         | BEHIND
          OLDER_STATE     | NEW                     | UNREPORTED           | served    | OWN_DATA
          REMOVED         | NEW                     | UNREPORTED           | -         | OWN_DATA
          REMOVED         | EMPTY                   | UNREPORTED           | -         | BEHIND
          """)
  void theDataDecidesTheClaim(
      Objection objection, Directory own, Directory theirs, String facts, Claim claim) {
    var evidence =
        new Evidence(
            own.holdings(), facts.equals("wrote"), facts.matches("wrote|served"), Optional.empty());
    assertEquals(
        claim, DirectoryRules.claim(objection, evidence, theirs.reported(), contact(facts)));
  }

  @ParameterizedTest
  @CsvSource({
    "REMOVED,         NEW,                 BEHIND",
    "OLDER_STATE,     NEW,                 BEHIND",
    "OTHER_DIRECTORY, EMPTY,               BEHIND",
    "OTHER_DIRECTORY, RESTORED,            BEHIND",
    "OTHER_DIRECTORY, RESTORED_BY_COMMAND, OWN_DATA",
    "OTHER_DIRECTORY, NEW,                 OWN_DATA"
  })
  void aStoredRefusalBindsUnlessTheDirectoryIsANewOneWithData(
      Objection objection, Directory own, Claim claim) {
    assertEquals(claim, DirectoryRules.claimAfterRestart(objection, own.justStarted()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # objection     | claim    | objector runs | quorum refused | others wrote | action
          OLDER_STATE     | BEHIND   | true          | false          | false        | YIELD
          OLDER_STATE     | BEHIND   | true          | true           | true         | ABSTAIN
          OLDER_STATE     | BEHIND   | false         | false          | false        | ABSTAIN
          OLDER_STATE     | EQUAL    | true          | true           | false        | OVERRULE
          OTHER_DIRECTORY | OWN_DATA | true          | true           | false        | OVERRULE
          OTHER_DIRECTORY | OWN_DATA | true          | false          | false        | DEFER
          OTHER_DIRECTORY | OWN_DATA | false         | false          | false        | CONTINUE
          OTHER_DIRECTORY | EQUAL    | false         | false          | false        | ABSTAIN
          NOT_A_MEMBER    | EQUAL    | true          | false          | false        | CONTINUE
          REMOVED         | OWN_DATA | true          | false          | false        | CONTINUE
          """)
  void theClaimAndTheSidesDecideTheAction(
      Objection objection,
      Claim claim,
      boolean runs,
      boolean quorum,
      boolean wrote,
      Action action) {
    assertEquals(action, DirectoryRules.action(objection, claim, new Sides(runs, quorum, wrote)));
  }

  @ParameterizedTest
  @CsvSource({
    "OTHER_DIRECTORY, OWN_DATA, -,         true",
    "OTHER_DIRECTORY, AHEAD,    trusted,   false",
    "OLDER_STATE,     AHEAD,    -,         false",
    "OLDER_STATE,     AHEAD,    trusted,   true",
    "REMOVED,         BEHIND,   contested, false"
  })
  void aQuorumWithOlderWritesExpelsNobody(
      Objection objection, Claim claim, String facts, boolean expels) {
    assertEquals(expels, DirectoryRules.mayExpel(objection, claim, contact(facts)));
  }

  @ParameterizedTest
  @CsvSource({"REMOVED, shared, true", "REMOVED, -, false", "OLDER_STATE, shared, false"})
  void oneObjectorSufficesOnlyForARemovalFromASharedLog(
      Objection objection, String facts, boolean suffices) {
    assertEquals(suffices, DirectoryRules.isConclusive(objection, contact(facts)));
  }

  @ParameterizedTest
  @CsvSource({
    "EMPTY,                false",
    "RESTORED,             false",
    "RESTORED_BY_COMMAND,  true",
    "RESTORED_AND_WRITTEN, true",
    "FORCED,               true"
  })
  void dataThatTheFlagsWouldCreateAgainIsNoWrite(Directory directory, boolean hasWrites) {
    assertEquals(hasWrites, directory.holdings().hasWrites());
  }

  private static Contact contact(String facts) {
    return new Contact(
        facts.equals("trusted"),
        facts.equals("shared"),
        facts.equals("apart"),
        facts.equals("contested") ? Optional.of(Claim.AHEAD) : Optional.empty());
  }
}
