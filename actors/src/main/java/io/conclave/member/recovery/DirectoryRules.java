package io.conclave.member.recovery;

import io.conclave.member.recovery.Holdings.LastChange;
import java.util.Optional;

/**
 * Decides what a member does when a peer, the <em>objector</em>, refuses its data directory. A
 * refusal only shows that two directories do not belong together, so their data decides which one
 * is right. ADR 18 explains the rules.
 */
public final class DirectoryRules {
  private DirectoryRules() {}

  /** The kinds of refusal. */
  public enum Objection {
    /** The objector knows this member with another directory. */
    OTHER_DIRECTORY,
    /** The objector has seen a later state of this very directory. */
    OLDER_STATE,
    /** The cluster of the objector has removed this member. */
    REMOVED,
    /** The cluster of the objector never had this member. */
    NOT_A_MEMBER
  }

  /**
   * The clients' data that a member holds.
   *
   * @param wroteSinceStart whether it has stored a client's write from the term of a running
   *     leader, which is known without clocks
   * @param servedSinceStart whether it has data, and has stored any entry of such a term
   * @param inherited the place of the newest write, if that precedes the last forced start
   */
  public record Evidence(
      Holdings data,
      boolean wroteSinceStart,
      boolean servedSinceStart,
      Optional<Ancestry.Mark> inherited) {
    /** Returns the place of the newest write, or empty if the directory has no writes. */
    public Optional<Ancestry.Mark> mark(Ancestry ancestry) {
      return ancestry.markOf(data).map(own -> inherited.orElse(own));
    }

    public NewestWrite newest() {
      return data.newest();
    }
  }

  /**
   * What a member has seen of its objector.
   *
   * @param isTrusted whether the member accepts the objector's directory
   * @param sharedLog whether that directory, or the forced one from which it stems, has had entries
   *     of the member's cluster
   * @param wroteApart whether the member stored its newest write after a start that followed the
   *     last of these entries
   * @param contest the member's claim against a removal that the {@link TakeoverRules} may revoke
   */
  public record Contact(
      boolean isTrusted, boolean sharedLog, boolean wroteApart, Optional<Claim> contest) {
    public static final Contact NONE = new Contact(false, false, false, Optional.empty());
  }

  /** How the data of a refused member relates to that of its objector. */
  public enum Claim {
    /** The member has no writes of its own, and the objector may have some that it lacks. */
    BEHIND,
    /** Both have the same writes, or none. */
    EQUAL,
    /** The member was restored or has writes of its own, and so may the objector. */
    OWN_DATA,
    /** The member has data, and the objector has none, or only older writes. */
    AHEAD
  }

  /**
   * Where the other members stand.
   *
   * @param objectorRuns whether the objector has repeated its refusal in the last seconds
   * @param quorumIsRefused whether the objector refuses a running quorum of which none is behind
   * @param othersMayHaveWritten whether a quorum is left without the objectors and the members that
   *     are behind. Otherwise the refused side cannot have committed a write
   */
  public record Sides(
      boolean objectorRuns, boolean quorumIsRefused, boolean othersMayHaveWritten) {}

  /** What the refused member does. */
  public enum Action {
    CONTINUE,
    /** It continues, and asks the objector to stop. */
    OVERRULE,
    /** It does not vote while the objector runs. */
    DEFER,
    /** It does not vote, even after a restart. */
    ABSTAIN,
    /** It abstains, and ends its process. */
    YIELD;

    public boolean votes() {
      return this == CONTINUE || this == OVERRULE;
    }

    public boolean outlastsRestart() {
      return this == ABSTAIN || this == YIELD;
    }
  }

