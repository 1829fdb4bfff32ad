package io.conclave.member.peer;

import io.conclave.member.peer.PeerMessage.Refused;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Decides who has to stop when one member refuses another (architecture, "Peers"). A refusal only
 * shows that two data directories don't belong together. The refusing member may be the stale one,
 * so the side with a quorum continues.
 *
 * <p>Time is counted in ticks of {@link PeerHandshakes}. Not thread-safe.
 */
final class Disputes {
  /** How long a message counts as a sign that its sender runs. */
  private static final int RECENT_TICKS = 3;

  /** How long refused peers must keep running to show that they accept each other. */
  private static final int OUTLAST_TICKS = 5;

  /** How long a refusing peer gets to find the quorum that this member has found. */
  private static final int ABSTAIN_TICKS = 10;

  private final MemberId self;

  /** The last tick in which each peer showed that it and this member accept each other. */
  private final Map<MemberId, Long> agreedAt = new TreeMap<>();

  private final Map<MemberId, RefusedBoot> refused = new TreeMap<>();

  /** The peers that refuse this member, each with the remaining ticks of abstention. */
  private final Map<MemberId, Integer> refusing = new TreeMap<>();

  /** The proofs of a loss whose senders were heard only while this member had no quorum. */
  private final Map<MemberId, Refused> uncontested = new TreeMap<>();

  private Membership membership = Membership.EMPTY;
  private long now;

  /** A boot that this member refuses, with the ticks of the first and the last refusal. */
  private record RefusedBoot(Boot boot, long first, long last) {}

  Disputes(MemberId self) {
    this.self = self;
  }

  void configured(Membership inForce) {
    membership = inForce;
    agreedAt.keySet().removeAll(inForce.removed());
    refusing.keySet().removeAll(inForce.removed());
    uncontested.keySet().removeAll(inForce.removed());
  }

  void tick() {
    now++;
    if (hasQuorumSince(0)) {
      refusing.replaceAll((peer, ticks) -> Math.max(0, ticks - 1));
    }
  }

  /** Records that {@code peer} and this member accept each other. */
  void agreed(MemberId peer) {
    agreedAt.put(peer, now);
    refusing.remove(peer);
    uncontested.remove(peer);
  }

  /**
   * Records that this member refuses a boot of {@code peer}, and returns whether a quorum confirms
   * that. Only messages that come a whole tick after the first refusal count, because a process
   * that was paused still finds messages of peers that have been replaced since.
   */
  boolean refuse(MemberId peer, Boot boot) {
    RefusedBoot before = refused.get(peer);
    long first = before != null && before.boot().equals(boot) ? before.first() : now;
    if (before == null && refused.size() >= Pins.MEMBERS_MAX) {
      refused.keySet().retainAll(membership.members().keySet());
    }
    refused.put(peer, new RefusedBoot(boot, first, now));
    return hasQuorumSince(first + 2);
  }

  /**
   * Records that {@code peer} refuses this member, and returns whether too few voters are left with
   * which it could form a quorum.
   */
  boolean refusedBy(MemberId peer, Refused refusal) {
    agreedAt.remove(peer);
    if (refusing.size() < Pins.MEMBERS_MAX && !refusing.containsKey(peer)) {
      refusing.put(peer, ABSTAIN_TICKS);
      if (refusal.why().provesLoss()) {
        uncontested.put(peer, refusal);
      }
    }
    if (hasQuorumSince(0)) {
      uncontested.remove(peer);
    }
    return !membership.voters().isEmpty()
        && !isQuorum(
            voter -> voter.equals(self) || !refusing.containsKey(voter) && !isRefused(voter));
  }

  /**
   * Whether this member must stay out of elections. If it has really lost entries, its vote could
   * elect a peer that lacks them too and knows nothing of the loss.
   */
  boolean abstains() {
    return !uncontested.isEmpty() || refusing.values().stream().anyMatch(ticks -> ticks > 0);
  }

  /**
   * Returns a proof of a loss that ends this member, with its sender. That peer fell silent before
   * a quorum ran, so the lack of a confirmation does not show that it was the stale one.
   */
  Optional<Map.Entry<MemberId, Refused>> standingRefusal() {
    return uncontested.entrySet().stream()
        .filter(refusal -> refusing.get(refusal.getKey()) == 0)
        .findFirst();
  }

  /** Returns the majority that keeps running although this member refuses it, or no members. */
  List<MemberId> opposingMajority() {
    return isQuorum(this::outlastsRefusal)
        ? membership.voters().stream().filter(this::outlastsRefusal).toList()
        : List.of();
  }

  private boolean outlastsRefusal(MemberId peer) {
    RefusedBoot boot = refused.get(peer);
    return isRefused(peer)
        && boot.last() - boot.first() >= OUTLAST_TICKS
        && now - boot.last() <= RECENT_TICKS;
  }

  /** A refused copy does not count against a member whose original is in contact. */
  private boolean isRefused(MemberId peer) {
    return refused.containsKey(peer)
        && !hasAgreedSince(peer, refused.get(peer).last() - RECENT_TICKS);
  }

  private boolean hasQuorumSince(long tick) {
    return isQuorum(voter -> hasAgreedSince(voter, Math.max(tick, now - RECENT_TICKS)));
  }

  private boolean hasAgreedSince(MemberId member, long tick) {
    return member.equals(self) || agreedAt.getOrDefault(member, Long.MIN_VALUE) >= tick;
  }

  private boolean isQuorum(Predicate<MemberId> counts) {
    return membership.voters().stream().filter(counts).count() >= membership.quorum();
  }
}
