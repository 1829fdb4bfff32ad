package io.conclave.member.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;

class PeerContactTest {
  private static final int HOUR = 3600;

  private final PeerContact contact = new PeerContact();

  @Test
  void theConnectionForLargeMessagesIsMissedWhenTheOtherGoesOn() {
    assertEquals(0, losses(second -> true, second -> true));
    assertEquals(0, losses(second -> false, second -> false));
    assertEquals(15, losses(second -> true, second -> false));
  }

  @Test
  void aSlowConnectionIsGivenUpAFewTimesAtMost() {
    assertEquals(2, losses(second -> true, second -> second % 30 == 0));
  }

  /**
   * Returns how often contact counts as lost in an hour, given the seconds in which messages
   * arrive.
   */
  private int losses(IntPredicate speaks, IntPredicate large) {
    long heard = 0;
    long heardLarge = 0;
    int losses = 0;
    for (int second = 1; second <= HOUR; second++) {
      heard += speaks.test(second) ? 1 : 0;
      heardLarge += large.test(second) ? 1 : 0;
      boolean silent = contact.isSilent(heard);
      losses += contact.isLargeConnectionLost(silent, heardLarge) ? 1 : 0;
      contact.isCutOff(silent);
    }
    return losses;
  }
}
