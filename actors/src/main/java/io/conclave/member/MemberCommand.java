package io.conclave.member;

import io.conclave.base.MemberUnfit;
import io.conclave.keyspace.KeySpaceActor;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.member.peer.SnapshotTransferActor;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.MemberId;
import java.util.Optional;

/**
 * The protocol of the {@link RaftMember} actor. These messages never cross the network. Replies of
 * other actors are wrapped by message adapters, which put them directly into the member's mailbox.
 */
sealed interface MemberCommand {
  /** The messages that every role handles in the same way. */
  sealed interface Common extends MemberCommand {}

  /** The messages that only a leader handles. They may arrive late, and other roles drop them. */
  sealed interface ForLeader extends MemberCommand {}

  /** Fails all pending requests and stops the member. The supervisor sends it. */
  record Stop() implements Common {}

  /** The timer of the Raft core has fired. */
  record Tick() implements Common {}

  /** Carries out the effects of all messages that were ahead of this one in the mailbox. */
  record Flush() implements Common {}

  /** Client requests are waiting in {@link MemberAccess}. */
  record RequestsQueued() implements Common {}

  /** A handshake message, or an envelope that arrived on {@link PeerLane#MEMBER}. */
  record FromPeer(PeerEnvelope envelope) implements Common {}

  /** An envelope that arrived on {@link PeerLane#BULK}. */
  record BulkFromPeer(PeerEnvelope envelope) implements Common {}

  record FromJournal(Journal.Reply reply) implements Common {}

  record FromKeySpace(KeySpaceActor.Applied applied) implements Common {}

  /** A task of the {@link AgreementWorker} has ended; its callback needs the member's thread. */
  record CheckTaskEnded(Runnable callback) implements Common {}

  /** An attempt to save the identities of the peers has ended. */
  record PinsSaved(boolean durable) implements Common {}

  /** A snapshot from another member is on disk and verified. */
  record SnapshotReceived(SnapshotOffer offer) implements Common {}

  /** A snapshot from another member is too new for this program or too large for its heap. */
  record SnapshotUnusable(MemberUnfit cause) implements Common {}

  /**
   * The lookup of a snapshot file for a follower has ended. A member that has stepped down in the
   * meantime must handle it too, or it would never start another lookup for that follower.
   *
   * @param offer empty if the file is missing or damaged
   */
  record SnapshotFound(Optional<SnapshotOffer> offer, MemberId to) implements Common {}

  /** A part of the backlog was read, or is lost. */
  record FromBacklog(Input.BacklogRead result) implements Common {}

  /** A follower has fetched a chunk of a snapshot, so the offer need not be repeated. */
  record ChunkFetched(MemberId by) implements ForLeader {}

  /** The expiry scheduler has found that a Sync is due. */
  record SyncDue() implements ForLeader {}

  /** Translates a report of a snapshot transfer into this protocol. */
  static MemberCommand of(SnapshotTransferActor.Report report) {
    return switch (report) {
      case SnapshotTransferActor.Received(SnapshotOffer offer) -> new SnapshotReceived(offer);
      case SnapshotTransferActor.Fetched(MemberId peer) -> new ChunkFetched(peer);
      case SnapshotTransferActor.Unusable(MemberUnfit cause) -> new SnapshotUnusable(cause);
    };
  }
}
