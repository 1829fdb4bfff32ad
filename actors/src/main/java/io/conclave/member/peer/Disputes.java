package io.conclave.member.peer;

import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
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

  private final MemberId self;

  /** The last tick in which each peer showed that it and this member accept each other. */
  private final Map<MemberId, Long> agreedAt = new TreeMap<>();

  private final Map<MemberId, RefusedBoot> refused = new TreeMap<>();

  /** The witnesses: the peers that refuse this member. */
  private final Map<MemberId, IdentityRefusal> refusing = new TreeMap<>();

  /** For each witness, the last tick in which each peer reported that it is refused too. */
  private final Map<MemberId, Map<MemberId, Long>> sharedAt = new TreeMap<>();

  /** The witnesses that have turned out to be stale. */
  private final Set<MemberId> overruled = new TreeSet<>();

  /** The witnesses that have refused this boot. A stored refusal alone never ends a process. */
  private final Set<MemberId> heard = new TreeSet<>();

  private boolean hadLeader;
  private Membership membership = Membership.EMPTY;
  private long now;

  /** A boot that this member refuses, with the ticks of the first and the last refusal. */
  private record RefusedBoot(Boot boot, long first, long last) {}

  Disputes(MemberId self, Map<MemberId, IdentityRefusal> stored) {
    refusing.putAll(stored);
    this.self = self;
  }

  void configured(Membership inForce) {
    membership = inForce;
    agreedAt.keySet().removeAll(inForce.removed());
    inForce.removed().forEach(this::withdraw);
  }

  void tick() {
    now++;
    refusing.forEach(
        (witness, why) -> {
          if (refusesQuorum(witness) && (hadLeader || !why.provesLoss())) {
            overruled.add(witness);
          }
        });
  }

  /** Records that this boot has known a leader, so its side may have writes of its own. */
  void sawLeader() {
    hadLeader = true;
  }

  /** Records that {@code witness} also refuses {@code peer}, which this member trusts. */
  void shared(MemberId witness, MemberId peer) {
    if (refusing.containsKey(witness)) {
      sharedAt.computeIfAbsent(witness, unused -> new TreeMap<>()).put(peer, now);
    }
  }

  /** Records that {@code peer} and this member accept each other. */
  void agreed(MemberId peer) {
    agreedAt.put(peer, now);
    withdraw(peer);
  }

  /** Drops the refusal by a peer that has accepted this member or was removed. */
  void withdraw(MemberId witness) {
    refusing.remove(witness);
    heard.remove(witness);
    sharedAt.remove(witness);
    overruled.remove(witness);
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
  boolean refusedBy(MemberId peer, IdentityRefusal why) {
    agreedAt.remove(peer);
    if (refusing.size() < Pins.MEMBERS_MAX && !membership.removed().contains(peer)) {
      refusing.putIfAbsent(peer, why);
      heard.add(peer);
    }
    return !membership.voters().isEmpty()
        && !isQuorum(voter -> voter.equals(self) || (!heard.contains(voter) && !isRefused(voter)));
  }

  Map<MemberId, IdentityRefusal> witnesses() {
    return new TreeMap<>(refusing);
  }

  /**
   * Returns the refusals that keep this member out of elections, however long they last. If it has
   * lost entries, its vote could elect a peer that lacks them too. A removal implies no loss.
   */
  Map<MemberId, IdentityRefusal> standing() {
    Map<MemberId, IdentityRefusal> standing = witnesses();
    standing.keySet().removeAll(overruled);
    standing.values().removeIf(why -> why == IdentityRefusal.REMOVED);
    return standing;
  }

  /** Returns a witness that has exposed a quorum of old copies before they elected a leader. */
  Optional<MemberId> newerThanQuorum() {
    return standing().keySet().stream()
        .filter(heard::contains)
        .filter(this::refusesQuorum)
        .findFirst();
  }

  private boolean refusesQuorum(MemberId witness) {
    Map<MemberId, Long> reports = sharedAt.getOrDefault(witness, Map.of());
    return isQuorum(
        voter ->
            voter.equals(self)
                || reports.getOrDefault(voter, Long.MIN_VALUE) >= now - RECENT_TICKS);
  }

  /** Returns the majority that keeps running although this member refuses it, or no members. */
  List<MemberId> opposingMajority() {
    return isQuorum(this::outlastsRefusal)
        ? membership.voters().stream().filter(this::outlastsRefusal).toList()
        : List.of();
  }

  private boolean outlastsRefusal(MemberId peer) {
    RefusedBoot boot = refused.get(peer);
    return boot != null
        && isRefused(peer)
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
