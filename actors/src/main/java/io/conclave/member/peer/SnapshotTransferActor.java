package io.conclave.member.peer;

import io.conclave.base.LaterVersion;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link SnapshotTransfer} in an actor, on a dispatcher that may block. The core decides
 * whether a received snapshot is installed.
 */
public final class SnapshotTransferActor extends AbstractMatchingBehavior<PeerEnvelope> {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotTransferActor.class);

  private final PeerDirectory directory;
  private final PeerLane lane;
  private final SnapshotTransfer transfer;
  private final ActorRef<Object> member;

  /** The peer is fetching, and needs no other offer. */
  public record Fetched(MemberId peer) {}

  /**
   * @param lane the lane whose envelopes this actor receives
   * @param member receives each {@link SnapshotOffer} that is on disk and verified, {@link
   *     Fetched}, and {@link LaterVersion} if this program has to stop
   */
  public static Behavior<PeerEnvelope> create(
      PeerDirectory directory, PeerLane lane, SnapshotFiles files, ActorRef<Object> member) {
    return Behaviors.setup(
        context -> new SnapshotTransferActor(context, directory, lane, files, member));
  }

  private SnapshotTransferActor(
      ActorContext<PeerEnvelope> context,
      PeerDirectory directory,
      PeerLane lane,
      SnapshotFiles files,
      ActorRef<Object> member) {
    super(context);
    this.directory = directory;
    this.lane = lane;
    this.transfer =
        new SnapshotTransfer(
            directory, files, member::tell, peer -> member.tell(new Fetched(peer)));
    this.member = member;
  }

  @Override
  public Behavior<PeerEnvelope> onMessage(PeerEnvelope envelope) {
    try {
      if (directory.accept(lane, envelope)) {
        transfer.received(envelope.origin().member(), envelope.message());
      }
    } catch (LaterVersion outdated) {
      member.tell(outdated);
    } catch (IOException failed) {
      LOG.atError()
          .addKeyValue("peer", envelope.origin().member())
          .setCause(failed)
          .log("can't store a snapshot from a peer, or read one for it");
      end();
    }
    return this;
  }

  @Override
  public Behavior<PeerEnvelope> onSignal(Signal signal) {
    if (signal instanceof PostStop) {
      end();
    }
    return this;
  }

  private void end() {
    try {
      transfer.end();
    } catch (IOException failed) {
      LOG.atWarn().setCause(failed).log("can't close a snapshot from a peer");
    }
  }
}
