package io.conclave.member.peer;

import static io.conclave.base.Require.require;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.ValueName;
import io.conclave.member.recovery.Holdings;
import io.conclave.member.recovery.Standing;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.SnapshotMeta;
import java.util.List;
import java.util.Optional;

/** A message between members; the content of a {@link PeerEnvelope}. */
public sealed interface PeerMessage {
  /**
   * A message for the Raft core.
   *
   * @param knownPeers empty except with heartbeats
   */
  record Raft(RaftMessage message, List<KnownPeer> knownPeers) implements PeerMessage {
    public Raft {
      knownPeers = List.copyOf(knownPeers);
    }
  }

  /**
   * Starts a handshake. The response is {@link Welcome} or {@link Refused}.
   *
   * <p>On {@link PeerLane#BULK} it is only a keepalive. On {@link PeerLane#MEMBER} it also means
   * that the receiver's keepalives are not arriving, so the receiver has to reconnect.
   */
  record Greeting(Introduction introduction) implements PeerMessage {}

  /** The greeting was accepted and recorded on disk. Introduces the responding member. */
  record Welcome(Introduction introduction) implements PeerMessage {}

  /**
   * The greeting was refused. This concerns only a process with the given incarnation and boot.
   *
   * @param incarnation the incarnation that was refused
   * @param boot the boot that was refused
   * @param text the reason for the log
   * @param data what the sender holds
   * @param standing the side of the sender, if that has removed the receiver
   */
  record Refused(
      Incarnation incarnation,
      Boot boot,
      IdentityRefusal why,
      String text,
      Optional<Holdings> data,
      Optional<Standing> standing)
      implements PeerMessage {
    public Refused(Incarnation incarnation, Boot boot, IdentityRefusal why, String text) {
      this(incarnation, boot, why, text, Optional.empty(), Optional.empty());
    }

    /**
     * Whether the receiver can judge which side is right. Only releases before 1.7.0 leave the
     * evidence out, and their refusals must stop no member.
     */
    boolean hasEvidence() {
      return data.isPresent() && (why != IdentityRefusal.REMOVED || standing.isPresent());
    }
  }

  /** Tells a peer where the sender stands in a dispute, or how its directory was used. */
  record Note(HandshakeNote note) implements PeerMessage {}

  /**
   * A part of an encoded {@link RaftMessage} too large for one frame of the ordinary lane.
   *
   * @param transmission identifies the message among those of the sender's boot
   * @param part index of this piece, from 0
   */
  record Piece(long transmission, int part, int parts, Bytes bytes) implements PeerMessage {
    public Piece {
      require(part >= 0 && part < parts, "invalid message part %d of %d", part, parts);
    }
  }

  /**
   * Offers a snapshot, which the receiver may then fetch.
   *
   * @param sizeBytes size of the transferable part of its file
   * @param crc32c checksum of those bytes
   * @param term the term of the sender, in which everything in the snapshot is committed
   */
  record SnapshotOffer(SnapshotMeta meta, long sizeBytes, int crc32c, long term)
      implements PeerMessage {
    /** Describes a file, whichever member sends it. The term is that of its last entry. */
    public SnapshotOffer(SnapshotMeta meta, long sizeBytes, int crc32c) {
      this(meta, sizeBytes, crc32c, meta.position().term());
    }

    /** Returns this offer as a member in {@code senderTerm} sends it. */
    public SnapshotOffer inTerm(long senderTerm) {
      return new SnapshotOffer(meta, sizeBytes, crc32c, Math.max(term, senderTerm));
    }

    SnapshotOffer withoutSender() {
      return new SnapshotOffer(meta, sizeBytes, crc32c);
    }
  }

  /** Asks for the bytes of a snapshot from {@code offset} on, at most a chunk. */
  record FetchChunk(LogPosition snapshot, long offset) implements PeerMessage {}

  record Chunk(LogPosition snapshot, long offset, Bytes bytes) implements PeerMessage {}

  /** The requested snapshot no longer exists. The receiver has to wait for another offer. */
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
   * @param revision the revision of the store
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

  /**
   * Tells how far the sender needs the history to be compacted.
   *
   * @param asks whether the receiver is to respond with its own need
   * @param revision 0 if the sender has room for the whole history
   */
  record CompactionNeed(boolean asks, long revision) implements PeerMessage {}

  /**
   * The alarms of the sender.
   *
   * @param diskFull whether the disk has less free space than its reserve
   * @param noSpace whether the alarm NOSPACE is raised, for the disk, the quota or the heap
   * @param corrupt whether the alarm CORRUPT is raised
   * @param disputed whether it is raised because no majority agrees
   */
  record AlarmReport(boolean diskFull, boolean noSpace, boolean corrupt, boolean disputed)
      implements PeerMessage {
    public static final AlarmReport NONE = new AlarmReport(false, false, false);

    public AlarmReport(boolean diskFull, boolean noSpace, boolean corrupt) {
      this(diskFull, noSpace, corrupt, false);
    }
  }

  /** Tells a peer how well the sender works. It is sent only on {@link PeerStreams}. */
  record FitnessReport(Fitness fitness) implements PeerMessage {}

  /** Release 1.7.0 sends this in addition while it lacks its leader's report. It is dropped. */
  record BriefFitness(boolean fit) implements PeerMessage {}

  /**
   * Asks for values that are damaged at the sender. Members send it only when all of them read
   * command version 7.
   *
   * @param id identifies the response
   * @param offset the first byte to send; above 0 only for a single value that exceeds a response
   */
  record ValueRequest(long id, long offset, List<ValueName> names) implements PeerMessage {
    public ValueRequest {
      names = List.copyOf(names);
    }
  }

  /**
   * The response to a {@link ValueRequest}.
   *
   * @param values for each name, as many bytes as fit; none if the sender lacks a sound copy
   */
  record ValueResponse(long id, List<Bytes> values) implements PeerMessage {
    public ValueResponse {
      values = List.copyOf(values);
    }
  }
}
