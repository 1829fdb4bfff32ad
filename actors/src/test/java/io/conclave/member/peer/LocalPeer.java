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

  /** Its next boot; the others have not met it yet. */
  public void restart() {
    boots++;
    directory =
        new PeerDirectory(new Origin(CLUSTER, id, incarnation, new Boot(boots, boots * 7), 0));
  }

  public MemberId id() {
    return id;
  }

  /** Both believe each other from now on; the way from here to there. */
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

  /** What came since the last call. */
  public List<PeerEnvelope> received(PeerLane lane) {
    return lanes.get(lane).getAllReceived();
  }
}
