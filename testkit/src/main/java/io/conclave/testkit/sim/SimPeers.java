package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.IdentityRefusal;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerEnvelopeCodec;
import io.conclave.member.peer.PeerHandshakes;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage;
import io.conclave.member.peer.Pins;
import io.conclave.member.peer.SnapshotTransfer;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftMessage;
import io.conclave.testkit.sim.SimNetwork.Channel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Connects one boot of a member to the {@link SimNetwork}, for handshakes, Raft messages and
 * snapshot transfers. All decisions are made by the production code.
 */
final class SimPeers implements PeerHandshakes.Effects {
  private final SimHost host;
  private final ProcessScheduler life;
  private final PeerDirectory directory;
  private final SimMember member;
  private final SnapshotTransfer snapshots;
  private final Map<MemberId, String> addresses = new HashMap<>();

  SimPeers(SimHost host, ProcessScheduler life, PeerDirectory directory, SimMember member) {
    this.host = host;
    this.life = life;
    this.directory = directory;
    this.member = member;
    this.snapshots =
        new SnapshotTransfer(
            directory,
            host.disk().snapshots,
            offer -> member.deliver(loop -> loop.snapshotReceived(offer)),
            peer -> member.deliver(loop -> loop.snapshotChunkFetched(peer)));
  }

  /** Decodes a received envelope and dispatches it by its channel. */
  void arrived(Channel channel, Bytes bytes) {
    PeerEnvelope envelope = PeerEnvelopeCodec.decode(bytes);
    MemberId from = envelope.origin().member();
    switch (channel) {
      case GREETINGS, MEMBER -> member.deliver(loop -> loop.received(envelope));
      case BULK -> member.receivedBulk(envelope);
      case SNAPSHOT_SENDER, SNAPSHOT_RECEIVER -> {
        if (directory.accept(PeerLane.SNAPSHOT_RECEIVER, envelope)) {
          transferred(from, envelope.message());
        }
      }
    }
  }

  private void transferred(MemberId from, PeerMessage message) {
    try {
      snapshots.received(from, message);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @Override
  public void send(String address, Boot receiver, PeerMessage message) {
    PeerEnvelope envelope = new PeerEnvelope(directory.origin(), receiver, 0, message);
    host.network().send(host.address(), address, Channel.GREETINGS, envelope);
  }

  /** The simulated network has no connections. */
  @Override
  public void reconnect(String address) {}

  @Override
  public void save(Pins pins) {
    life.after(
        host.random().nextLong(3000),
        () -> {
          boolean durable = !host.quality.full;
          if (durable) {
            host.disk().save(pins);
          }
          member.deliver(loop -> loop.pinsSaved(durable));
        });
  }

  @Override
  public BiConsumer<PeerLane, PeerEnvelope> connect(MemberId peer, Boot boot, String address) {
    host.count(CountedEvent.MEETING);
    addresses.put(peer, address);
    SafetyChecker.check(
        host.disk().pins().of(peer).filter(pin -> pin.boot().equals(boot)).isPresent(),
        "%s accepts a boot of %s that it has not saved",
        host.id,
        peer);
    return (lane, envelope) -> {
      switch (envelope.message()) {
        case PeerMessage.Piece unused -> host.count(CountedEvent.MESSAGE_IN_PIECES);
        case PeerMessage.LeaseRequest request when request.renews() ->
            host.count(CountedEvent.RENEWAL_BYPASSED_LOG);
        case PeerMessage.SnapshotGone unused -> host.count(CountedEvent.SNAPSHOT_GONE);
        default -> {}
      }
      boolean entries = lane == PeerLane.BULK && host.leads() && holdsEntries(envelope);
      host.network().send(host.address(), address, Channel.of(lane), envelope, entries);
    };
  }

  /**
   * Whether a leader's envelope has entries. Only entries are large enough to be sent in pieces.
   */
  private static boolean holdsEntries(PeerEnvelope envelope) {
    return switch (envelope.message()) {
      case PeerMessage.Piece unused -> true;
      case PeerMessage.Raft(RaftMessage.AppendEntries append, var unused) ->
          !append.entries().isEmpty();
      default -> false;
    };
  }

  @Override
  public void refused(MemberId peer, IdentityRefusal why, String text) {}

  @Override
  public void refusedBy(MemberId peer, IdentityRefusal why, String text) {
    host.trace("is refused by " + peer + ": " + text);
  }

  @Override
  public void exit(IdentityRefusal why, String message) {
    life.after(0, () -> host.refused(why, message));
  }

  /** Returns the address of a peer that this boot has met. */
  Optional<String> addressOf(MemberId peer) {
    return Optional.ofNullable(addresses.get(peer));
  }
}
