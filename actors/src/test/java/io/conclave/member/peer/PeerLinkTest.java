package io.conclave.member.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.member.peer.PeerMessage.Piece;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RequestId;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests the path from one member's link to the receiving member, without a network. */
final class PeerLinkTest {
  private static final RaftMessage SMALL = new RaftMessage.HeartbeatResponse(3, 4);

  private final LocalPeer one = new LocalPeer(1);
  private final LocalPeer two = new LocalPeer(2);
  private final BulkIntake intake = new BulkIntake();
  private final List<RaftMessage> delivered = new ArrayList<>();

  @Test
  void aSmallMessageTravelsWhole() {
    PeerLink link = meet();
    link.send(SMALL, List.of());
    PeerEnvelope envelope = two.received(PeerLane.MEMBER).getFirst();
    assertEquals(new PeerMessage.Raft(SMALL, List.of()), envelope.message());
    assertTrue(two.directory().accept(PeerLane.MEMBER, envelope));
    assertEquals(1, two.directory().peer(one.id()).orElseThrow().accepted());
  }

  @Test
  void onlyBelievedBootsMeantForThisOneAreAccepted() {
    PeerLink link = meet();
    link.send(SMALL, List.of());
    PeerEnvelope good = two.received(PeerLane.MEMBER).getFirst();
    Origin o = good.origin();
    assertFalse(accepts(from(good, new Origin(9, o.member(), o.incarnation(), o.boot(), 0))));
    assertFalse(
        accepts(
            from(good, new Origin(o.clusterId(), new MemberId(7), o.incarnation(), o.boot(), 0))));
    assertFalse(
        accepts(
            from(good, new Origin(o.clusterId(), o.member(), new Incarnation(8, 8), o.boot(), 0))));
    Boot older = new Boot(o.boot().counter() - 1, 1);
    assertFalse(
        accepts(from(good, new Origin(o.clusterId(), o.member(), o.incarnation(), older, 0))));
    assertFalse(accepts(new PeerEnvelope(o, new Boot(99, 99), good.number(), good.message())));
    assertTrue(accepts(good));
  }

  @Test
  void theSendersDurableSequenceNumberIsRemembered() {
    PeerLink link = meet();
    one.directory().persisted(40);
    link.send(SMALL, List.of());
    one.directory().persisted(50);
    link.send(SMALL, List.of());
    two.received(PeerLane.MEMBER)
        .reversed()
        .forEach(envelope -> two.directory().accept(PeerLane.MEMBER, envelope));
    assertEquals(50, two.directory().peer(one.id()).orElseThrow().durableSeq());
  }

  /** The first releases drop a message whose number is not higher than the previous one. */
  @Test
  void messagesOnOneLaneHaveAscendingNumbers() {
    PeerLink link = meet();
    link.send(SMALL, List.of());
    link.send(SMALL, List.of());
    assertEquals(
        List.of(1L, 2L), two.received(PeerLane.MEMBER).stream().map(PeerEnvelope::number).toList());
  }

  @Test
  void theLargestCommandArrivesWholeThroughTheBulkLane() {
    RaftMessage large = proposal((11 << 20) + 100); // a form, a key in the URL, and the codec's
    meet().send(large, List.of());
    List<PeerEnvelope> pieces = two.received(PeerLane.BULK);
    assertEquals(12, pieces.size());
    for (PeerEnvelope piece : pieces) {
      assertTrue(PeerEnvelopeCodec.encode(piece).length() < 2 << 20, "fits into a large frame");
      take(piece);
    }
    assertEquals(List.of(large), delivered);
  }

  @Test
  void piecesOfAnEarlierBootAreNotJoinedWithThoseOfALater() {
    meet().send(proposal(2 << 20), List.of());
    take(two.received(PeerLane.BULK).getFirst());
    one.restart();
    meet().send(proposal(2 << 20), List.of());
    List<PeerEnvelope> again = two.received(PeerLane.BULK);
    take(again.getLast());
    assertEquals(0, delivered.size());
    again.forEach(this::take);
    assertEquals(1, delivered.size());
  }

  @Test
  void aMessageOfWhichAPieceIsLostHoldsUpNoOther() {
    PeerLink link = meet();
    link.send(proposal(3 << 20), List.of());
    RaftMessage second = proposal(4 << 20);
    link.send(second, List.of());
    List<PeerEnvelope> pieces = new ArrayList<>(two.received(PeerLane.BULK));
    pieces.remove(1);
    pieces.forEach(this::take);
    assertEquals(List.of(second), delivered);
  }

  @Test
  void aMessageBeyondTheLimitIsDropped() {
    PeerLink link = meet();
    for (int part = 0; part < 13; part++) {
      link.send(PeerLane.BULK, new Piece(1, part, 13, Bytes.adopt(new byte[1 << 20])));
    }
    two.received(PeerLane.BULK).forEach(this::take);
    assertEquals(0, delivered.size());
  }

  @Test
  void piecesThatMakeNoMessageAreNoticed() {
    PeerLink link = meet();
    link.send(PeerLane.BULK, new Piece(1, 0, 1, Bytes.utf8("garbage")));
    PeerEnvelope envelope = two.received(PeerLane.BULK).getFirst();
    assertThrows(MalformedData.class, () -> take(envelope));
    link.send(SMALL, List.of());
    two.received(PeerLane.MEMBER).forEach(this::take);
    assertEquals(List.of(SMALL), delivered);
  }

  private void take(PeerEnvelope envelope) {
    intake.add(envelope).ifPresent(delivered::add);
  }

  private boolean accepts(PeerEnvelope envelope) {
    return two.directory().accept(PeerLane.MEMBER, envelope);
  }

  private PeerLink meet() {
    return one.meet(two);
  }

  private static PeerEnvelope from(PeerEnvelope envelope, Origin origin) {
    return new PeerEnvelope(origin, envelope.receiver(), envelope.number(), envelope.message());
  }

  private static RaftMessage proposal(int length) {
    byte[] command = new byte[length];
    new Random(length).nextBytes(command);
    return new RaftMessage.ForwardedProposals(
        3, List.of(new Proposal(new RequestId(new MemberId(1), 2, 3), Bytes.adopt(command))));
  }
}
