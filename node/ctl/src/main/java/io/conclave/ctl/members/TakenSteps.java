package io.conclave.ctl.members;

import io.conclave.ctl.members.MemberPlan.Entry;
import io.conclave.ctl.members.MemberPlan.Step;
import io.conclave.net.grpc.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The steps that a command has completed. If a plan has one of them again, then either its view is
 * outdated or something else has undone the step.
 */
final class TakenSteps {
  /** An election may undo a transfer of the leadership too, so one is tried this often. */
  private static final int TRANSFERS_MAX = 3;

  private final List<Step> taken = new ArrayList<>();

  void add(Step step) {
    taken.add(step);
  }

  /** Returns the steps of a plan that must not be taken another time. */
  List<Step> repeatedIn(List<Step> plan) {
    return plan.stream()
        .filter(
            step -> timesTaken(step) >= (step instanceof MemberPlan.MoveLeader ? TRANSFERS_MAX : 1))
        .toList();
  }

  private long timesTaken(Step step) {
    return taken.stream()
        .filter(one -> one.getClass() == step.getClass() && subject(one).equals(subject(step)))
        .count();
  }

  /**
   * Returns whether the cluster lacks the effect of a repeated step.
   *
   * @param current the members according to a linearizable read
   */
  static boolean isUndone(Step step, List<Member> current) {
    Optional<Member> member =
        current.stream().filter(one -> Set.copyOf(one.peerUrls()).equals(subject(step))).findAny();
    return switch (step) {
      case MemberPlan.Promote promote -> member.filter(Member::isLearner).isPresent();
      case MemberPlan.Demote demote -> member.filter(one -> !one.isLearner()).isPresent();
      case MemberPlan.Add add -> member.isEmpty();
      case MemberPlan.Remove remove -> member.isPresent();
      // Only the leader takes that request, so no outdated view has caused the repetitions.
      case MemberPlan.MoveLeader move -> true;
    };
  }

  /** Returns the peer URLs of the changed member, because one that is added again has a new id. */
  private static Set<String> subject(Step step) {
    return switch (step) {
      case MemberPlan.Promote(Entry member) -> member.peerUrls();
      case MemberPlan.Demote(Entry member) -> member.peerUrls();
      case MemberPlan.Remove(Entry member) -> member.peerUrls();
      case MemberPlan.Add add -> add.peerUrls();
      case MemberPlan.MoveLeader move -> Set.of();
    };
  }
}
