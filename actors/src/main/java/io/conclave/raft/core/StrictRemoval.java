package io.conclave.raft.core;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Implements the strict reconfiguration check for removals. The removal of a voter is held until a
 * quorum of the remaining voters has responded after the request arrived, so that a member that
 * died shortly before is not counted. A member that does not respond within an election timeout
 * counts as down.
 */
final class StrictRemoval {
  /**
   * A configuration change that was proposed to the leader.
   *
   * @param from the leader itself, or the member that forwarded the change and is notified of a
   *     refusal
   */
  record Request(RequestId id, MemberId from, Membership.Change change) {}

  private final MemberState member;
  private final Set<MemberId> responded = new HashSet<>();
  private Optional<Request> held = Optional.empty();
  private int ticks;

  StrictRemoval(MemberState member) {
    this.member = member;
  }

  boolean isWaiting() {
    return held.isPresent();
  }

  /** Holds a change of any kind. Changes that remove no voter are ready at once. */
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

  /** Removes and returns the held change if enough voters have responded. */
  Optional<Request> takeReady() {
    return take(held.filter(this::leavesQuorum));
  }

  /** Removes and returns the held change if it has waited for more than an election timeout. */
  Optional<Request> takeExpired(int ticksPassed) {
    ticks += ticksPassed;
    return take(held.filter(removal -> ticks > member.options.timing().electionTicks()));
  }

  private Optional<Request> take(Optional<Request> taken) {
    if (taken.isPresent()) {
      held = Optional.empty();
    }
    return taken;
  }

  private boolean leavesQuorum(Request request) {
    boolean checked =
        member.options.strictReconfiguration()
            && request.change() instanceof Membership.Change.Remove(MemberId id)
            && member.membership().isVoter(id);
    if (!checked) {
      return true;
    }
    Membership next = member.membership().after(request.change());
    return next.voters().stream().filter(responded::contains).count() >= next.quorum();
  }
}
