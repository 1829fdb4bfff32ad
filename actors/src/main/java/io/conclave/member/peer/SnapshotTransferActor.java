package io.conclave.member.peer;

import io.conclave.base.MemberUnfit;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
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

  private static final long LOG_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

  private final PeerDirectory directory;
  private final PeerLane lane;
  private final SnapshotTransfer transfer;
  private final Consumer<Report> member;
  private Optional<SnapshotOffer> logged = Optional.empty();
  private long loggedNanos;

  /** An event of a transfer that the member has to know about. */
  public sealed interface Report {}

  /** The offered snapshot is on disk and verified. */
  public record Received(SnapshotOffer offer) implements Report {}

  /** The peer is fetching, and needs no other offer. */
  public record Fetched(MemberId peer) implements Report {}

  /**
   * The snapshot is too new for this program or too large for its heap, so the process has to exit.
   */
  public record Unusable(MemberUnfit cause) implements Report {}

  /**
   * @param lane the lane whose envelopes this actor receives
   * @param member passes the reports to the member; called on this actor's thread
   */
  public static Behavior<PeerEnvelope> create(
      PeerDirectory directory, PeerLane lane, SnapshotFiles files, Consumer<Report> member) {
    return Behaviors.setup(
        context -> new SnapshotTransferActor(context, directory, lane, files, member));
  }

  private SnapshotTransferActor(
      ActorContext<PeerEnvelope> context,
      PeerDirectory directory,
      PeerLane lane,
      SnapshotFiles files,
      Consumer<Report> member) {
    super(context);
    this.directory = directory;
    this.lane = lane;
    this.transfer =
        new SnapshotTransfer(
            directory,
            files,
            offer -> member.accept(new Received(offer)),
            peer -> member.accept(new Fetched(peer)));
    this.member = member;
  }

  @Override
  public Behavior<PeerEnvelope> onMessage(PeerEnvelope envelope) {
    try {
      if (directory.accept(lane, envelope)) {
        transfer.received(envelope.origin().member(), envelope.message());
        transfer.fetch().ifPresent(this::logProgress);
      }
    } catch (MemberUnfit unfit) {
      member.accept(new Unusable(unfit));
    } catch (IOException failed) {
      LOG.atError()
          .addKeyValue("peer", envelope.origin().member())
          .setCause(failed)
          .log("snapshot transfer failed: could not read or write the snapshot file");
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
      LOG.atWarn().setCause(failed).log("could not close the file of an incoming snapshot");
    }
  }

  private void logProgress(SnapshotTransfer.Fetch fetch) {
    boolean begins = !logged.equals(Optional.of(fetch.offer()));
    if (begins || System.nanoTime() - loggedNanos >= LOG_INTERVAL_NANOS) {
      logged = Optional.of(fetch.offer());
      loggedNanos = System.nanoTime();
      LOG.atInfo()
          .addKeyValue("peer", fetch.from())
          .addKeyValue("index", fetch.offer().meta().position().index())
          .addKeyValue("bytes", fetch.offer().sizeBytes())
          .addKeyValue("receivedBytes", fetch.receivedBytes())
          .log(begins ? "starting to receive a snapshot" : "still receiving a snapshot");
    }
  }
}
