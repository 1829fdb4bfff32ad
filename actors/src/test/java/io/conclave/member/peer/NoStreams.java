package io.conclave.member.peer;

import io.conclave.metrics.PeerMetrics.Traffic;
import org.apache.pekko.actor.typed.ActorRef;

/** Offers no message streams, so Artery carries all messages, as while a stream is connecting. */
public final class NoStreams implements PeerStreams {
  @Override
  public void receive(Boot boot, PeerLane lane, ActorRef<PeerEnvelope> receiver) {}

  @Override
  public void connect(String address, Boot boot, Traffic traffic) {}

  @Override
  public void reconnect(String address) {}

  @Override
  public boolean send(String address, PeerLane lane, PeerEnvelope envelope) {
    return false;
  }
}
