package io.conclave.member;

import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.Role;
import java.util.List;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * The behaviour of the member actor in one Raft role. An instance lasts from the moment when the
 * core takes that role until the core leaves it, and owns the child actors and the state that exist
 * only during this time. The Raft rules of each role are in the core, and {@link RaftMember}
 * switches the behaviour when the core changes its role.
 *
 * <pre>
 * follower ──election timeout──▶ candidate ──majority of votes──▶ leader
 *    ▲                               │                              │
 *    └───── leader found, or lost ───┴──── higher term, no quorum ──┘
 * </pre>
 */
abstract sealed class RoleBehavior extends AbstractBehavior<MemberCommand>
    permits FollowerBehavior, CandidateBehavior, LeaderBehavior {
  final RaftMember member;

  RoleBehavior(RaftMember member) {
    super(member.context());
    this.member = member;
  }

  /** Starts the behaviour for the role that the core has now. */
  static RoleBehavior enter(RaftMember member, RaftCore core) {
    return switch (core.role()) {
      case FOLLOWER -> new FollowerBehavior(member);
      case PRE_CANDIDATE, CANDIDATE -> new CandidateBehavior(member);
      case LEADER -> new LeaderBehavior(member, core);
    };
  }

  @Override
  public final Receive<MemberCommand> createReceive() {
    return newReceiveBuilder()
        .onMessage(MemberCommand.Common.class, member::onCommon)
        .onMessage(MemberCommand.ForLeader.class, this::onLeaderCommand)
        .onSignal(PostStop.class, signal -> member.onPostStop())
        .build();
  }

  /** Whether this behaviour applies while the core has {@code role}. */
  abstract boolean covers(Role role);

  /** Handles a message that is meant for a leader. Other roles drop it. */
  Behavior<MemberCommand> onLeaderCommand(MemberCommand.ForLeader command) {
    return Behaviors.same();
  }

  /** Sends a message of the core to a peer. */
  void send(MemberId to, RaftMessage message) {
    member.directory().send(to, message);
  }

  /** Observes an input after which the core is still in this role. */
  void stepped(Input input, RaftCore core) {}

  /** Observes the core's effects before they are carried out. */
  void drained(List<Effect> effects, RaftCore core) {}

  /** Ends this behaviour. The core already has its next role. */
  void leave(RaftCore core) {}
}
