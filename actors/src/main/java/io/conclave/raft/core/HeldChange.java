package io.conclave.raft.core;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Holds a requested configuration change until the members that the next quorum needs have
 * responded. A demotion or a strict removal of a voter waits for a quorum of the remaining voters,
 * and a promotion waits for the learner. Only responses after the request count, so that a member
 * that died shortly before is not counted. A member that does not respond within an election
 * timeout counts as down.
 */
final class HeldChange {
  /**
   * A configuration change that was proposed to the leader.
   *
   * @param from the leader itself, or the member that forwarded the change and is notified of a
   *     refusal
   * @param strict see {@link Proposal.Change#strict}
   */
  record Request(RequestId id, MemberId from, Membership.Change change, boolean strict) {
    /** Returns the reason to give if the members did not respond in time. */
    Refusal refusalAfterTimeout() {
      return change instanceof Membership.Change.Promote
          ? Refusal.LEARNER_NOT_READY
          : Refusal.QUORUM_LOST;
    }
  }

  private final MemberState member;
  private final Set<MemberId> responded = new HashSet<>();
  private Optional<Request> held = Optional.empty();
  private int ticks;

  HeldChange(MemberState member) {
    this.member = member;
  }

  boolean isWaiting() {
    return held.isPresent();
  }

  /** Holds a change of any kind. A change that needs no response is ready at once. */
  void hold(Request request) {
    held = Optional.of(request);
    ticks = 0;
    responded.clear();
    responded.add(member.self);
  }

  void responded(MemberId from) {
    if (isWaiting()) {
      responded.add(from);
    }
  }

  /** Removes and returns the held change if enough members have responded. */
  Optional<Request> takeReady() {
    return take(held.filter(this::leavesQuorum));
  }

  /** Removes and returns the held change if it has waited for more than an election timeout. */
  Optional<Request> takeExpired(int ticksPassed) {
    ticks += ticksPassed;
    return take(held.filter(change -> ticks > member.options.timing().electionTicks()));
  }

  private Optional<Request> take(Optional<Request> taken) {
    if (taken.isPresent()) {
      held = Optional.empty();
    }
    return taken;
  }

  private boolean leavesQuorum(Request request) {
    if (request.change() instanceof Membership.Change.Promote(MemberId learner)) {
      return responded.contains(learner);
    }
    boolean checked =
        request.change() instanceof Membership.Change.Demote
            || (request.change() instanceof Membership.Change.Remove
                && (request.strict() || member.options.strictReconfiguration()));
    if (!checked || !member.membership().isVoter(request.change().id())) {
      return true;
    }
    Membership next = member.membership().after(request.change());
    return next.voters().stream().filter(responded::contains).count() >= next.quorum();
  }
}
