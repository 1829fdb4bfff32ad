package io.conclave.member.recovery;

import java.util.Optional;

/**
 * Decides what a member does when a peer, the <em>objector</em>, refuses its data directory. A
 * refusal only shows that two directories do not belong together, so their data decides which one
 * is right. The comments name the rows of ADR 18.
 */
public final class DirectoryRules {
  private DirectoryRules() {}

  /** The kinds of refusal. */
  public enum Objection {
    /** The objector knows this member with another directory. */
    OTHER_DIRECTORY,
    /** The objector has seen a later state of this very directory. */
    OLDER_STATE,
    /** The cluster of the objector has no such member. */
    NOT_A_MEMBER
  }

  /**
   * The clients' data that a member holds.
   *
   * @param wroteSinceStart whether it has stored a client's write from the term of a running
   *     leader, which is known without clocks
   * @param servedSinceStart whether it has data, and has stored any entry of such a term
   */
  public record Evidence(NewestWrite newest, boolean wroteSinceStart, boolean servedSinceStart) {}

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
   * @param theirs empty if the objector runs release 1.1.0 or older, or has not been heard since
   *     this member's start. It is then taken to have newer data, unless this member is serving
   */
  public static Claim claim(Objection objection, Evidence own, Optional<NewestWrite> theirs) {
    if (objection != Objection.OLDER_STATE && own.newest().exists()) {
      return theirs.equals(Optional.of(NewestWrite.NONE)) ? Claim.AHEAD : Claim.OWN_DATA;
    }
    if (theirs.filter(own.newest()::isAfter).isPresent()) {
      return Claim.AHEAD;
    }
    if (theirs.isPresent() ? own.wroteSinceStart() : own.servedSinceStart()) {
      return Claim.OWN_DATA;
    }
    return theirs.equals(Optional.of(own.newest())) ? Claim.EQUAL : Claim.BEHIND;
  }

  public static Action action(Objection objection, Claim claim, Sides sides) {
    if (claim == Claim.BEHIND) { // D1, D2
      return sides.objectorRuns() && !sides.othersMayHaveWritten() ? Action.YIELD : Action.ABSTAIN;
    }
    if (sides.quorumIsRefused()) { // D3
      return Action.OVERRULE;
    }
    if (objection == Objection.NOT_A_MEMBER) { // D4
      return Action.CONTINUE;
    }
    if (claim == Claim.EQUAL) { // D2
      return Action.ABSTAIN;
    }
    return sides.objectorRuns() ? Action.DEFER : Action.CONTINUE; // D4
  }

  /**
   * Whether a refusal counts toward the majority that stops a member (D5, D6).
   *
   * @param isObjectorTrusted whether the member accepts the directory of the objector. If that has
   *     seen a later state of the member, a newer write that a quorum lacks was never committed
   */
  public static boolean mayExpel(Objection objection, Claim claim, boolean isObjectorTrusted) {
    return objection == Objection.NOT_A_MEMBER
        || claim != Claim.AHEAD
        || (objection == Objection.OLDER_STATE && isObjectorTrusted);
  }
}
