package io.conclave.member.peer;

import static io.conclave.base.Require.require;

import io.conclave.member.recovery.DirectoryRules;
import io.conclave.member.recovery.DirectoryRules.Claim;
import io.conclave.member.recovery.DirectoryRules.Contact;
import io.conclave.member.recovery.DirectoryRules.Evidence;
import io.conclave.member.recovery.Holdings;
import io.conclave.raft.core.MemberId;
import java.util.Optional;

/**
 * The refusal of this member by one peer, the objector.
 *
 * @param text the objector's reason
 * @param theirs the objector's data, if it has reported any
 * @param heardAt the tick of the objector's last refusal
 */
record Dispute(
    MemberId objector,
    State state,
    IdentityRefusal why,
    String text,
    Optional<Holdings> theirs,
    Contact contact,
    long heardAt) {
  /** Unless it is lost, a dispute ends when the objector accepts this member or is removed. */
  enum State {
    /** An earlier start stored the refusal, and the objector has not repeated it yet. */
    STORED,
    /** The objector has refused this process, and nothing is decided. */
    OPEN,
    /** A majority continues without the objector, also if some of its members fail later. */
    OVERRULED,
    /** This member stops. A write that arrives meanwhile does not revoke that. */
    LOST;

    private boolean mayBecome(State next) {
      return switch (this) {
        case STORED -> next == OPEN;
        case OPEN, OVERRULED -> next != STORED;
        case LOST -> next == LOST;
      };
    }
  }

  Dispute {
    require(
        (state == State.STORED) == (heardAt == Acceptances.NEVER),
        "the dispute with %s is %s, and was heard at %d",
        objector,
        state,
        heardAt);
    require(state != State.STORED || theirs.isEmpty(), "the data of %s was not stored", objector);
  }

  static Dispute stored(MemberId objector, IdentityRefusal why) {
    return new Dispute(
        objector, State.STORED, why, "", Optional.empty(), Contact.NONE, Acceptances.NEVER);
  }

  static Dispute opened(MemberId objector, PeerMessage.Refused refusal, Contact contact, long now) {
    return new Dispute(
        objector, State.OPEN, refusal.why(), refusal.text(), refusal.data(), contact, now);
  }

  /** Returns the dispute with a member of the side that has overruled this member. */
  static Dispute lostTo(MemberId peer, IdentityRefusal why, long now) {
    return new Dispute(peer, State.LOST, why, "", Optional.empty(), Contact.NONE, now);
  }

  /** Takes the facts of a later refusal, and keeps what was decided. */
  Dispute repeated(Dispute later) {
    require(
        later.objector.equals(objector) && later.heardAt >= heardAt,
        "%s does not repeat %s",
        later,
        this);
    return state == State.STORED ? later : later.become(state);
  }

  Dispute become(State next) {
    require(state.mayBecome(next), "a dispute that is %s cannot become %s", state, next);
    return new Dispute(objector, next, why, text, theirs, contact, heardAt);
  }

  /** Whether the objector has writes of clients, as far as this member can tell. */
  boolean objectorHasWrites() {
    return theirs.map(Holdings::hasWrites).orElse(true);
  }

  /** In a move from etcd, members import logs of different lengths before one of them is chosen. */
  boolean isWithUnusedImport() {
    return why == IdentityRefusal.OTHER_FIRST_ENTRY
        && theirs.filter(data -> data.lastChange() == Holdings.LastChange.RESTORE).isPresent();
  }

  boolean isStoredRemoval() {
    return state == State.STORED && why == IdentityRefusal.REMOVED;
  }

  Claim claim(Evidence own) {
    return state == State.STORED
        ? DirectoryRules.claimAfterRestart(why.objection(), own)
        : DirectoryRules.claim(why.objection(), own, theirs, contact);
  }

  /** Whether the objector counts toward a majority that stops this member. */
  boolean expels(Evidence own) {
    return state != State.STORED
        && why.endsProcess()
        && DirectoryRules.mayExpel(why.objection(), claim(own), contact);
  }
}
