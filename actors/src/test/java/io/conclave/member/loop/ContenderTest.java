package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.member.peer.Fitness.Condition;
import io.conclave.raft.core.MemberId;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class ContenderTest {
  private static Contender voter(Condition condition, long matchIndex, long warmth) {
    return new Contender(
        new MemberId(1),
        condition,
        matchIndex,
        0,
        true,
        true,
        Optional.empty(),
        OptionalLong.empty(),
        warmth);
  }

  private static Contender best(Contender... voters) {
    return Collections.max(List.of(voters), Contender.rankBeside(voter(Condition.FIT, 10, 60)));
  }

  @Test
  void aSuccessorThatHasJustStartedComesLastAmongTheFitOnes() {
    Contender restarted = voter(Condition.FIT, 10, 2);
    Contender warm = voter(Condition.FIT, 9, 60);
    assertEquals(warm, best(restarted, warm));
    assertEquals(restarted, best(restarted, voter(Condition.SLOW, 10, 60)));
  }
}
