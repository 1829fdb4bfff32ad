package io.conclave.member.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.conclave.base.Bytes;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.PeerMessage.FetchChunk;
import io.conclave.member.peer.PeerMessage.SnapshotGone;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Sizes;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two {@link SnapshotTransferActor}s together; the test is the network. */
final class SnapshotTransferTest {
  private static final int CHUNK = Sizes.SNAPSHOT_CHUNK;
  private static final int WINDOW = SnapshotTransfer.WINDOW_BYTES / CHUNK;

  private final LocalPeer leader = new LocalPeer(1);
  private final LocalPeer follower = new LocalPeer(2);
  private final Disk disk = new Disk();
  private final Map<LogPosition, Bytes> snapshots = new HashMap<>();
  private final TestInbox<SnapshotTransferActor.Report> fetched = TestInbox.create();
  private final TestInbox<SnapshotTransferActor.Report> received = TestInbox.create();
  private final PeerLink toFollower = leader.meet(follower);
  private final BehaviorTestKit<PeerEnvelope> sender = actor(leader, fetched);
  private final BehaviorTestKit<PeerEnvelope> receiver = actor(follower, received);

  private BehaviorTestKit<PeerEnvelope> actor(
      LocalPeer of, TestInbox<SnapshotTransferActor.Report> member) {
    return BehaviorTestKit.create(
        SnapshotTransferActor.create(
            of.directory(),
            PeerLane.SNAPSHOT_SENDER,
            disk,
            new TransferProgress(),
            member.getRef()::tell));
  }

  @Test
  void aSnapshotArrivesWhole() {
    SnapshotOffer offer = offer(10, 99 * CHUNK + 77);
    toFollower.send(PeerLane.SNAPSHOT_RECEIVER, offer);
    exchange(5);
    received.expectMessage(new SnapshotTransferActor.Received(offer));
    assertEquals(snapshots.get(offer.meta().position()), disk.content());
    assertEquals(100, fetched.getAllReceived().size());
  }

  @Test
  void whatIsAskedForAtOnceHasALimit() {
    toFollower.send(PeerLane.SNAPSHOT_RECEIVER, offer(10, 100 * CHUNK));
    deliverToReceiver();
    assertEquals(WINDOW, fetches().size());
  }

  @Test
  @Tag("gate")
  void whileBytesComeOffersAreIgnored() {
    SnapshotOffer first = offer(10, 9 * WINDOW * CHUNK);
    toFollower.send(PeerLane.SNAPSHOT_RECEIVER, first);
    exchange(2);
    toFollower.send(PeerLane.SNAPSHOT_RECEIVER, first);
    exchange(1);
    toFollower.send(PeerLane.SNAPSHOT_RECEIVER, offer(20, 5 * CHUNK));
    exchange(9);
    received.expectMessage(new SnapshotTransferActor.Received(first));
    assertFalse(received.hasMessages());
    assertEquals(1, disk.opened);
  }

  /** Chunks after a lost one are discarded, and the second offer resumes at the lost chunk. */
  @Test
  void aRepeatedOfferGoesOnBehindWhatWasLost() {
    SnapshotOffer offer = offer(10, 2 * WINDOW * CHUNK);
    toFollower.send(PeerLane.SNAPSHOT_RECEIVER, offer);
    deliverToReceiver();
    List<PeerEnvelope> asked = new ArrayList<>(fetches());
    asked.remove(7);
    asked.forEach(sender::run);
    exchange(5);
    assertEquals(7 * CHUNK, disk.content().length());
    toFollower.send(PeerLane.SNAPSHOT_RECEIVER, offer);
    exchange(5);
    assertEquals(7 * CHUNK, disk.content().length());
    toFollower.send(PeerLane.SNAPSHOT_RECEIVER, offer);
    exchange(5);
    assertEquals(snapshots.get(offer.meta().position()), disk.content());
    received.expectMessage(new SnapshotTransferActor.Received(offer));
  }

  @Test
  void offersThatQueueUpOnASlowLinkDoNotRepeatTheChunks() {
    SnapshotOffer offer = offer(10, 2 * WINDOW * CHUNK);
    for (int i = 0; i < 4; i++) {
      toFollower.send(PeerLane.SNAPSHOT_RECEIVER, offer);
    }
    exchange(5);
    received.expectMessage(new SnapshotTransferActor.Received(offer));
    assertEquals(2 * WINDOW + 3, fetched.getAllReceived().size());
  }

