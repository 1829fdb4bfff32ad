package io.conclave.member.peer;

import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftMessage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Holds the {@link PeerLink} to the trusted boot of each peer. Senders look up links here, and
 * receivers check incoming envelopes. Only the member's thread writes; any thread may read.
 */
public final class PeerDirectory {
  private volatile Origin origin;
  private volatile Map<MemberId, PeerLink> peers = Map.of();
  private volatile List<KnownPeer> knownPeers = List.of();

  /**
   * @param origin this member, at the start of this boot
   */
  public PeerDirectory(Origin origin) {
    this.origin = origin;
  }

  /** This member's identity, which goes into each of its envelopes. */
  public Origin origin() {
    return origin;
  }

  /** Records that the journal is synced up to sequence number {@code seq}. */
  public void persisted(long seq) {
    if (seq > origin.durableSeq()) {
      origin =
          new Origin(origin.clusterId(), origin.member(), origin.incarnation(), origin.boot(), seq);
    }
  }

  /**
   * Sends a Raft message, or drops it if no boot of the receiver is trusted. Heartbeats also carry
   * the known peers.
   */
  public void send(MemberId to, RaftMessage message) {
    peer(to)
        .ifPresent(peer ->
            peer.send(
                message,
                message instanceof RaftMessage.Heartbeat beat && beat.round() > 0
                    ? knownPeers
                    : List.of()));
  }

  /** Returns the link to {@code member}; empty while no boot of it is trusted. */
  public Optional<PeerLink> peer(MemberId member) {
    return Optional.ofNullable(peers.get(member));
  }

  /**
   * Whether an incoming envelope may be processed: it is from this cluster and a trusted boot, and
   * addressed to this boot. The caller drops other envelopes without a response.
   *
   * @param lane the lane on which it arrived
   */
  public boolean accept(PeerLane lane, PeerEnvelope envelope) {
    Origin from = envelope.origin();
    Optional<PeerLink> sender = peer(from.member()).filter(trusted -> trusted.isSender(from));
    boolean accepted =
        sender.isPresent()
            && from.clusterId() == origin.clusterId()
            && envelope.receiver().equals(origin.boot());
    // Reports on the lane of heartbeats must not suppress the greetings between followers.
    if (accepted && !(envelope.message() instanceof PeerMessage.FitnessReport)) {
      sender.get().accepted(lane, from);
    }
    return accepted;
  }

  /** Returns the known state of all members. */
  public List<KnownPeer> knownPeers() {
    return knownPeers;
  }

  /**
   * Trusts this boot of a peer from now on, and creates the link to it.
   *
   * @param carrier sends envelopes to the peer; may lose them
   */
  void trust(Origin peer, BiConsumer<PeerLane, PeerEnvelope> carrier) {
    Map<MemberId, PeerLink> next = new HashMap<>(peers);
    next.put(peer.member(), new PeerLink(peer, this::origin, carrier));
    peers = Map.copyOf(next);
  }

  void removed(MemberId member) {
    Map<MemberId, PeerLink> next = new HashMap<>(peers);
    next.remove(member);
    peers = Map.copyOf(next);
  }

  void publish(List<KnownPeer> known) {
    knownPeers = List.copyOf(known);
  }
}
