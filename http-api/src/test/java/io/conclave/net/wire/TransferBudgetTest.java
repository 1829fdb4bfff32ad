package io.conclave.net.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Who gets the memory for requests that come in. */
final class TransferBudgetTest {
  private static final int OWN = TransferBudget.OWN_BYTES;

  private final AtomicLong nanoTime = new AtomicLong();
  private final TransferBudget room =
      new TransferBudget(100_000, Duration.ofSeconds(100), nanoTime::get);
  private final List<String> out = new ArrayList<>();
  private final TransferBudget.Reservation first = guest("first");
  private final TransferBudget.Reservation second = guest("second");

  @Test
  void optionalGrowthStaysWithinItsFractionAndEndsWithTheRelease() {
    TransferBudget.Reservation response = room.reserve(1_000).orElseThrow();
    assertFalse(response.tryGrow(9_001, 10));
    assertTrue(response.tryGrow(9_000, 10));
    response.release();
    assertFalse(response.tryGrow(1, 10));
    assertEquals(0, room.reserved());
  }

  @Test
  void aSmallRequestNeedsNoRoom() {
    assertTrue(first.hold(100_000 + OWN, false));
    assertEquals(100_000, room.reserved());
    assertTrue(second.hold(OWN, true));
    assertFalse(second.hold(OWN + 1, true));
    first.release();
    assertTrue(second.hold(OWN + 1, true));
    assertEquals(1, room.reserved());
  }

  @Test
  void theOneThatStandsStillGivesWay() {
    assertTrue(first.hold(50_000, true));
    seconds(1);
    assertTrue(second.hold(50_000, true));
    TransferBudget.Reservation third = guest("third");
    assertFalse(third.hold(50_000, true), "nobody has stood still long enough");
    seconds(1);
    assertTrue(third.hold(50_000, true));
    assertEquals(List.of("first"), out);
    assertTrue(first.isEvicted());
    assertFalse(first.hold(OWN, true));
    first.release();
    assertEquals(2 * (50_000 - OWN), room.reserved());
  }

  @Test
  void nobodyGivesWayInVain() {
    assertTrue(first.hold(50_000, true));
    assertTrue(second.hold(50_000, false));
    seconds(2);
    assertFalse(guest("third").hold(70_000, false));
    assertEquals(List.of(), out);
  }

  @Test
  void whoMovesOrIsWholeKeepsItsRoom() {
    assertTrue(first.hold(50_000, true));
    assertTrue(second.hold(50_000, true));
    seconds(2);
    first.recordProgress(64 << 10);
    second.recordProgress((64 << 10) - 1);
    assertTrue(second.hold(50_000, false));
    assertFalse(guest("third").hold(50_000, true));
    assertTrue(second.hold(50_000, true));
    assertFalse(guest("third").hold(50_000, true), "all were looked at just now");
    nanoTime.addAndGet(Duration.ofMillis(100).toNanos());
    assertTrue(guest("third").hold(50_000, true));
    assertEquals(List.of("second"), out);
  }

  @Test
  void aWaiterGetsTheMemoryOfAStalledResponse() throws Exception {
    room.reserve(100_000).orElseThrow().awaitClient(() -> out.add("stalled"));
    var turn = room.await(1, Waiter.admitted(this));
    assertFalse(turn.isDone());
    seconds(2);
    assertEquals(1, turn.get(1, TimeUnit.MINUTES).orElseThrow().bytes());
    assertEquals(List.of("stalled"), out);
  }

  @Test
  void onlyTheTimeThatATransferWaitsForItsClientCounts() {
    TransferBudget.Reservation response = room.reserve(100_000).orElseThrow();
    seconds(10);
    response.awaitClient(() -> out.add("response"));
    seconds(1);
    response.awaitMember();
    seconds(10);
    assertFalse(response.isStalled());
    response.awaitClient(() -> out.add("response"));
    assertFalse(response.isStalled());
    seconds(1);
    assertTrue(response.isStalled());
  }

  @Test
  void aTransferThatTheMembersLinkDelaysIsNotEvicted() {
    var isCongested = new AtomicBoolean(true);
    room.reserve(100_000)
        .orElseThrow()
        .awaitClient(TransferBudget.Holder.of(() -> out.add("response"), isCongested::get));
    seconds(10);
    assertTrue(room.reserve(1).isEmpty());
    isCongested.set(false);
    seconds(1);
    assertTrue(room.reserve(1).isEmpty());
    seconds(1);
    assertTrue(room.reserve(1).isPresent());
    assertEquals(List.of("response"), out);
  }

  @Test
  void aQueueThatMovesIsPatientWithAStalledTransfer() {
    TransferBudget.Reservation slow = room.reserve(50_000).orElseThrow();
    slow.awaitClient(() -> out.add("slow"));
    TransferBudget.Reservation quick = room.reserve(50_000).orElseThrow();
    for (int i = 0; i < 18; i++) {
      var next = room.await(50_000, Waiter.admitted(this));
      quick.release();
      quick = next.join().orElseThrow();
      nanoTime.addAndGet(Duration.ofMillis(500).toNanos());
    }
    assertFalse(slow.isStalled());
    seconds(1);
    assertTrue(slow.isStalled(), "the queue has stopped");
  }

