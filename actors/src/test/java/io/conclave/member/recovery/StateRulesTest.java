package io.conclave.member.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.member.recovery.StateRules.Finding;
import io.conclave.member.recovery.StateRules.Replacement;
import io.conclave.member.recovery.StateRules.Vote;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the rules S1 to S4 of ADR 18 for three voters. */
final class StateRulesTest {
  /**
   * Each letter is a vote for a hash, and is in lower case for a copy. The first is the own one.
   */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # votes, alarm, a peer has the alarm, overdue, finding
          AA,  NOTHING,     false, false, CONFIRMED
          Aaa, NO_MAJORITY, true,  false, CONFIRMED
          ABB, NOTHING,     false, false, DIFFERS
          ABb, DIFFERS,     false, false, DIFFERS
          ABb, NOTHING,     false, false, NO_MAJORITY
          AaB, DIFFERS,     false, false, NOTHING
          ABC, NOTHING,     false, false, NO_MAJORITY
          ABC, DIFFERS,     false, true,  NOTHING
          AB,  NOTHING,     false, false, NOTHING
          AB,  NOTHING,     false, true,  NO_MAJORITY
          A,   NOTHING,     false, true,  NOTHING
          Aa,  NOTHING,     true,  false, UNOPPOSED
          Aa,  DIFFERS,     false, false, NOTHING
          Aa,  NO_MAJORITY, false, false, NOTHING
          aA,  NOTHING,     false, false, UNOPPOSED
          aA,  NOTHING,     true,  false, NO_MAJORITY
          aA,  DIFFERS,     true,  false, UNOPPOSED
          aA,  NO_MAJORITY, false, false, NOTHING
          """)
  void onlyAnIndependentMajorityOrAllVotersDecide(
      String letters, Finding alarm, boolean peerHasAlarm, boolean isOverdue, Finding expected) {
    List<Vote> votes =
        letters
            .chars()
            .mapToObj(
                letter -> new Vote(Character.toUpperCase(letter), Character.isLowerCase(letter)))
            .toList();
    assertEquals(
        expected, StateRules.judge(votes.getFirst(), votes, 3, alarm, peerHasAlarm, isOverdue));
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # alarm, empty, a peer has the alarm, replacement
          NOTHING,     false, false, INSTALL
          NOTHING,     false, true,  KEEP_FILES_FIRST
          NO_MAJORITY, false, false, KEEP_FILES_FIRST
          NO_MAJORITY, false, true,  HOLD
          NO_MAJORITY, true,  true,  INSTALL
          DIFFERS,     false, true,  INSTALL
          """)
  void aSnapshotDestroysNoStateThatMayBeRight(
      Finding alarm, boolean isEmpty, boolean peerHasAlarm, Replacement expected) {
    assertEquals(expected, StateRules.replacement(alarm, isEmpty, peerHasAlarm));
  }
}
