package io.conclave.member.peer;

import io.conclave.metrics.PeerMetrics.Traffic;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Connections between members that bypass Artery, so that a message wakes fewer threads.
 * Thread-safe.
 */
public interface PeerStreams {
  /** Registers the actor that receives the envelopes for {@code boot} on {@code lane}. */
  void receive(Boot boot, PeerLane lane, ActorRef<PeerEnvelope> receiver);

  /**
   * Connects to the boot of a member that has completed a handshake at {@code address}.
   *
   * @param traffic the counters for the messages to and from that member
   */
  void connect(String address, Boot boot, Traffic traffic);

  /** Reconnects to {@code address}, because messages to it seem to get lost. */
  void reconnect(String address);

  /**
   * Sends to the member at {@code address}; what was sent may be lost.
   *
   * @return false if there is no connection now, so that Artery has to carry it
   */
  boolean send(String address, PeerLane lane, PeerEnvelope envelope);
}
