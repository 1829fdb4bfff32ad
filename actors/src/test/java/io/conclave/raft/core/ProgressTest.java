package io.conclave.raft.core;

import static io.conclave.raft.core.Entries.from;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.raft.core.Progress.State;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ProgressTest {
  private final Inflight inflight = new Inflight();
  private final Progress progress = new Progress(inflight, 5, true);

  private void replicate(long match) {
    progress.acknowledged(send(), match);
    assertEquals(State.REPLICATE, progress.state());
  }

  private long send(long... terms) {
    return progress.sent(terms.length == 0 ? List.of() : from(progress.next(), terms), 0);
  }

  @Test
  void probesWithOneMessageAtATime() {
    assertTrue(progress.mayAppend());
    send(1);
    assertFalse(progress.mayAppend());
    assertEquals(6, progress.next());
  }

  @Test
  void onceTheLogsAgreeMessagesFollowEachOther() {
    replicate(4);
    long first = send(1);
    long second = send(1, 1);
    assertTrue(progress.mayAppend());
    assertEquals(2, inflight.messages());
    assertTrue(progress.acknowledged(first, 5));
    assertEquals(1, inflight.messages());
    assertTrue(progress.acknowledged(second, 7));
    assertEquals(0, inflight.bytes());
    assertEquals(8, progress.next());
  }

  @Test
  void silenceRepeatsNothingButIsADoubt() {
    replicate(4);
    send(1);
    progress.endHeartbeatInterval();
    assertFalse(progress.needsProbe());
    progress.endHeartbeatInterval();
    assertTrue(progress.needsProbe());
    assertEquals(6, progress.next());
    long question = send();
    assertFalse(progress.needsProbe(), "asked once an interval");
    progress.acknowledged(question, 5);
    progress.endHeartbeatInterval();
    progress.endHeartbeatInterval();
    assertFalse(progress.needsProbe());
  }

  @Test
  void whatIsLostLeavesTheLaneWithTheNextAnswer() {
    replicate(4);
    send(1);
    send(1);
    long question = send();
    assertTrue(inflight.bytes() > 0);
    progress.rejected(question, 4);
    assertEquals(0, inflight.bytes());
    assertEquals(5, progress.next());
    assertEquals(State.PROBE, progress.state());
  }

  @Test
  void rejectionsOfWhatWasOnItsWaySayNothingNew() {
    replicate(4);
    send(1); // lost
    long second = send(1);
    long third = send(1);
    progress.rejected(second, 4);
    assertEquals(5, progress.next());
    long again = send(1, 1, 1);
    progress.rejected(third, 4);
    assertEquals(8, progress.next());
    assertEquals(1, inflight.messages());
    progress.acknowledged(again, 7);
    assertEquals(State.REPLICATE, progress.state());
  }

  @Test
  void rejectionNeverGoesBehindWhatMatches() {
    replicate(5);
    progress.rejected(send(1), 1);
    assertEquals(6, progress.next());
  }

  @Test
  void whatAnEarlierTermSentIsStillOnItsWay() {
    long old = send(1);
    Progress later = new Progress(inflight, 9, true);
    assertEquals(1, inflight.messages());
    later.rejected(old, 2);
    assertEquals(9, later.next());
    assertEquals(0, inflight.messages());
  }

  private static SnapshotMeta snapshot(long index) {
    return new SnapshotMeta(new LogPosition(1, index), Membership.EMPTY, 1, Stamp.ZERO);
  }

  @Test
  void aSnapshotIsOfferedUntilItIsAcknowledgedOrGone() {
    progress.offered(snapshot(20));
    assertFalse(progress.mayAppend());
    progress.acknowledged(0, 7);
    assertEquals(State.SNAPSHOT, progress.state());
    progress.acknowledged(0, 20);
    assertEquals(State.REPLICATE, progress.state());
    assertEquals(21, progress.next());
    progress.offered(snapshot(40));
    progress.snapshotGone();
    assertEquals(State.PROBE, progress.state());
    assertEquals(41, progress.next());
    assertFalse(progress.mayAppend());
    progress.endHeartbeatInterval();
    progress.endHeartbeatInterval();
    assertTrue(progress.needsProbe());
    progress.rejected(send(), 20);
    assertEquals(21, progress.next());
  }

  @Test
  void removedPeerIsKeptUntilItKnowsOrTimeIsOver() {
    assertFalse(progress.tickRemoval(100, 2));
    progress.removedBy(6);
    assertFalse(progress.tickRemoval(5, 2));
    assertFalse(progress.tickRemoval(6, 2));
    assertFalse(progress.tickRemoval(6, 2));
    assertTrue(progress.tickRemoval(6, 2));
  }

  @Test
  void removedPeerThatAcknowledgedAndWasToldGoesAtOnce() {
    progress.removedBy(6);
    replicate(6);
    progress.sent(from(7, 1), 7);
    assertTrue(progress.tickRemoval(7, 100));
  }
}
