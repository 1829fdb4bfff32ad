package io.conclave.node.peerport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.node.peerport.ConnectionSlots.Outcome;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ConnectionSlotsTest {
  private static final Duration SILENCE = Duration.ofSeconds(10);
  private static final InetAddress A = address(1);
  private static final InetAddress B = address(2);
  private static final InetAddress C = address(3);

  private long seconds;
  private final ConnectionSlots<Connection> slots =
      new ConnectionSlots<>(4, SILENCE, 100, () -> Duration.ofSeconds(seconds).toNanos());

  private static final class Connection implements ConnectionSlots.Holder {
    private final InetAddress address;
    private long heardSeconds;
    private boolean hasSpoken = true;

    Connection(InetAddress address, long heardSeconds) {
      this.address = address;
      this.heardSeconds = heardSeconds;
    }

    @Override
    public InetAddress address() {
      return address;
    }

    @Override
    public long lastReceivedNanos() {
      return Duration.ofSeconds(heardSeconds).toNanos();
    }

    @Override
    public boolean hasSentFrame() {
      return hasSpoken;
    }
  }

  @Test
  void nobodyGivesWayWhileThereIsRoom() {
    Connection first = take(A);
    take(A);
    take(B);
    seconds = 100;
    take(B);
    assertEquals(4, slots.usedSlots());
    slots.release(first);
    assertEquals(3, slots.usedSlots());
    take(C);
  }

  @Test
  void whoSpokeALittleAgoStays() {
    fill(A, A, B, B);
    seconds = 9;
    assertRefused(C);
    assertRefused(A);
  }

  /**
   * With a patience of zero any connection can be evicted, even one that is active at this moment.
   */
  @Test
  void withoutPatienceSomebodyAlwaysGivesWay() {
    var impatient = new ConnectionSlots<Connection>(1, Duration.ZERO, 0, () -> 0);
    impatient.reserve(new Connection(A, 1));
    assertEquals(true, impatient.reserve(new Connection(A, 0)).admitted());
  }

  /** Otherwise two clients that connect and send nothing could lock out a restarted member. */
  @Test
  void whoNeverSpokeGivesWaySoon() {
    fill(A, B, C);
    Connection mute = take(B);
    mute.hasSpoken = false;
    assertRefused(address(4));
    seconds = 1;
    assertEquals(Optional.of(mute), slots.reserve(new Connection(address(4), seconds)).evicted());
    assertRefused(address(5));
  }

  @Test
  void theFormerLifeOfAMachineGivesWayToItself() {
    fill(A, B, C);
    seconds = 5;
    fill(A);
    seconds = 10;
    Outcome<Connection> outcome = slots.reserve(new Connection(A, seconds));
    Connection gone = outcome.evicted().orElseThrow();
    assertEquals(A, gone.address);
    assertEquals(0, gone.heardSeconds);
  }

  @Test
  void ofThoseWithEquallyManyTheLongestSilentGivesWay() {
    fill(A, B);
    seconds = 1;
    fill(A, B);
    seconds = 5;
    Connection newcomer = new Connection(C, seconds);
    assertEquals(new Outcome<>(false, Optional.empty()), slots.reserve(newcomer));
    seconds = 10;
    Outcome<Connection> outcome = slots.reserve(newcomer);
    assertEquals(0, outcome.evicted().orElseThrow().heardSeconds);
    assertEquals(4, slots.usedSlots());
  }

  @Test
  void aStrangerWithManyTakesNothingFromAMemberWithFew() {
    Connection member = take(A);
    fill(B, B, B);
    seconds = 100;
    for (int i = 0; i < 10; i++) {
      Outcome<Connection> outcome = slots.reserve(new Connection(B, 0));
      assertEquals(B, outcome.evicted().orElseThrow().address());
    }
    member.heardSeconds = seconds;
    Outcome<Connection> outcome = slots.reserve(new Connection(A, seconds));
    assertEquals(B, outcome.evicted().orElseThrow().address());
  }

  @Test
  void aMemberIsNotDisturbedByAStrangerThatKeepsTalking() {
    fill(A);
    seconds = 100;
    fill(B, B, B);
    assertRefused(B);
  }

  @Test
  void aStrangerWithMostPlacesGivesWayToOthersEvenIfItTalks() {
    fill(A, B, B, B);
    Outcome<Connection> outcome = slots.reserve(new Connection(C, seconds));
    assertEquals(B, outcome.evicted().orElseThrow().address);
    assertRefused(B);
    assertRefused(A);
  }

  @Test
  void whoHasSentMostGivesItsRoomBack() {
    Connection member = take(A);
    Connection first = take(B);
    Connection second = take(B);
    assertEquals(Optional.empty(), slots.unfinished(first, 30));
    seconds = 1;
    assertEquals(Optional.empty(), slots.unfinished(second, 40));
    assertEquals(Optional.empty(), slots.unfinished(member, 30));
    assertEquals(Optional.of(first), slots.unfinished(member, 60));
    assertEquals(2, slots.usedSlots());
    assertEquals(Optional.of(second), slots.unfinished(second, 61));
    assertEquals(Optional.empty(), slots.unfinished(member, 100));
  }

  @Test
  void whatIsWholeOrGoneTakesNoRoom() {
    Connection first = take(A);
    Connection second = take(A);
    slots.unfinished(first, 100);
    slots.unfinished(first, 0);
    assertEquals(Optional.empty(), slots.unfinished(second, 100));
    slots.release(second);
    assertEquals(Optional.empty(), slots.unfinished(first, 100));
    assertEquals(100, slots.unfinishedBytes());
  }

  @Test
  void theLastBytesOfOneThatGaveWayTakeNoRoom() {
    Connection gone = take(A);
    slots.unfinished(gone, 60);
    assertEquals(Optional.of(gone), slots.unfinished(take(B), 50));
    assertEquals(Optional.empty(), slots.unfinished(gone, 70));
    assertEquals(50, slots.unfinishedBytes());
  }

  @Test
  void whoGaveWayNeedNotBeReleasedAgain() {
    fill(A, A, A, A);
    seconds = 10;
    Connection gone = slots.reserve(new Connection(B, seconds)).evicted().orElseThrow();
    slots.release(gone);
    assertEquals(4, slots.usedSlots());
  }

  private void fill(InetAddress... addresses) {
    for (InetAddress address : addresses) {
      take(address);
    }
  }

  private Connection take(InetAddress address) {
    Connection connection = new Connection(address, seconds);
    assertEquals(new Outcome<Connection>(true, Optional.empty()), slots.reserve(connection));
    return connection;
  }

  private void assertRefused(InetAddress address) {
    Outcome<Connection> outcome = slots.reserve(new Connection(address, seconds));
    assertEquals(new Outcome<Connection>(false, Optional.empty()), outcome);
  }

  private static InetAddress address(int last) {
    try {
      return InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) last});
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException(e);
    }
  }
}
