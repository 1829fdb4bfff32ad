package io.conclave.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class FreshRevisionsTest {
  private static final long SECOND = 1_000_000_000;

  @Test
  void aRevisionIsFreshForSomeSecondsWhetherOrNotOthersFollow() {
    var fresh = new FreshRevisions();
    fresh.publishing(10, 0);
    fresh.publishing(20, SECOND / 2);
    fresh.publishing(30, 2 * SECOND);
    assertEquals(10, fresh.first(40, 4 * SECOND));
    assertEquals(30, fresh.first(40, 5 * SECOND));
    assertEquals(40, fresh.first(40, 7 * SECOND));
  }
}
