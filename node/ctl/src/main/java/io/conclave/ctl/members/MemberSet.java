package io.conclave.ctl.members;

import io.conclave.ctl.connection.ReadinessProbe;
import io.conclave.ctl.members.MemberSurvey.View;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.flags.InitialCluster;
import io.conclave.raft.core.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code member set}. It plans anew after each change, so it can resume any interrupted run. */
@Command(name = "set", description = "add and remove members until they match a list")
public final class MemberSet extends AdminCommand {
  @Parameters(
      paramLabel = "NAME=URL,...",
      hideParamSyntax = true,
      description = "all members and their peer URLs, as in --initial-cluster")
  List<String> arguments = new ArrayList<>();

  @Option(names = "--if-running", description = "succeed if no member runs at any endpoint")
  boolean ifRunning;

  @Override
  public void run() throws Failure {
    var wanted = parse(only(arguments, "member set needs one list: NAME=URL,NAME=URL,..."));
    requireSimpleFormat();
    Optional<Rollout> rollout = Rollout.of(console().variables(), wanted);
    if (rollout.isPresent()) {
      prepare(rollout.get());
    } else {
      set(wanted, MemberSurvey.of(client(), client().endpoints()));
    }
  }

  /** Sets the members before a change of the chart's StatefulSet, or refuses that change. */
  private void prepare(Rollout rollout) throws Failure {
    if (rollout.installed().isEmpty() && !PodSurvey.anyExists(rollout.wanted())) {
      printLines("No pod exists yet, so nothing was changed");
      return;
    }
    if (console().variable("ETCDCTL_USER").equals("root")
        && console().variable("ETCDCTL_PASSWORD").isEmpty()) {
      throw Exit.ERROR.because("root's password is missing: check the values under auth");
    }
    MemberSurvey survey;
    try {
      survey = MemberSurvey.of(client(), client().endpoints());
    } catch (Failure lacksCertificate) {
      var problem = new MemberSurvey.Problem(String.valueOf(lacksCertificate.getMessage()), true);
      survey = new MemberSurvey(List.of(), List.of(problem));
    }
    if (survey.views().stream().anyMatch(View::hasLeader)) {
      rollout.checkRestarts(survey.newest(View::hasLeader).members());
    } else if (rollout.keepsMembers()) {
      // A quorum may still serve, under other TLS settings than those of this upgrade.
      PodSurvey.checkRestarts(rollout, ReadinessProbe::read);
      printLines("The size stays, so nothing was changed");
      return;
    } else if (rollout.shrinks() && survey.nothingRuns()) {
      throw Exit.ERROR.because(
          "no member runs, so none can be removed: start the cluster at its old size first");
    } else {
      printLines("No leader responds. A change of size needs a quorum, and unchanged tls.client");
    }
    set(rollout.wanted(), survey);
  }

  private void set(Map<String, Set<String>> wanted, MemberSurvey survey) throws Failure {
    if (ifRunning && survey.nothingRuns()) {
      printLines("No member runs at the endpoints, so nothing was changed");
      return;
    }

    View first = survey.newestOfOneCluster();
    if (!MemberPlan.steps(first.members(), wanted).isEmpty()) {
      new MemberSteps(client(), first, this::printLines)
          .converge(view -> MemberPlan.steps(view.members(), wanted));
    }
    printLines("The members are " + String.join(", ", wanted.keySet()));
  }

  static Map<String, Set<String>> parse(String list) throws Failure {
    Optional<String> problem = InitialCluster.problem(list);
    if (problem.isPresent()) {
      throw Exit.BAD_ARGUMENTS.because("expected NAME=URL,NAME=URL,...: " + problem.get());
    }
    InitialCluster cluster = InitialCluster.parse(list);
    Map<String, Set<String>> wanted = new TreeMap<>();
    for (var member : cluster.members().entrySet()) {
      List<String> urls = member.getValue().stream().map(MemberUrl::toString).toList();
      wanted.put(member.getKey(), new TreeSet<>(urls));
    }
    if (wanted.isEmpty()
        || wanted.size() > Membership.MEMBERS_MAX
        || wanted.containsKey("")
        || cluster.hasDuplicateUrl()) {
      throw Exit.BAD_ARGUMENTS.because(
          "list 1 to %d members, each with a name and URLs of its own"
              .formatted(Membership.MEMBERS_MAX));
    }
    return wanted;
  }
}