  @Test
  void theSendersTermReachesTheMemberButDoesNotIdentifyTheFile() {
    SnapshotOffer file = offer(10, CHUNK);
    toFollower.send(PeerLane.SNAPSHOT_RECEIVER, file.inTerm(8));
    PeerEnvelope sent = follower.received(PeerLane.SNAPSHOT_RECEIVER).getFirst();
    receiver.run(PeerEnvelopeCodec.decode(PeerEnvelopeCodec.encode(sent)));
    exchange(2);
    received.expectMessage(new SnapshotTransferActor.Received(file.inTerm(8)));
    assertEquals(file, disk.offer);
  }

  @Test
  void anotherLeadersOfferEndsATransferThatStandsStill() {
    toFollower.send(PeerLane.SNAPSHOT_RECEIVER, offer(20, 9 * CHUNK));
    deliverToReceiver();
    fetches();
    SnapshotOffer older = offer(10, 5 * CHUNK);
    toFollower.send(PeerLane.SNAPSHOT_RECEIVER, older);
    exchange(5);
    received.expectMessage(new SnapshotTransferActor.Received(older));
  }

  @Test
  void whatIsOfNoUseIsNotFetched() {
    disk.wanted = false;
    toFollower.send(PeerLane.SNAPSHOT_RECEIVER, offer(10, 9 * CHUNK));
    deliverToReceiver();
    assertEquals(List.of(), fetches());
  }

  @Test
  void aFileThatDoesNotVerifyIsNotReported() {
    disk.good = false;
    toFollower.send(PeerLane.SNAPSHOT_RECEIVER, offer(10, 3 * CHUNK));
    exchange(20);
    assertFalse(received.hasMessages());
  }

  @Test
  void anUnknownSnapshotIsAnsweredAsGone() {
    PeerLink toLeader = follower.directory().peer(leader.id()).orElseThrow();
    toLeader.send(PeerLane.SNAPSHOT_SENDER, new FetchChunk(new LogPosition(1, 1), 0));
    fetches().forEach(sender::run);
    assertEquals(
        new SnapshotGone(new LogPosition(1, 1)),
        follower.received(PeerLane.SNAPSHOT_RECEIVER).getFirst().message());
  }

  private void exchange(int rounds) {
    for (int round = 0; round < rounds; round++) {
      deliverToReceiver();
      fetches().forEach(sender::run);
    }
  }

  private void deliverToReceiver() {
    follower.received(PeerLane.SNAPSHOT_RECEIVER).forEach(receiver::run);
  }

  private List<PeerEnvelope> fetches() {
    return leader.received(PeerLane.SNAPSHOT_SENDER);
  }

  private SnapshotOffer offer(long index, int sizeBytes) {
    LogPosition position = new LogPosition(3, index);
    byte[] content = new byte[sizeBytes];
    new Random(index).nextBytes(content);
    snapshots.put(position, Bytes.adopt(content));
    return new SnapshotOffer(
        new SnapshotMeta(position, Membership.EMPTY, 1, Stamp.ZERO), sizeBytes, (int) index);
  }

  /** Keeps the unfinished file of one offer, as the real one does. */
  private final class Disk implements SnapshotFiles, SnapshotFiles.Incoming {
    private ByteArrayOutputStream file = new ByteArrayOutputStream();
    private SnapshotOffer offer;
    private boolean good = true;
    private boolean wanted = true;
    private int opened;

    @Override
    public BacklogStore backlog() {
      throw new AssertionError("a transfer needs no backlog");
    }

    @Override
    public Optional<SnapshotOffer> offer(SnapshotMeta saved) {
      return Optional.empty();
    }

    @Override
    public Optional<Bytes> read(LogPosition snapshot, long offset, int length) {
      return Optional.ofNullable(snapshots.get(snapshot))
          .map(all -> all.slice((int) offset, (int) Math.min(all.length(), offset + length)));
    }

    @Override
    public KeySpace receivedTree(SnapshotMeta meta) {
      throw new AssertionError("nobody installs it");
    }

    @Override
    public void discard(SnapshotMeta arrived) {}

    @Override
    public boolean wants(SnapshotOffer next) {
      return wanted;
    }

    @Override
    public Incoming open(SnapshotOffer next) {
      if (!next.equals(offer)) {
        file = new ByteArrayOutputStream();
      }
      offer = next;
      opened++;
      return this;
    }

    private Bytes content() {
      return Bytes.adopt(file.toByteArray());
    }

    @Override
    public long length() {
      return file.size();
    }

    @Override
    public void append(Bytes chunk) {
      file.writeBytes(chunk.toArray());
    }

    @Override
    public boolean finish() {
      return good;
    }

    @Override
    public void close() {}

    @Override
    public OptionalLong servedBytes(LogPosition snapshot) {
      return OptionalLong.empty();
    }
  }
}
