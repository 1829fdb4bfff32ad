package io.conclave.member.peer;

import io.conclave.member.recovery.DirectoryRules;
import io.conclave.member.recovery.DirectoryRules.Action;
import io.conclave.member.recovery.DirectoryRules.Claim;
import io.conclave.member.recovery.DirectoryRules.Evidence;
import io.conclave.member.recovery.DirectoryRules.Objection;
import io.conclave.member.recovery.DirectoryRules.Sides;
import io.conclave.member.recovery.NewestWrite;
import io.conclave.member.recovery.Wait;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Tracks which members accept and refuse each other, and applies the {@link DirectoryRules} to
 * that.
 *
 * <p>Time is counted in ticks of {@link PeerHandshakes}. Not thread-safe.
 */
final class Disputes {
  /** How long a message counts as a sign that its sender runs. */
  private static final int RECENT_TICKS = 3;

  private static final long NEVER = Long.MIN_VALUE;

  private final MemberId self;
  private final Supplier<Evidence> own;

  /** The last tick in which each peer showed that it and this member accept each other. */
  private final Map<MemberId, Long> agreedAt = new TreeMap<>();

  private final Map<MemberId, RefusedBoot> refused = new TreeMap<>();
  private final Map<MemberId, Witness> witnesses = new TreeMap<>();

  /** The peers that have reported that they are refused, and have no writes of their own. */
  private final Set<MemberId> behind = new TreeSet<>();

  private Optional<Stop> expelled = Optional.empty();
  private Membership membership = Membership.EMPTY;
  private long overruledAt = NEVER;
  private long now;

  /** A boot that this member refuses, with the ticks of the first and the last refusal. */
  private record RefusedBoot(Boot boot, long first, long last) {}

  /** A peer that refuses this member. */
  private final class Witness {
    private final MemberId id;

    /** The last tick in which each peer reported that this witness refuses it too. */
    private final Map<MemberId, Long> sharedAt = new TreeMap<>();

    private Testimony testimony;
    private long heardAt = NEVER;
    private boolean isTrusted;
    private boolean isOverruled;
    private boolean hasYielded;

    private Witness(MemberId id, Testimony testimony) {
      this.id = id;
      this.testimony = testimony;
    }

    private Objection objection() {
      return testimony.why().objection();
    }

    /** A witness with an unknown id has responded at the address of a member, and stands for it. */
    private boolean isStranger() {
      return membership.member(id).isEmpty();
    }

    private Action action() {
      if (hasYielded) {
        return Action.YIELD;
      }
      Claim claim = claim(testimony);
      boolean quorumIsRefused =
          isOverruled
              || isQuorum(
                  voter -> voter.equals(self) || isRecent(sharedAt.getOrDefault(voter, NEVER)));
      return DirectoryRules.action(
          objection(),
          claim,
          new Sides(isRecent(heardAt), quorumIsRefused, othersMayHaveWritten()));
    }

    /** A stored refusal alone never ends a process. */
    private boolean expels() {
      return heardAt != NEVER
          && testimony.why().endsProcess()
          && DirectoryRules.mayExpel(objection(), claim(testimony), isTrusted);
    }

    private Stop stop() {
      return own.get().newest().exists() || objection() == Objection.OLDER_STATE
          ? Stop.refused(id, testimony)
          : Stop.beganEmpty(id, testimony);
    }
  }

  Disputes(MemberId self, Map<MemberId, IdentityRefusal> stored, Supplier<Evidence> own) {
    this.self = self;
    this.own = own;
    stored.forEach(
        (id, why) -> witnesses.put(id, new Witness(id, new Testimony(why, "", Optional.empty()))));
  }

  void configured(Membership inForce) {
    membership = inForce;
    inForce.removed().forEach(this::removed);
  }

  void removed(MemberId member) {
    agreedAt.remove(member);
    witnesses.remove(member);
    behind.remove(member);
  }