  @Test
  void aNewRequestDoesNotOvertakeOneThatWaits() {
    room.reserve(60_000).orElseThrow();
    var large = room.await(50_000, Waiter.admitted(this));
    assertTrue(room.reserveInTurn(1).isEmpty());
    TransferBudget.abandon(large);
    assertTrue(room.reserveInTurn(1).isPresent());
  }

  @Test
  void aReleasedResponseIsNeitherCountedNorEvicted() {
    TransferBudget.Reservation sent = room.reserve(100_000).orElseThrow();
    sent.release();
    sent.awaitClient(() -> out.add("sent"));
    assertEquals(0, room.reserved());
    assertTrue(first.hold(100_000, true));
    seconds(2);
    assertTrue(room.reserve(100_000).isPresent());
    assertEquals(List.of("first"), out);
  }

  /** Reservations below 10,000 bytes are small. */
  private TransferBudget withShare() {
    return new TransferBudget(100_000, 20_000, () -> 0, Duration.ofSeconds(100), nanoTime::get);
  }

  private static List<TransferBudget.Reservation> fill(TransferBudget budget, long bytesEach) {
    return Stream.generate(() -> budget.reserveInTurn(bytesEach))
        .takeWhile(Optional::isPresent)
        .map(Optional::orElseThrow)
        .toList();
  }

  @Test
  void smallRequestsTakeWhatALargeWaiterWillNotNeed() throws Exception {
    TransferBudget budget = withShare();
    TransferBudget.Reservation download = budget.reserve(30_000).orElseThrow();
    var large = budget.await(80_000, Waiter.admitted(this));
    assertTrue(budget.reserveInTurn(10_000).isEmpty(), "large ones keep their order");
    assertEquals(8, fill(budget, 5_000).size());
    assertTrue(budget.reserve(5_000).isEmpty());
    download.release();
    assertEquals(80_000, large.get(1, TimeUnit.MINUTES).orElseThrow().bytes());
  }

  @Test
  void smallRequestsPassAWaiterForTheWholeBudgetAndThenItsTransfer() throws Exception {
    TransferBudget budget = withShare();
    List<TransferBudget.Reservation> earlier = fill(budget, 5_000);
    assertEquals(20, earlier.size(), "small ones alone stay within the budget");
    var whole = budget.await(Long.MAX_VALUE, Waiter.admitted(this));
    earlier.subList(0, 10).forEach(TransferBudget.Reservation::release);
    List<TransferBudget.Reservation> passed = fill(budget, 5_000);
    assertEquals(4, passed.size());
    var small = budget.await(5_000, Waiter.admitted(this));
    earlier.forEach(TransferBudget.Reservation::release);
    assertEquals(100_000, whole.get(1, TimeUnit.MINUTES).orElseThrow().bytes());
    assertFalse(small.isDone());
    passed.getFirst().release();
    assertTrue(small.get(1, TimeUnit.MINUTES).isPresent());
    assertEquals(120_000, budget.reserved());
  }

  @Test
  void aSnapshotOfLittleMemoryDoesNotDelayAListingOfTheWholeBudget() {
    TransferBudget budget = withShare();
    budget.reserveAnyway(5_000).pin(true);
    assertTrue(budget.await(100_000, Waiter.admitted(this)).isDone());
  }

  @Test
  void aSmallReservationDoesNotGrowPastALargeWaiter() {
    TransferBudget budget = withShare();
    budget.reserve(20_000).orElseThrow();
    Waiter waiter = Waiter.admitted(this);
    var large = budget.await(90_000, waiter);
    TransferBudget.Reservation small = budget.reserveInTurn(1_000).orElseThrow();
    assertTrue(small.tryResize(9_000));
    assertFalse(small.tryResize(10_000));
    assertFalse(small.tryGrow(1_000));
    assertFalse(small.waiterForMore(10_000, waiter).isRepeated());
    assertTrue(small.waiterForMore(9_500, waiter).isRepeated());
    TransferBudget.abandon(large);
    assertTrue(small.tryResize(10_000));
  }

  @Test
  void aStalledSmallTransferIsNotEvictedForALargeOneThatItDoesNotBlock() {
    TransferBudget budget = withShare();
    budget.reserve(5_000).orElseThrow().awaitClient(() -> out.add("small"));
    budget.reserve(60_000).orElseThrow().awaitClient(() -> out.add("large"));
    seconds(2);
    assertTrue(budget.reserve(60_000).isPresent());
    assertEquals(List.of("large"), out);
  }

  private TransferBudget.Reservation guest(String name) {
    return room.newReservation(() -> out.add(name));
  }

  private void seconds(int count) {
    nanoTime.addAndGet(Duration.ofSeconds(count).toNanos());
  }
}
