package io.conclave.member.peer;

import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Records with which peers this member agrees, and which it refuses. Two members agree if each
 * accepts the other's directory.
 *
 * <p>Time is counted in ticks of {@link PeerHandshakes}. Not thread-safe.
 */
final class Acceptances {
  static final long NEVER = Long.MIN_VALUE;

  /** How long a message counts as a sign that its sender runs. */
  private static final int RECENT_TICKS = 3;

  private final MemberId self;

  /** The last tick in which each peer showed that it agrees with this member. */
  private final Map<MemberId, Long> agreedAt = new TreeMap<>();

  private final Map<MemberId, RefusedBoot> refused = new TreeMap<>();
  private Membership membership = Membership.EMPTY;
  private long now;

  /** A boot that this member refuses, with the ticks of the first and the last refusal. */
  private record RefusedBoot(Boot boot, long first, long last) {}

  Acceptances(MemberId self) {
    this.self = self;
  }

  void configured(Membership inForce) {
    membership = inForce;
  }

  Membership membership() {
    return membership;
  }

  void tick() {
    now++;
  }

  long now() {
    return now;
  }

  boolean isRecent(long tick) {
    return tick >= now - RECENT_TICKS;
  }

  void agreed(MemberId peer) {
    agreedAt.put(peer, now);
  }

  void endAgreement(MemberId peer) {
    agreedAt.remove(peer);
  }

  boolean hasQuorum() {
    return isQuorum(this::agreesWith);
  }

  /** Whether this member has no quorum, although it has had the time to greet its peers. */
  boolean lacksQuorum() {
    return !isRecent(0) && !hasQuorum();
  }

  boolean agreesWith(MemberId peer) {
    return hasAgreedSince(peer, now - RECENT_TICKS);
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
    return isQuorum(voter -> hasAgreedSince(voter, Math.max(first + 2, now - RECENT_TICKS)));
  }

  boolean refuses(MemberId peer) {
    return refusalOf(peer).isPresent();
  }

  boolean refuses(MemberId peer, Boot boot) {
    return refusalOf(peer).filter(known -> known.boot().equals(boot)).isPresent();
  }

  /** Returns the peers that run although this member refuses them. */
  Stream<MemberId> runningRefused() {
    return refused.keySet().stream()
        .filter(peer -> refusalOf(peer).filter(known -> isRecent(known.last())).isPresent());
  }

  /** Whether a member was refused, and has not returned with its right directory. */
  boolean missesRefusedMember() {
    return refused.entrySet().stream()
        .anyMatch(each ->
            membership.member(each.getKey()).isPresent()
                && !agreesWith(each.getKey())
                && !hasAgreedSince(each.getKey(), each.getValue().last() + 1));
  }

  boolean isQuorum(Predicate<MemberId> counts) {
    return membership.voters().stream().filter(counts).count() >= membership.quorum();
  }

  /** A refused copy does not count against a member whose original is in contact. */
  private Optional<RefusedBoot> refusalOf(MemberId peer) {
    return Optional.ofNullable(refused.get(peer))
        .filter(known -> !hasAgreedSince(peer, known.last() - RECENT_TICKS));
  }

  private boolean hasAgreedSince(MemberId member, long tick) {
    return member.equals(self) || agreedAt.getOrDefault(member, NEVER) >= tick;
  }
}
