package io.conclave.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.node.CatchUpWait.Stage;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CatchUpWaitTest {
  private static final List<Boolean> ALL_WAIT = List.of(false, false);
  private static final List<Boolean> SUPERVISOR_WAITS = List.of(true, false);
  private static final List<Boolean> NOBODY_WAITS = List.of(true, true);

  private final CatchUpWait waiting = new CatchUpWait(0);

  private List<Boolean> at(int seconds, Stage stage) {
    waiting.observe(stage, Duration.ofSeconds(seconds).toNanos());
    return List.of(waiting.admitsClients(), waiting.notifiesSupervisor());
  }

  @Test
  void theWaitEndsForGoodWhenTheMemberServes() {
    assertEquals(ALL_WAIT, at(1, Stage.CATCHES_UP));
    assertEquals(NOBODY_WAITS, at(2, Stage.DONE));
    assertEquals(NOBODY_WAITS, at(3, Stage.CATCHES_UP));
  }

  @Test
  void theTimeWithoutALeaderBeginsWhenTheJournalIsRead() {
    assertEquals(ALL_WAIT, at(8, Stage.READS_JOURNAL));
    assertEquals(ALL_WAIT, at(12, Stage.LACKS_LEADER));
    assertEquals(NOBODY_WAITS, at(13, Stage.LACKS_LEADER));
  }

  @Test
  void aSupervisorWaitsLongerThanClientsForAMemberThatCatchesUp() {
    assertEquals(ALL_WAIT, at(14, Stage.CATCHES_UP));
    assertEquals(SUPERVISOR_WAITS, at(15, Stage.CATCHES_UP));
    assertEquals(SUPERVISOR_WAITS, at(59, Stage.CATCHES_UP));
    assertEquals(NOBODY_WAITS, at(60, Stage.CATCHES_UP));
  }

  @Test
  void aSupervisorAlwaysWaitsForTheJournal() {
    assertEquals(SUPERVISOR_WAITS, at(600, Stage.READS_JOURNAL));
  }
}
