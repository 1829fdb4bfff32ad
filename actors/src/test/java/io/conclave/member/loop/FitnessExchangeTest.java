package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.peer.PeerMessage.FitnessReport;
import io.conclave.raft.core.MemberId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FitnessExchangeTest {
  private static final MemberId PEER = new MemberId(2);

  private final List<Boolean> sent = new ArrayList<>();
  private final FitnessExchange exchange =
      new FitnessExchange((to, report) -> sent.add(report.fit()), 10);

  @Test
  void fitnessIsRepeatedAndWithdrawnOnce() {
    for (int now = 0; now < 100; now++) {
      exchange.tick(now >= 20 && now < 45, PEER, now);
    }
    assertEquals(List.of(true, true, true, false), sent);
  }

  @Test
  void aReportExpiresAfterThreeIntervals() {
    exchange.received(PEER, new FitnessReport(true), 0);
    exchange.tick(false, PEER, 29);
    assertTrue(exchange.isFit(PEER));
    exchange.tick(false, PEER, 30);
    assertFalse(exchange.isFit(PEER));
  }

  @Test
  void aWithdrawalCountsAtOnce() {
    exchange.received(PEER, new FitnessReport(true), 0);
    exchange.received(PEER, new FitnessReport(false), 1);
    assertFalse(exchange.isFit(PEER));
  }
}
