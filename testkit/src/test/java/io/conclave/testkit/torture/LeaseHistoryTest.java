package io.conclave.testkit.torture;

import static io.conclave.testkit.torture.LeaseHistory.Kind.GONE;
import static io.conclave.testkit.torture.LeaseHistory.Kind.NOT_RENEWED;
import static io.conclave.testkit.torture.LeaseHistory.Kind.PRESENT;
import static io.conclave.testkit.torture.LeaseHistory.Kind.RELEASED;
import static io.conclave.testkit.torture.LeaseHistory.Kind.RENEWED;
import static io.conclave.testkit.torture.LeaseHistory.Kind.REVOKING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.torture.LeaseHistory.Kind;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class LeaseHistoryTest {
  private final LeaseHistory lease = new LeaseHistory(7, 2_000);

  @Test
  void anAbandonedLeaseMayEndAfterItsTtl() {
    at(0, RENEWED);
    at(100, RELEASED);
    at(1_900, PRESENT);
    at(2_000, GONE);
    assertEquals(Optional.empty(), lease.violation());
    assertFalse(lease.isUndecided());
  }

  @Test
  void anEndBeforeTheTtlIsAViolation() {
    at(0, RENEWED);
    at(1_000, RENEWED);
    at(1_100, RELEASED);
    at(2_500, GONE);
    assertViolation("ended within 1510 ms of an acknowledged renewal");
  }

  @Test
  void aSlowRenewalCountsFromItsRequest() {
    lease.add(RENEWED, 0, 1_500);
    at(1_600, RELEASED);
    at(2_100, GONE);
    assertEquals(Optional.empty(), lease.violation());
  }

  @Test
  void aRevocationOfUnknownOutcomeMayEndTheLeaseEarly() {
    at(0, RENEWED);
    at(100, RELEASED);
    at(110, REVOKING);
    at(300, GONE);
    assertEquals(Optional.empty(), lease.violation());
  }

  @Test
  void anEndWhileTheHolderKeepsRenewingIsAViolation() {
    at(0, RENEWED);
    for (int millis = 200; millis < 5_000; millis += 200) {
      lease.add(NOT_RENEWED, millis, millis + 3_000);
    }
    at(5_000, GONE);
    assertViolation("ended although its holder kept renewing it");
  }

  @Test
  void anEndWhileTheHolderStallsIsUndecided() {
    at(0, RENEWED);
    at(200, NOT_RENEWED);
    at(2_400, GONE);
    assertEquals(Optional.empty(), lease.violation());
    assertTrue(lease.isUndecided());
  }

  @Test
  void keysThatOutliveTheirLeaseAreAViolation() {
    at(0, RENEWED);
    at(100, RELEASED);
    at(2_100, GONE);
    lease.add(PRESENT, 2_105, 2_200);
    assertEquals(Optional.empty(), lease.violation(), "the two reads were concurrent");
    at(2_300, PRESENT);
    assertViolation("the lease or its keys were found later");
  }

  @Test
  void anAbandonedLeaseThatNeverEndsIsAViolation() {
    at(0, RENEWED);
    at(100, RELEASED);
    at(60_000, PRESENT);
    assertViolation("did not end");
  }

  private void at(long millis, Kind kind) {
    lease.add(kind, millis, millis + 10);
  }

  private void assertViolation(String part) {
    String found = lease.violation().orElse("none");
    assertTrue(found.contains(part), found);
  }
}
