package io.conclave.member.peer;

import io.conclave.base.Headway;
import io.conclave.base.MemberUnfit;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Sizes;
import java.io.IOException;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Runs a {@link SnapshotTransfer} in an actor, on a dispatcher that may block. The core decides
 * whether a received snapshot is installed.
 */
public final class SnapshotTransferActor extends AbstractMatchingBehavior<PeerEnvelope> {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotTransferActor.class);

  private final PeerDirectory directory;
  private final PeerLane lane;
  private final SnapshotTransfer transfer;
  private final Consumer<Report> member;
  private final SnapshotFiles files;
  private final TransferProgress sending;
  private final TransferProgress receiving = new TransferProgress();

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
   * @param sending gets the progress of the snapshots that peers fetch
   * @param member passes the reports to the member; called on this actor's thread
   */
  public static Behavior<PeerEnvelope> create(
      PeerDirectory directory,
      PeerLane lane,
      SnapshotFiles files,
      TransferProgress sending,
      Consumer<Report> member) {
    return Behaviors.setup(
        context -> new SnapshotTransferActor(context, directory, lane, files, sending, member));
  }

  private SnapshotTransferActor(
      ActorContext<PeerEnvelope> context,
      PeerDirectory directory,
      PeerLane lane,
      SnapshotFiles files,
      TransferProgress sending,
      Consumer<Report> member) {
    super(context);
    this.files = files;
    this.sending = sending;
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
        transfer.fetch().ifPresent(this::received);
        if (envelope.message() instanceof PeerMessage.FetchChunk request) {
          sent(envelope.origin().member(), request);
        }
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

  private void received(SnapshotTransfer.Fetch fetch) {
    LogPosition snapshot = fetch.offer().meta().position();
    long size = fetch.offer().sizeBytes();
    receiving
        .advanced(fetch.from(), snapshot, fetch.receivedBytes(), size, System.nanoTime())
        .ifPresent(line ->
            log(fetch.from(), snapshot, "receivedBytes", line.headway())
                .log(
                    line.begins()
                        ? "starting to receive a snapshot"
                        : "still receiving a snapshot"));
  }

  private void sent(MemberId to, PeerMessage.FetchChunk request) {
    long size = files.servedBytes(request.snapshot()).orElse(0);
    // A request for the last byte only probes the link.
    if (request.offset() >= 0 && request.offset() < size - 1) {
      long done = Math.min(size, request.offset() + Sizes.SNAPSHOT_CHUNK);
      sending
          .advanced(to, request.snapshot(), done, size, System.nanoTime())
          .filter(line -> !line.begins()) // The offer has logged the beginning.
          .ifPresent(line ->
              log(to, request.snapshot(), "sentBytes", line.headway())
                  .log("still sending a snapshot"));
    }
  }

  private static LoggingEventBuilder log(
      MemberId peer, LogPosition snapshot, String doneKey, Headway headway) {
    LoggingEventBuilder line =
        LOG.atInfo()
            .addKeyValue("peer", peer)
            .addKeyValue("index", snapshot.index())
            .addKeyValue("bytes", headway.totalBytes())
            .addKeyValue(doneKey, headway.doneBytes());
    return headway.secondsLeft() < 0
        ? line
        : line.addKeyValue("secondsLeft", headway.secondsLeft());
  }
}
