package io.conclave.ctl.members;

import io.conclave.ctl.connection.ClusterReport.Listed;
import io.conclave.ctl.members.MemberPlan.Entry;
import io.conclave.ctl.members.MemberPlan.Step;
import io.conclave.ctl.members.MemberSurvey.View;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.diagnosis.MemberFault;
import io.conclave.diagnosis.MemberReport;
import io.conclave.member.peer.Fitness.Quality;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Decides how the named members become the only voters, and whether they are fit for that. */
final class SwitchPlan {
  private SwitchPlan() {}

  /**
   * Returns the steps that are left. The promotions come first, and then the demotions of silent
   * members, so that a responding quorum never shrinks.
   *
   * @throws Failure if a name is not that of exactly one member
   */
  static List<Step> steps(View view, Set<String> names) throws Failure {
    List<Entry> wanted = named(view, names);
    List<Step> steps = new ArrayList<>();
    wanted.stream().filter(one -> !one.votes()).map(MemberPlan.Promote::new).forEach(steps::add);
    List<Entry> surplus =
        view.members().stream()
            .filter(
                one -> !wanted.contains(one) && view.about(one).filter(Listed::isStandby).isEmpty())
            .sorted(
                Comparator.comparing(Entry::responds)
                    .thenComparing(one -> one.leads() && !view.isOfLeader())
                    .thenComparing(Entry::title))
            .toList();
    surplus.stream().filter(one -> !one.responds()).map(MemberPlan.Demote::new).forEach(steps::add);
    // Only the leader takes that request. One that is out of reach is demoted last, and then hands
    // over.
    if (view.isOfLeader() && surplus.stream().anyMatch(Entry::leads)) {
      steps.add(new MemberPlan.MoveLeader(wanted.getFirst()));
    }
    surplus.stream().filter(Entry::responds).map(MemberPlan.Demote::new).forEach(steps::add);
    return steps;
  }

  private static List<Entry> named(View view, Set<String> names) throws Failure {
    List<Entry> found = new ArrayList<>();
    for (String name : names) {
      List<Entry> matching =
          view.members().stream().filter(one -> one.name().equals(name)).toList();
      if (matching.isEmpty()) {
        matching =
            view.members().stream().filter(one -> Long.toHexString(one.id()).equals(name)).toList();
      }
      if (matching.size() != 1) {
        boolean isOneJoining = view.members().stream().anyMatch(one -> one.name().isEmpty());
        throw Exit.BAD_ARGUMENTS.because(
            matching.isEmpty()
                ? "no started member is named \"%s\": choose from %s%s"
                    .formatted(
                        name,
                        String.join(
                            ", ", view.members().stream().map(Entry::title).sorted().toList()),
                        isOneJoining
                            ? ", or wait until the members without a name have joined"
                            : "")
                : "several members are named \"%s\": give their IDs".formatted(name));
      }
      found.add(matching.getFirst());
    }
    return found;
  }

  /** Returns why the named members should not take over now. */
  static List<String> obstacles(View view, Set<String> names) throws Failure {
    List<Entry> wanted = named(view, names);
    List<String> obstacles = new ArrayList<>();
    for (Entry member : wanted) {
      Optional<String> own =
          view.about(member)
              .map(one -> obstacle(one.report()))
              .orElse(Optional.of(MemberFault.DOWN.text()));
      own.ifPresent(text -> obstacles.add(member.title() + " " + text));
      for (Entry peer : view.members()) {
        if (own.isEmpty() && peer.responds() && (peer.leads() || wanted.contains(peer))) {
          linkObstacle(member, peer, view).ifPresent(obstacles::add);
          linkObstacle(peer, member, view).ifPresent(obstacles::add);
        }
      }
    }
    return obstacles.stream().distinct().toList();
  }

  /** A learner that has just stopped is still reported as running, but it falls behind. */
  private static Optional<String> obstacle(MemberReport member) {
    long seconds = member.behindSeconds().orElse(0);
    return MemberFault.of(member)
        .map(MemberFault::text)
        .or(() ->
            seconds > 0
                ? Optional.of("is " + seconds + " s behind, or has just stopped")
                : Optional.empty());
  }

  private static Optional<String> linkObstacle(Entry from, Entry to, View view) {
    return view.about(from)
        .map(one -> one.report().links().get(Long.toHexString(to.id())))
        .filter(link -> link.isInterrupted() || link.quality() != Quality.SOUND)
        .map(link -> link.isInterrupted() ? "interrupted" : link.quality().text().replace('_', ' '))
        .map(fault ->
            "the link from %s to %s is faulty (%s)".formatted(from.title(), to.title(), fault));
  }
}
