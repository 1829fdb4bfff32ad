package io.conclave.member;

import io.conclave.member.peer.Boot;
import io.conclave.member.peer.IdentityRefusal;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerHandshakes;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage;
import io.conclave.member.peer.Pins;
import io.conclave.raft.core.MemberId;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** The handshake I/O of a member without a network: greetings are lost, and saves succeed. */
record NoHandshakes(Consumer<Boolean> onPinsSaved) implements PeerHandshakes.Effects {
  @Override
  public void send(String address, Boot receiver, PeerMessage message) {}

  @Override
  public void reconnect(String address) {}

  @Override
  public void save(Pins pins) {
    onPinsSaved.accept(true);
  }

  @Override
  public BiConsumer<PeerLane, PeerEnvelope> connect(MemberId member, Boot boot, String address) {
    throw new AssertionError("unexpected handshake with " + member);
  }

  @Override
  public void refused(MemberId peer, IdentityRefusal why, String text) {
    throw new AssertionError(text);
  }

  @Override
  public void refusedBy(MemberId peer, IdentityRefusal why, String text) {
    throw new AssertionError(text);
  }

  @Override
  public void exit(IdentityRefusal why, String message) {
    throw new AssertionError(message);
  }
}
