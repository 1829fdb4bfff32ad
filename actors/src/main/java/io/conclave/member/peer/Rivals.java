package io.conclave.member.peer;

import io.conclave.member.peer.HandshakeNote.Rivalry;
import io.conclave.member.recovery.Ancestry;
import io.conclave.member.recovery.DirectoryRules.Claim;
import io.conclave.member.recovery.DirectoryRules.Evidence;
import io.conclave.member.recovery.Standing;
import io.conclave.member.recovery.Takeover;
import io.conclave.member.recovery.TakeoverRules;
import io.conclave.member.recovery.TakeoverTracker;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Applies the {@link TakeoverRules} to the other sides that a member meets after a forced start.
 *
 * <p>A member yields only to a {@link Rivalry} note. Its sender has then seen this side's store
 * index, and can jump past it. The two sides never both yield: each reports only the writes that it
 * has committed, and yields only if it has none under way. While a conflict is {@link
 * TakeoverRules#isUndecided undecided}, the notes only make it known.
 *
 * <p>Time is counted in ticks of {@link PeerHandshakes}. Not thread-safe.
 */
final class Rivals {
  private final MemberId self;
  private final Acceptances peers;
  private final Disputes disputes;
  private final Supplier<Evidence> own;
  private final Ancestry ancestry;
  private final TakeoverTracker takeovers;
  private final Map<MemberId, Rival> byMember = new TreeMap<>();

  /** The addresses at which rivals may run, each with the tick of the last sign. */
  private final Map<String, Long> addresses = new TreeMap<>();

  /** The note to which this member has yielded, which the rest of its side must get too. */
  private Optional<Rivalry> defeat = Optional.empty();

  /** The last side whose removal of this member stands. */
  private Optional<Standing> remover = Optional.empty();

  private long indexToPass;

  /**
   * The last tick in which the members that this side has removed reported an undecided conflict.
   */
  private long contestedAt = Acceptances.NEVER;

  private record Rival(Standing theirs, boolean isMutual, long heardAt) {}

  Rivals(
      MemberId self,
      Acceptances peers,
      Disputes disputes,
      Supplier<Evidence> own,
      Ancestry ancestry,
      TakeoverTracker takeovers) {
    this.self = self;
    this.peers = peers;
    this.disputes = disputes;
    this.own = own;
    this.ancestry = ancestry;
    this.takeovers = takeovers;
  }

  /** Returns the standing to report. */
  Standing standing() {
    return standing(peers.hasQuorum());
  }

  /** A member that has just started does not hold its missing quorum against itself. */
  private Standing hopefulStanding() {
    return standing(!peers.lacksQuorum());
  }

  private Standing standing(boolean hasQuorum) {
    Optional<Takeover> takeover = takeovers.current();
    Membership membership = peers.membership();
    return new Standing(
        self,
        takeover.map(known -> known.withoutEntriesAfter(0)),
        own.get().mark(ancestry).orElse(Ancestry.Mark.UNKNOWN),
        own.get().newest().wallMillis(),
        membership.voters().size(),
        hasQuorum,
        takeover.flatMap(known -> membership.member(known.member())).isPresent(),
        takeovers.jumpedIndex());
  }

  /**
   * Records a side that has removed this member. Returns whether the removal is mutual, and so is
   * no matter for the {@link Disputes}.
   */
  boolean removedBy(Standing theirs, Set<MemberId> removed) {
    boolean isMutual = TakeoverRules.isMutual(standing(), theirs, removed::contains);
    if (isMutual || TakeoverRules.isRevocable(standing(), theirs)) {
      record(theirs, isMutual);
    } else {
      byMember.remove(theirs.member());
      remover = Optional.of(theirs);
    }
    return isMutual;
  }

  /** Whether the other side was forced from this side's log, whichever member speaks for it. */
  boolean hasPartedFrom(Standing theirs) {
    return TakeoverRules.isForcedFrom(standing(), ancestry, theirs);
  }

  /** Returns the claim of this member against a removal, or empty if the removal stands. */
  Optional<Claim> contest(PeerMessage.Refused removal) {
    if (removal.why() != IdentityRefusal.REMOVED || disputes.isRemovedForGood()) {
      return Optional.empty();
    }
    Standing hopeful = hopefulStanding();
    boolean isVoter = peers.membership().isVoter(self);
    return removal
        .standing()
        .filter(theirs -> TakeoverRules.isRevocable(hopeful, theirs))
        .flatMap(theirs -> TakeoverRules.contest(hopeful, own.get(), isVoter, theirs));
  }

  void received(Rivalry note) {
    if (standing().hasTakeoverOf(note.addressee())) {
      // The sender may have met a member of this side that has a write which this one has missed.
      note.addressee().takeover().filter(Takeover::isWritten).ifPresent(takeovers::merge);
    }
    Standing mine = standing();
    Standing theirs = note.sender();
    boolean isForMySide =
        note.addressee().member().equals(self)
            || (mine.takeover().isPresent() && mine.hasTakeoverOf(note.addressee()));
    if (!isForMySide) {
      // This member may lead, and may not have met that side itself.
      boolean isMutual = note.isMutual() || !mine.hasTakeoverOf(theirs);
      Stream.of(theirs, note.addressee()).forEach(side -> passIfBeaten(side, isMutual));
    } else if (!note.isMutual() && TakeoverRules.isUndecided(theirs, mine)) {
      contestedAt = peers.now();
      passIfBeaten(theirs, false);
    } else if (TakeoverRules.prevails(theirs, hopefulStanding(), note.isMutual())) {
      if (mayYield(note.isMutual()) && defeat.isEmpty()) {
        defeat = Optional.of(new Rivalry(theirs, mine, note.isMutual()));
        disputes.yieldTo(
            Stream.concat(
                    Stream.of(theirs.member()), theirs.takeover().map(Takeover::member).stream())
                .filter(member -> !member.equals(self))
                .distinct()
                .toList());
      }
    } else if (note.isMutual()) {
      record(theirs, true);
    } else {
      passIfBeaten(theirs, false);
    }
  }

  /**
   * A write in doubt may still commit, or may have been acknowledged before a crash. A missing
   * quorum can return, so it counts only where the other side has removed this one too.
   */
  boolean mayYield(boolean isMutual) {
    return isMutual
        ? !takeovers.isInDoubt() || peers.lacksQuorum()
        : !takeovers.isInDoubt() && takeovers.current().filter(Takeover::isWritten).isEmpty();
  }

  /** Whether this member's side and another one both keep running, until a quorum returns. */
  boolean isInConflict() {
    return peers.isRecent(contestedAt) || byMember.values().stream().anyMatch(this::isUndecided);
  }

  private boolean isUndecided(Rival rival) {
    return !rival.isMutual() && TakeoverRules.isUndecided(standing(), rival.theirs());
  }

  private void record(Standing theirs, boolean isMutual) {
    if (byMember.size() < Pins.MEMBERS_MAX || byMember.containsKey(theirs.member())) {
      byMember.put(theirs.member(), new Rival(theirs, isMutual, peers.now()));
    }
    if (isMutual) {
      passIfBeaten(theirs, true);
    }
  }

  private void passIfBeaten(Standing theirs, boolean isMutual) {
    if (TakeoverRules.prevails(standing(), theirs, isMutual)
        && (isMutual || !TakeoverRules.isUndecided(standing(), theirs))) {
      indexToPass = Math.max(indexToPass, theirs.jumpedIndex());
    }
  }

  /** Records an address that may belong to another side, and that no member here may have. */
  void seenAt(String address) {
    if (addresses.size() < Pins.MEMBERS_MAX || addresses.containsKey(address)) {
      addresses.put(address, peers.now());
    }
  }

  void tick() {
    byMember.values().removeIf(rival -> !peers.isRecent(rival.heardAt()));
    addresses.values().removeIf(tick -> !peers.isRecent(tick));
    byMember.values().stream()
        .filter(rival -> !rival.isMutual() && disputes.overrules(rival.theirs().member()))
        .forEach(rival -> passIfBeaten(rival.theirs(), false));
  }

  /** Whether {@code objector} gets a {@link Rivalry} in place of a {@code RemovalOverruled}. */
  boolean has(MemberId objector) {
    return byMember.containsKey(objector);
  }

  List<Rivalry> notes() {
    List<Rivalry> notes = new ArrayList<>(defeat.stream().toList());
    if (indexToPass > 0 && disputes.stop().isPresent()) {
      // This side has jumped past a third one. Without a quorum, it cannot prevail by this note.
      remover
          .filter(theirs -> theirs.takeover().filter(Takeover::isWritten).isPresent())
          .ifPresent(theirs -> notes.add(new Rivalry(standing(false), theirs, false)));
    }
    if (!disputes.mustNotWrite()) {
      for (Rival rival : byMember.values()) {
        Standing theirs = rival.theirs();
        if (isUndecided(rival) && theirs.takeover().orElseThrow().isWritten()) {
          // This note only makes the conflict known, so it claims no quorum.
          notes.add(new Rivalry(standing(false), theirs, false));
        } else if (rival.isMutual() || disputes.overrules(theirs.member())) {
          notes.add(new Rivalry(standing(), theirs, rival.isMutual()));
        }
      }
    }
    return notes;
  }

  Set<String> addresses() {
    return addresses.keySet();
  }

  /** Returns the highest store index of a side that yields to this one, or 0. */
  long indexToPass() {
    return indexToPass;
  }
}
