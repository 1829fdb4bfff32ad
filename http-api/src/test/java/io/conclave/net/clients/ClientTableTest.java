package io.conclave.net.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ClientTableTest {
  private long nanos;
  private final ClientTable table = new ClientTable(() -> nanos);
  private final SharedLimit calls = table.newLimit(Limit.CALLS, 8000);

  private Client client(String address) {
    return table.client(new ClientId("", address));
  }

  private int leak(String address) {
    int taken = 0;
    while (calls.take(client(address), 1)) {
      taken++;
    }
    return taken;
  }

  private void pass(Duration time) {
    nanos += time.toNanos();
    table.sweep();
  }

  @Test
  void aLoneClientGetsTheWholeLimitAndEachFurtherLeakHalfOfWhatIsLeft() {
    assertEquals(
        List.of(8000, 500, 250, 0), Stream.of("a", "b", "c", "a").map(this::leak).toList());
    calls.release(client("b"), 500);
    calls.release(client("c"), 250);
    calls.release(client("a"), 8000);
    assertEquals(8000, leak("b"));
  }

  @Test
  void aLargeClientIsServedBesideLargerOnes() {
    assertTrue(calls.take(client("large"), 2000));
    assertTrue(calls.take(client("a"), 3010));
    assertEquals(2990, leak("b"));
    assertEquals(0, leak("a"));
    assertEquals(500, leak("large"));
  }

  @Test
  void theLargestHolderGetsOnlyItsAllowance() {
    assertEquals(8000, leak("a"));
    assertTrue(calls.take(client("a"), 1, 1));
    assertFalse(calls.take(client("a"), 1, 1));
    calls.release(client("a"), 1);
    assertTrue(calls.take(client("a"), 1, 1));
  }

  @Test
  void ratesAndRefusalsAreRecent() {
    assertEquals(8000, leak("a"));
    client("a").countRequest(500);
    pass(ClientTable.SAMPLE);
    ClientReport.Row row = table.report().rows().getFirst();
    assertEquals(100, row.receivedBytesPerSecond());
    assertEquals(Set.of(Limit.CALLS), row.refusedAt());
    assertEquals(1, table.report().share(row, Limit.CALLS));
    pass(Duration.ofMinutes(1));
    assertEquals(0, table.report().rows().getFirst().requestsPerSecond());
    assertEquals(Set.of(), table.report().rows().getFirst().refusedAt());
  }

  @Test
  void theTableIsBoundedAndKeepsHolders() {
    assertTrue(calls.take(client("holder"), 1));
    for (int i = 0; i < 2 * ClientTable.ROWS_MAX; i++) {
      client("passer " + i).countRequest(1);
    }
    assertEquals(ClientTable.ROWS_MAX + 1, table.report().rows().size());
    assertEquals(ClientId.OTHERS, client("late").id());
    pass(ClientTable.SAMPLE);
    pass(ClientTable.SAMPLE);
    assertEquals("late", client("late").id().address());
    pass(ClientTable.IDLE);
    assertEquals(List.of(client("holder")), List.copyOf(table.all()));
  }

  @Test
  void silentConnectionsDisplaceOnlyThoseOfTheirOwnAddress() {
    var slots = new Slots(table, Limit.CONNECTIONS, 10, 4);
    List<String> evicted = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      assertTrue(slots.open(client("a"), () -> evicted.add("established")).isAdmitted());
    }
    Slots.Slot quiet = slots.open(client("b"), () -> evicted.add("quiet"));
    for (int i = 0; i < 5; i++) {
      String name = "a" + i;
      assertFalse(slots.open(client("a"), () -> evicted.add(name)).isAdmitted());
    }
    assertEquals(List.of("a0", "a1"), evicted);
    assertTrue(quiet.admit(client("b")));
  }
}
