package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.LocalPeer;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.NewCore;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How a follower that is far behind is offered a snapshot. */
final class MemberSnapshotsTest {
  private static final LogPosition POSITION = new LogPosition(2, 50);
  private static final SnapshotMeta META =
      new SnapshotMeta(POSITION, Membership.EMPTY, 1, Stamp.ZERO);
  private static final SnapshotOffer OFFER = new SnapshotOffer(META, 999, 7);

  private final LocalPeer leader = new LocalPeer(1);
  private final LocalPeer follower = new LocalPeer(2);
  private final Finding port = new Finding();
  private final MemberSnapshots snapshots =
      new MemberSnapshots(
          port,
          new RaftCore(
              leader.id(), NewCore.OPTIONS, RecoveredState.NOTHING, new SplittableRandom(1)),
          leader.directory());

  @BeforeEach
  void meet() {
    leader.meet(follower);
  }

  @Test
  void itIsOfferedAgainUnlessTheFollowerFetches() {
    offer();
    offer();
    assertEquals(2, offers());
    snapshots.fetched(follower.id());
    snapshots.fetched(follower.id());
    offer();
    assertEquals(0, offers());
    offer();
    assertEquals(1, offers());
  }

  @Test
  void anUnreadableSnapshotIsReplaced() {
    snapshots.found(Optional.of(OFFER), follower.id());
    assertFalse(wantsSnapshotSoon());
    snapshots.found(Optional.empty(), follower.id());
    assertTrue(wantsSnapshotSoon());
  }

  private boolean wantsSnapshotSoon() {
    return IntStream.range(0, 30).anyMatch(heartbeat -> snapshots.isWanted(KeySpace.initial(10)));
  }

  private void offer() {
    int before = port.finds;
    snapshots.offer(META, follower.id());
    if (port.finds > before) {
      snapshots.found(Optional.of(OFFER), follower.id());
    }
  }

  @Test
  void aFileIsLookedForOnceAtATime() {
    snapshots.offer(META, follower.id());
    snapshots.offer(META, follower.id());
    assertEquals(1, port.finds);
    snapshots.found(Optional.empty(), follower.id());
    snapshots.offer(META, follower.id());
    assertEquals(2, port.finds);
    assertEquals(0, offers());
  }

  /** Returns the number of offers since the last call. */
  private int offers() {
    return follower.received(PeerLane.SNAPSHOT_RECEIVER).size();
  }

  private static final class Finding extends NoOpPort {
    private int finds;

    @Override
    public void findSnapshot(SnapshotMeta saved, MemberId to) {
      finds++;
    }
  }
}
