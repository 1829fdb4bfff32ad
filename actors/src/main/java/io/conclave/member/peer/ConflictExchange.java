package io.conclave.member.peer;

import io.conclave.member.recovery.Conflict;
import io.conclave.member.recovery.Conflicts;
import io.conclave.raft.core.MemberId;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Finds the {@link Conflicts} in a member's handshakes, and shares them with the peers on its side.
 * Not thread-safe.
 */
final class ConflictExchange {
  private final Conflicts conflicts;
  private final Acceptances peers;
  private final Disputes disputes;
  private final Consumer<HandshakeNote> sendToAll;

  ConflictExchange(
      Conflicts conflicts,
      Acceptances peers,
      Disputes disputes,
      Consumer<HandshakeNote> sendToAll) {
    this.conflicts = conflicts;
    this.peers = peers;
    this.disputes = disputes;
    this.sendToAll = sendToAll;
  }

  /** Records the newest write of a peer, if that peer is on another side. */
  void peerHolds(Origin sender, Conflict theirs) {
    if (disputes.isRival(sender.member(), theirs.address())) {
      found(theirs.asCommitted()); // this side's elections may have lost writes

    } else if (peers.refuses(sender.member(), sender.boot())
        || peers.membership().isRemoved(sender.member())) {
      found(theirs);
    }
  }

  void found(Conflict conflict) {
    if (PeerAddress.isAddress(conflict.address())) {
      conflicts.merge(conflict);
    }
  }

  /** Merges the record of a trusted peer, and responds if that peer has missed the settlement. */
  void peerKnows(MemberId peer, Conflict heard) {
    if (peers.agreesWith(peer)
        && (heard.address().isEmpty() || PeerAddress.isAddress(heard.address()))) {
      Conflict known = conflicts.merge(heard);
      if (known.isSettled() && !heard.isSettled()) {
        share(known);
      }
    }
  }

  List<Conflict> giveUp(Predicate<Conflict> chosen) {
    List<Conflict> settled = conflicts.giveUp(chosen);
    settled.forEach(this::share);
    return settled;
  }

  void tick() {
    conflicts.tick();
    conflicts.open().forEach(this::share);
  }

  private void share(Conflict conflict) {
    sendToAll.accept(new HandshakeNote.Knows(conflict));
  }
}
