package io.conclave.member.peer;

import io.conclave.base.Bytes;
import io.conclave.member.peer.PeerMessage.Piece;
import io.conclave.member.peer.PeerMessage.Raft;
import io.conclave.raft.codec.PeerMessageCodec;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.Sizes;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * The link to one boot of one peer. It wraps outgoing messages in numbered envelopes, chooses their
 * lane, splits those that are too large for a frame, and counts incoming messages. Messages may be
 * lost without notice. Thread-safe.
 */
public final class PeerLink {
  private final Origin peer;
  private final Supplier<Origin> self;
  private final BiConsumer<PeerLane, PeerEnvelope> carrier;
  private final AtomicLong numbers = new AtomicLong();
  private final AtomicLong accepted = new AtomicLong();
  private final AtomicLong acceptedLarge = new AtomicLong();
  private final AtomicLong greetings = new AtomicLong();
  private final AtomicLong durableSeq = new AtomicLong();

  /**
   * @param self supplies this member's identity for each envelope
   * @param carrier sends an envelope on a lane; may lose it
   */
  PeerLink(Origin peer, Supplier<Origin> self, BiConsumer<PeerLane, PeerEnvelope> carrier) {
    this.peer = peer;
    this.self = self;
    this.carrier = carrier;
  }

  public MemberId member() {
    return peer.member();
  }

  public Boot boot() {
    return peer.boot();
  }

  boolean isSender(Origin origin) {
    return origin.boot().equals(peer.boot()) && origin.incarnation().equals(peer.incarnation());
  }

  void accepted(PeerLane lane, Origin origin) {
    (lane == PeerLane.MEMBER ? accepted : acceptedLarge).incrementAndGet();
    durableSeq.accumulateAndGet(origin.durableSeq(), Math::max);
  }

  /** Messages accepted so far on {@link PeerLane#MEMBER}. */
  long accepted() {
    return accepted.get();
  }

  /** Messages accepted so far on the other lanes, which share another connection. */
  long acceptedLarge() {
    return acceptedLarge.get();
  }

  void greeted() {
    greetings.incrementAndGet();
  }

  /**
   * Number of greetings and messages received so far. It grows every few seconds while the peer is
   * reachable.
   */
  public long receivedCount() {
    return accepted.get() + acceptedLarge.get() + greetings.get();
  }

  /** Highest durable journal sequence number that the peer has reported. */
  long durableSeq() {
    return durableSeq.get();
  }

  /**
   * Sends a Raft message on the lane that suits it, in pieces if necessary.
   *
   * @param knownPeers empty except with the heartbeats of a round
   */
  public void send(RaftMessage message, List<KnownPeer> knownPeers) {
    int bytesMax = PeerMessageCodec.encodedBytesMax(message);
    if (message instanceof RaftMessage.AppendEntries && bytesMax <= Sizes.PIECE_MAX) {
      send(PeerLane.BULK, new Raft(message, knownPeers));
      return;
    }
    if (bytesMax <= Sizes.WHOLE_MAX) {
      boolean mayWait = message instanceof RaftMessage.ForwardedProposals;
      send(mayWait ? PeerLane.BULK : PeerLane.MEMBER, new Raft(message, knownPeers));
      return;
    }
    Bytes encoded = PeerMessageCodec.encode(message);
    long transmission = numbers.incrementAndGet();
    int parts = (encoded.length() + Sizes.PIECE_MAX - 1) / Sizes.PIECE_MAX;
    for (int part = 0; part < parts; part++) {
      int from = part * Sizes.PIECE_MAX;
      int to = Math.min(encoded.length(), from + Sizes.PIECE_MAX);
      send(PeerLane.BULK, new Piece(transmission, part, parts, encoded.slice(from, to)));
    }
  }

  public void send(PeerLane lane, PeerMessage message) {
    carrier.accept(
        lane, new PeerEnvelope(self.get(), peer.boot(), numbers.incrementAndGet(), message));
  }
}
