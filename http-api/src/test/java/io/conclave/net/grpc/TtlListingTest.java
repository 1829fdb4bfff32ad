package io.conclave.net.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

/** Other tests take these numbers from the constants, and so would not notice a change. */
final class TtlListingTest {
  @Test
  void theNumbersAreThoseThatReleasedCommandsUse() {
    assertEquals(9_223_372_036_847_143_827L, TtlListing.REVISION);
    assertEquals(-1, TtlListing.LEASE);
  }
}