  void tick() {
    now++;
    witnesses
        .values()
        .forEach(witness -> witness.isOverruled = witness.action() == Action.OVERRULE);
    if (membership.voters().stream().allMatch(this::agreesWith)) {
      // A member of another cluster has another id, so its successor cannot withdraw its refusal.
      witnesses
          .values()
          .removeIf(
              witness -> !witness.testimony.why().endsProcess() && !isRecent(witness.heardAt));
    }
  }

  /** Records that {@code witness} also refuses {@code peer}, which this member trusts. */
  void shared(MemberId witness, MemberId peer) {
    behind.remove(peer);
    if (witnesses.containsKey(witness) && !witnesses.containsKey(peer)) {
      witnesses.get(witness).sharedAt.put(peer, now);
    }
  }

  void reportedBehind(MemberId peer) {
    behind.add(peer);
    witnesses.values().forEach(witness -> witness.sharedAt.remove(peer));
  }

  void overruledBy(MemberId peer, Boot boot) {
    RefusedBoot known = refused.get(peer);
    if (runningStrangers().anyMatch(peer::equals)
        || (known != null && isRefused(peer) && known.boot().equals(boot))) {
      overruledAt = now;
    }
  }

  /** Records that {@code peer} and this member accept each other. */
  void agreed(MemberId peer) {
    agreedAt.put(peer, now);
    witnesses.remove(peer);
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

  /**
   * Whether a refusal matters that denies this member's place in the cluster. Between the members
   * of a move from etcd, who know each other's ids, such refusals are normal.
   */
  boolean heeds(MemberId peer, Testimony refusal) {
    boolean isOfOtherCluster = !refusal.why().endsProcess() && membership.member(peer).isEmpty();
    return membership.isVoter(self) && (isOfOtherCluster || claim(refusal) == Claim.BEHIND);
  }

  /**
   * Records that {@code peer} refuses this member. It is expelled if a quorum has confirmed that,
   * or if too few voters are left with which it could form one.
   */
  void refusedBy(MemberId peer, Testimony refusal, boolean confirmed, boolean isTrusted) {
    agreedAt.remove(peer);
    Witness witness = witnesses.getOrDefault(peer, new Witness(peer, refusal));
    witness.testimony = refusal;
    witness.heardAt = now;
    witness.isTrusted = isTrusted;
    if (witnesses.size() < Pins.MEMBERS_MAX && !membership.isRemoved(peer)) {
      witnesses.put(peer, witness);
    }
    boolean isAlone = !membership.voters().isEmpty() && !isQuorum(this::mayFormQuorum);
    if (witness.expels() && (confirmed || isAlone)) {
      expelled = Optional.of(witness.stop());
    } else if (witness.action() == Action.YIELD) {
      // A write that arrives while the refusal is being saved must not revoke this.
      witness.hasYielded = true;
      expelled = Optional.of(witness.stop());
    }
  }

  private boolean mayFormQuorum(MemberId voter) {
    Witness witness = witnesses.get(voter);
    return voter.equals(self) || (witness == null ? !isRefused(voter) : !witness.expels());
  }

  /** Returns why the process must end, if it must. */
  Optional<Stop> stop() {
    if (witnesses.isEmpty() && !isRecent(overruledAt)) {
      return expelled;
    }
    List<MemberId> opposing =
        Stream.concat(
                refused.keySet().stream().filter(membership::isVoter).filter(this::runsRefused),
                runningStrangers())
            .toList();
    if (DirectoryRules.witnessStops(
        opposing.size() >= membership.quorum(), isRecent(overruledAt))) {
      return Optional.of(Stop.overruled(opposing));
    }
    return expelled.or(() -> witnesses(Action.YIELD::equals).findFirst().map(Witness::stop));
  }

  /** Whether a write that this member acknowledged now could overrule better data. */
  boolean mustNotWrite() {
    return expelled.isPresent()
        || witnesses.values().stream()
            .anyMatch(
                witness -> isRecent(witness.heardAt) && claim(witness.testimony) == Claim.BEHIND);
  }

  /** Whether no refusal concerns this member, which is cheap to find out. */
  boolean isUndisputed() {
    return witnesses.isEmpty();
  }

  /** Returns the refusals to which this member reacts in one of the given ways. */
  Map<MemberId, IdentityRefusal> refusals(Predicate<Action> reaction) {
    if (witnesses.isEmpty()) {
      return Map.of();
    }
    Map<MemberId, IdentityRefusal> refusals = new TreeMap<>();
    witnesses(reaction).forEach(witness -> refusals.put(witness.id, witness.testimony.why()));
    return refusals;
  }

  /** Returns what the peers need to know for their own decisions. */
  List<HandshakeNote> notes() {
    List<HandshakeNote> notes = new ArrayList<>();
    for (Witness witness : witnesses.values()) {
      if (witness.isOverruled && isRecent(witness.heardAt)) {
        notes.add(new HandshakeNote.Overruled(witness.id));
      }
      if (!witness.hasYielded && claim(witness.testimony) != Claim.BEHIND) {
        notes.add(new HandshakeNote.RefusedToo(witness.id));
      } else if (witness.heardAt != NEVER) {
        notes.add(new HandshakeNote.Behind());
      }
    }
    return notes;
  }

  Set<Wait> waits() {
    Set<Wait> waits = EnumSet.noneOf(Wait.class);
    for (Witness witness : witnesses.values()) {
      if (!witness.action().votes()) {
        waits.add(Wait.REFUSED_BY_PEER);
      } else if (isQuorum(this::agreesWith)
          && witness.testimony.newest().orElse(NewestWrite.SOME).exists()) {
        waits.add(Wait.OVERRULED_PEER);
      } else {
        waits.add(Wait.REFUSES_PEER);
      }
    }
    refused.forEach(
        (peer, boot) -> {
          if (membership.member(peer).isPresent()
              && !agreesWith(peer)
              && !hasAgreedSince(peer, boot.last() + 1)) {
            waits.add(Wait.REFUSES_PEER);
          }
        });
    return waits;
  }

  private Stream<Witness> witnesses(Predicate<Action> reaction) {
    return witnesses.values().stream().filter(witness -> reaction.test(witness.action()));
  }

  private Claim claim(Testimony refusal) {
    return DirectoryRules.claim(refusal.why().objection(), own.get(), refusal.newest());
  }

  private Stream<MemberId> runningStrangers() {
    return witnesses.values().stream()
        .filter(witness -> witness.isStranger() && isRecent(witness.heardAt))
        .map(witness -> witness.id);
  }

  private boolean othersMayHaveWritten() {
    long open =
        membership.voters().stream()
            .filter(
                voter ->
                    !voter.equals(self) && !behind.contains(voter) && !witnesses.containsKey(voter))
            .count();
    long strangers = runningStrangers().count();
    return !membership.isVoter(self) || open - strangers >= membership.quorum();
  }

  private boolean runsRefused(MemberId peer) {
    RefusedBoot known = refused.get(peer);
    return known != null && isRefused(peer) && isRecent(known.last());
  }

  /** A refused copy does not count against a member whose original is in contact. */
  private boolean isRefused(MemberId peer) {
    return refused.containsKey(peer)
        && !hasAgreedSince(peer, refused.get(peer).last() - RECENT_TICKS);
  }

  private boolean isRecent(long tick) {
    return tick >= now - RECENT_TICKS;
  }

  private boolean hasAgreedSince(MemberId member, long tick) {
    return member.equals(self) || agreedAt.getOrDefault(member, NEVER) >= tick;
  }

  private boolean isQuorum(Predicate<MemberId> counts) {
    return membership.voters().stream().filter(counts).count() >= membership.quorum();
  }
}
