package io.conclave.member.peer;

import io.conclave.raft.core.MemberId;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;

/** A member whose lanes end in inboxes, for tests without a network. */
public final class LocalPeer {
  private static final long CLUSTER = 0xcafe;

  private final Map<PeerLane, TestInbox<PeerEnvelope>> lanes = new EnumMap<>(PeerLane.class);
  private final MemberId id;
  private final Incarnation incarnation;
  private long boots;
  private PeerDirectory directory;

  public LocalPeer(long id) {
    this.id = new MemberId(id);
    this.incarnation = new Incarnation(id, id);
    for (PeerLane lane : PeerLane.values()) {
      lanes.put(lane, TestInbox.create());
    }
    restart();
  }

  /** Starts the next boot, with which the peers have had no handshake yet. */
  public void restart() {
    boots++;
    directory =
        new PeerDirectory(new Origin(CLUSTER, id, incarnation, new Boot(boots, boots * 7), 0));
  }

  public MemberId id() {
    return id;
  }

  /** Makes both members trust each other, and returns the link to {@code other}. */
  public PeerLink meet(LocalPeer other) {
    other.directory.trust(directory.origin(), this::take);
    directory.trust(other.directory.origin(), other::take);
    return directory.peer(other.id).orElseThrow();
  }

  private void take(PeerLane lane, PeerEnvelope envelope) {
    lanes.get(lane).getRef().tell(envelope);
  }

  public PeerDirectory directory() {
    return directory;
  }

  public void publish(List<KnownPeer> knownPeers) {
    directory.publish(knownPeers);
  }

  /** Returns the envelopes received since the last call. */
  public List<PeerEnvelope> received(PeerLane lane) {
    return lanes.get(lane).getAllReceived();
  }
}
