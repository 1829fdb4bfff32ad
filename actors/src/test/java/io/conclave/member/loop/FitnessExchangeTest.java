package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.member.peer.Fitness;
import io.conclave.raft.core.MemberId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class FitnessExchangeTest {
  private static final MemberId PEER = new MemberId(2);

  private final List<Boolean> sent = new ArrayList<>();
  private final FitnessExchange exchange =
      new FitnessExchange(
          (to, report) -> sent.add(report.fitness().condition() == Fitness.Condition.FIT), 10);

  @Test
  void aPeerGetsAReportInEachIntervalAndEachChangeAtOnce() {
    for (int now = 0; now < 50; now++) {
      tick(now >= 20 && now < 45, now);
    }
    assertEquals(List.of(false, false, true, true, true, false), sent);
  }

  @Test
  void aReportExpiresAfterThreeIntervals() {
    exchange.received(PEER, details(true), 0);
    tick(false, 29);
    assertEquals(Optional.of(details(true)), exchange.of(PEER));
    tick(false, 30);
    assertEquals(Optional.empty(), exchange.of(PEER));
  }

  @Test
  void aWithdrawalCountsAtOnce() {
    exchange.received(PEER, details(true), 0);
    exchange.received(PEER, details(false), 1);
    assertEquals(Optional.of(details(false)), exchange.of(PEER));
  }

  @Test
  void aLearnerThatWasNeverHeardFallsBehind() {
    assertEquals(Map.of(), exchange.behindMillis(List.of(PEER), 0));
    assertEquals(Map.of(PEER, 40_000L), exchange.behindMillis(List.of(PEER), 40_000_000_000L));
    exchange.received(PEER, details(true), 41_000_000_000L);
    assertEquals(Map.of(), exchange.behindMillis(List.of(PEER), 41_000_000_000L));
  }

  private void tick(boolean isFit, long now) {
    exchange.tick(details(isFit), List.of(PEER), now);
  }

  private static Fitness details(boolean isFit) {
    return new Fitness(
        isFit ? Fitness.Condition.FIT : Fitness.Condition.SLOW,
        Map.of(),
        Set.of(),
        Set.of(),
        0,
        Fitness.Departure.NONE,
        false,
        OptionalLong.empty());
  }
}
