package io.conclave.raft.peer;

import static io.conclave.raft.core.Require.require;

import io.conclave.raft.core.Bytes;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.SnapshotMeta;
import java.util.List;

/** Everything that members tell each other; what an envelope holds. */
public sealed interface PeerMessage {
  /**
   * For the core.
   *
   * @param knownPeers with heartbeats only
   */
  record Raft(RaftMessage message, List<KnownPeer> knownPeers) implements PeerMessage {
    public Raft {
      knownPeers = List.copyOf(knownPeers);
    }
  }

  /**
   * The sender wants to be known; answered by {@link Welcome} or {@link Refused}.
   *
   * <p>On {@link PeerLane#BULK} it is only a sign of life. On {@link PeerLane#MEMBER} it says, too,
   * that those signs are missed: the receiver has to connect anew.
   */
  record Greeting(Introduction introduction) implements PeerMessage {}

  /** The greeting was accepted, durably; introduces the answering side. */
  record Welcome(Introduction introduction) implements PeerMessage {}

  /**
   * The greeting was not accepted.
   *
   * @param incarnation that was refused: it only concerns a process that still has it
   * @param boot likewise
   */
  record Refused(Incarnation incarnation, Boot boot, IdentityRefusal why, String text)
      implements PeerMessage {}

  /**
   * A part of an encoded {@link RaftMessage} too large for one frame of the ordinary lane.
   *
   * @param transmission names the message among those of the sender's boot
   * @param part from 0
   */
  record Piece(long transmission, int part, int parts, Bytes bytes) implements PeerMessage {
    public Piece {
      require(part >= 0 && part < parts, "part %d of %d", part, parts);
    }
  }

  /**
   * The sender has this snapshot for the receiver, who fetches it.
   *
   * @param sizeBytes of the transferable part of its file
   * @param crc32c over these bytes
   */
  record SnapshotOffer(SnapshotMeta meta, long sizeBytes, int crc32c) implements PeerMessage {}

  /** Asks for the bytes of a snapshot from {@code offset} on, at most a chunk. */
  record FetchChunk(LogPosition snapshot, long offset) implements PeerMessage {}

  record Chunk(LogPosition snapshot, long offset, Bytes bytes) implements PeerMessage {}

  /** There is no such snapshot any more: wait for another offer. */
  record SnapshotGone(LogPosition snapshot) implements PeerMessage {}

  /**
   * Asks the leader about leases, without an entry in the log. Members send it only when all of
   * them read command version 6.
   *
   * @param id unique within the sender's boot
   * @param renews true to renew the leases, false to ask for their remaining time
   */
  record LeaseRequest(long id, boolean renews, List<Long> leases) implements PeerMessage {
    public LeaseRequest {
      leases = List.copyOf(leases);
    }
  }

  /**
   * The response to a {@link LeaseRequest}.
   *
   * @param seconds for each lease its remaining time, {@link #NOT_FOUND} or {@link #UNCONFIRMED}
   * @param revision of the store
   */
  record LeaseResponse(long id, List<Long> seconds, long revision) implements PeerMessage {
    /** The lease does not exist. */
    public static final long NOT_FOUND = -1;

    /** The lease may be expiring; only an entry in the log can decide whether it is renewed. */
    public static final long UNCONFIRMED = -2;

    public LeaseResponse {
      seconds = List.copyOf(seconds);
    }
  }
}
