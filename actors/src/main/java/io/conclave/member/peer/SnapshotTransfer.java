package io.conclave.member.peer;

import io.conclave.member.peer.PeerMessage.Chunk;
import io.conclave.member.peer.PeerMessage.FetchChunk;
import io.conclave.member.peer.PeerMessage.SnapshotGone;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Sizes;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Both ends of the snapshot transfer protocol (architecture, "Snapshots"): serves chunks to peers,
 * chooses which offered snapshot to fetch, and requests its chunks.
 *
 * <p>The sender is stateless, so any member that holds a snapshot can serve it. The receiver
 * fetches one snapshot at a time, and ignores offers while chunks keep arriving. If none arrived
 * since the previous offer, the next offer starts a transfer or resumes at the end of the file.
 * Lost messages therefore need no timer here: the leader repeats its offer when it receives no
 * requests.
 *
 * <p>Only {@link SnapshotFiles} does I/O. After an {@link IOException} nothing is fetched until the
 * next offer. Not thread-safe.
 */
public final class SnapshotTransfer {
  /**
   * Maximum bytes requested and not yet received; enough to fill a fast link with 50 ms of latency.
   */
  static final int WINDOW_BYTES = 32 * Sizes.SNAPSHOT_CHUNK;

  private final PeerDirectory directory;
  private final SnapshotFiles files;
  private final Consumer<SnapshotOffer> received;
  private final Consumer<MemberId> fetched;
  private Incoming incoming;

  private static final class Incoming {
    private final MemberId from;
    private final SnapshotOffer offer;
    private final SnapshotFiles.Incoming file;

    /** Offset of the next chunk to request. */
    private long next;

    /** Whether a chunk arrived since the last offer. */
    private boolean progressed;

    /** Whether a probe was sent since the last chunk. */
    private boolean probing;

    private Incoming(MemberId from, SnapshotOffer offer, SnapshotFiles.Incoming file) {
      this.from = from;
      this.offer = offer;
      this.file = file;
      this.next = file.length();
    }

    private boolean awaits(MemberId sender, Chunk chunk) {
      return from.equals(sender)
          && offer.meta().position().equals(chunk.snapshot())
          && file.length() == chunk.offset()
          && chunk.bytes().length()
              == Math.min(Sizes.SNAPSHOT_CHUNK, offer.sizeBytes() - chunk.offset());
    }
  }

  /**
   * @param received called when a snapshot is completely on disk and verified
   * @param fetched called for each chunk request of a peer, which then needs no further offer
   */
  public SnapshotTransfer(
      PeerDirectory directory,
      SnapshotFiles files,
      Consumer<SnapshotOffer> received,
      Consumer<MemberId> fetched) {
    this.directory = directory;
    this.files = files;
    this.received = received;
    this.fetched = fetched;
  }

  /**
   * Handles an accepted message from {@code from}. Messages that are not part of a transfer are
   * ignored.
   */
  public void received(MemberId from, PeerMessage message) throws IOException {
    switch (message) {
      case FetchChunk(LogPosition snapshot, long offset) -> {
        fetched.accept(from);
        PeerMessage response =
            files
                .read(snapshot, offset, Sizes.SNAPSHOT_CHUNK)
                .<PeerMessage>map(bytes -> new Chunk(snapshot, offset, bytes))
                .orElseGet(() -> new SnapshotGone(snapshot));
        send(from, PeerLane.SNAPSHOT_RECEIVER, response);
      }
      case SnapshotOffer offer -> offered(from, offer);
      case Chunk chunk when incoming != null && incoming.awaits(from, chunk) -> {
        incoming.file.append(chunk.bytes());
        incoming.progressed = true;
        incoming.probing = false;
        progress();
      }
      case Chunk chunk
          when incoming != null
              && incoming.probing
              && chunk.offset() == incoming.offer.sizeBytes() - 1 ->
          requestAgain();
      default -> {}
    }
  }

  private void offered(MemberId from, SnapshotOffer offer) throws IOException {
    if (incoming != null && incoming.progressed) {
      incoming.progressed = false;
    } else if (incoming != null && incoming.from.equals(from) && incoming.offer.equals(offer)) {
      probe();
    } else if (files.wants(offer)) {
      end();
      incoming = new Incoming(from, offer, files.open(offer.withoutSender()));
      progress();
    }
  }

  /**
   * Requests the last byte. Its response follows the chunks that are under way, so it proves that
   * the missing ones are lost. Requesting those at once would fill a slow link with duplicates.
   */
  private void probe() {
    incoming.probing = true;
    SnapshotOffer offer = incoming.offer;
    send(
        incoming.from,
        PeerLane.SNAPSHOT_SENDER,
        new FetchChunk(offer.meta().position(), offer.sizeBytes() - 1));
  }

  private void requestAgain() throws IOException {
    incoming.probing = false;
    incoming.next = incoming.file.length();
    progress();
  }

  private void progress() throws IOException {
    SnapshotOffer offer = incoming.offer;
    long length = incoming.file.length();
    if (length == offer.sizeBytes()) {
      SnapshotFiles.Incoming file = incoming.file;
      incoming = null;
      if (file.finish()) {
        received.accept(offer);
      }
      return;
    }
    for (;
        incoming.next < Math.min(offer.sizeBytes(), length + WINDOW_BYTES);
        incoming.next += Sizes.SNAPSHOT_CHUNK) {
      send(
          incoming.from,
          PeerLane.SNAPSHOT_SENDER,
          new FetchChunk(offer.meta().position(), incoming.next));
    }
  }

  private void send(MemberId to, PeerLane lane, PeerMessage message) {
    directory.peer(to).ifPresent(peer -> peer.send(lane, message));
  }

  /** How much of a snapshot has arrived. */
  record Fetch(MemberId from, SnapshotOffer offer, long receivedBytes) {}

  Optional<Fetch> fetch() {
    return Optional.ofNullable(incoming)
        .map(now -> new Fetch(now.from, now.offer, now.file.length()));
  }

  /** Closes the incoming file. The transfer can be resumed later. */
  public void end() throws IOException {
    if (incoming != null) {
      SnapshotFiles.Incoming file = incoming.file;
      incoming = null;
      file.close();
    }
  }
}