  /**
   * Compares the data of a refused member with that of its objector.
   *
   * @param theirs empty if the objector has not refused this process. It is then taken to have
   *     newer data, unless this member is serving
   */
  public static Claim claim(
      Objection objection, Evidence own, Optional<Holdings> theirs, Contact contact) {
    boolean haveSameFounders = objection != Objection.NOT_A_MEMBER;
    if (theirs.filter(data -> own.data().repeatsRestoreOf(data, haveSameFounders)).isPresent()) {
      return Claim.BEHIND;
    }
    if (objection == Objection.REMOVED) {
      return contact.contest().orElseGet(() -> claimAgainstRemoval(own, theirs, contact));
    }
    if (objection != Objection.OLDER_STATE && own.newest().exists()) {
      return theirs
              .filter(data ->
                  !data.newest().exists() || data.repeatsRestoreOf(own.data(), haveSameFounders))
              .isPresent()
          ? Claim.AHEAD
          : Claim.OWN_DATA;
    }
    return compareWrites(own, theirs.map(Holdings::newest), contact);
  }

  /**
   * Returns the claim while only a stored refusal is known. A removed member and a repeated restore
   * have data, but must not form a cluster while the objector is out of reach.
   */
  public static Claim claimAfterRestart(Objection objection, Evidence own) {
    return objection == Objection.REMOVED || own.data().isOnlyRestoredByFlags()
        ? Claim.BEHIND
        : claim(objection, own, Optional.empty(), Contact.NONE);
  }

  private static Claim claimAgainstRemoval(
      Evidence own, Optional<Holdings> theirs, Contact contact) {
    if (own.data().lastChange() == LastChange.RESTORE
        || (theirs.isEmpty() && own.newest().exists())) {
      return Claim.OWN_DATA;
    }
    Claim claim = compareWrites(own, theirs.map(Holdings::newest), contact);
    return claim == Claim.AHEAD ? Claim.OWN_DATA : claim;
  }

  /**
   * A later time alone proves no write of its own, because a clock may have been set back since.
   */
  private static Claim compareWrites(Evidence own, Optional<NewestWrite> theirs, Contact contact) {
    if (theirs
        .filter(own.newest()::isAfter)
        .filter(write -> contact.wroteApart() || own.newest().index() > write.index())
        .isPresent()) {
      return Claim.AHEAD;
    }
    if (theirs.isPresent() ? own.wroteSinceStart() : own.servedSinceStart()) {
      return Claim.OWN_DATA;
    }
    return theirs.equals(Optional.of(own.newest())) ? Claim.EQUAL : Claim.BEHIND;
  }

  /** Returns what a refused member does as long as no quorum expels it. */
  public static Action action(Objection objection, Claim claim, Sides sides) {
    if (claim == Claim.BEHIND) {
      // If the others have written, they need this member for their quorum once it has caught up.
      return sides.objectorRuns() && !sides.othersMayHaveWritten() ? Action.YIELD : Action.ABSTAIN;
    }
    if (sides.quorumIsRefused()) {
      return Action.OVERRULE;
    }
    if (objection == Objection.NOT_A_MEMBER || objection == Objection.REMOVED) {
      return Action.CONTINUE; // the objector's side does not count a vote under this id
    }
    if (claim == Claim.EQUAL) {
      return Action.ABSTAIN; // the earlier directory may have voted in the same term
    }
    return sides.objectorRuns() ? Action.DEFER : Action.CONTINUE;
  }

  /**
   * Whether a refusal counts toward the majority that stops a member. If a trusted objector has
   * seen a later state of the member, a newer write that a quorum lacks was never committed.
   */
  public static boolean mayExpel(Objection objection, Claim claim, Contact contact) {
    return contact.contest().isEmpty()
        && (claim != Claim.AHEAD || (objection == Objection.OLDER_STATE && contact.isTrusted()));
  }

  /**
   * Whether one objector stands for a quorum. A removal was committed, so it needs no second
   * confirmation, unless it may stem from an earlier cluster with the same ids.
   */
  public static boolean isConclusive(Objection objection, Contact contact) {
    return objection == Objection.REMOVED && contact.sharedLog();
  }
}
