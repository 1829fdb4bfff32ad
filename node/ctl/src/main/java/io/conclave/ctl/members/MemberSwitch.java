package io.conclave.ctl.members;

import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.members.MemberPlan.Step;
import io.conclave.ctl.members.MemberSurvey.View;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.net.grpc.MemberDemoteRequest;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.grpc.VotersService;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code member switch}. */
@Command(name = "switch", description = "make these members the voters, and all others learners")
public final class MemberSwitch extends AdminCommand {
  /** The members need this long to notice that one of them has stopped. */
  private static final Duration NOTICE = Duration.ofSeconds(2);

  private static final Duration CHECK_PAUSE = Duration.ofMillis(500);
  private static final int CHECKS_MAX = 4;

  @Parameters(
      paramLabel = "NAME,...",
      hideParamSyntax = true,
      description = "the new voters. The first takes over if the leader is not among them")
  List<String> arguments = new ArrayList<>();

  @Option(names = "--dry-run", description = "only check the members, and show the plan")
  boolean dryRun;

  @Option(
      names = {"--yes", "-y"},
      description = "switch without asking")
  boolean yes;

  @Override
  public void run() throws Failure {
    String list = only(arguments, "member switch needs one list of names: NAME,NAME,...");
    Set<String> names = new LinkedHashSet<>(List.of(list.split(",", -1)));
    if (names.contains("")) {
      throw Exit.BAD_ARGUMENTS.because("the list has an empty name: write NAME,NAME,...");
    }
    requireSimpleFormat();
    MemberSurvey survey = MemberSurvey.of(client(), client().endpoints());

    var cluster = new MemberSteps(client(), survey.newestOfOneCluster(), this::show);
    View view = cluster.view();
    List<Step> plan = SwitchPlan.steps(view, names);
    requireSupport(view);
    if (!plan.isEmpty()) {
      requireFit(cluster, names);
      show("The plan:");
      plan.forEach(step -> show("  " + step.describe()));
      if (names.size() < 3) {
        show("The cluster will then stop if one voter fails.");
      }
      if (dryRun) {
        return;
      }
      long shownNanos = System.nanoTime();
      if (!yes) {
        confirm("Switch?", "nothing was changed");
      }
      Duration left = NOTICE.minusNanos(System.nanoTime() - shownNanos);
      Console.pause(left.isNegative() ? Duration.ZERO : left);
      requireFit(cluster, names);
      carryOut(cluster, names);
    }
    show("The voters are " + String.join(", ", names));
  }

  private void show(String line) {
    printLines(TerminalText.line(line));
    console().out().flush();
  }

  private void requireSupport(View view) throws Failure {
    if (!view.hasLeader()) {
      throw Exit.ERROR.because(
          "the cluster has no leader, so nothing was changed. Run 'conclavectl doctor' for the"
              + " remedy");
    }
    try (Client at = client().at(view.endpoint())) {
      at.call(VotersService.MEMBER_DEMOTE, new MemberDemoteRequest().checkOnly(true));
    } catch (CallFailure failure) {
      throw failure.code() == Code.UNIMPLEMENTED
          ? Exit.ERROR.because(
              "member switch needs Conclave on all members, and this server lacks it")
          : failure;
    }
  }

  /** Asks several times, because a busy member is now and then a second late. */
  private static void requireFit(MemberSteps cluster, Set<String> names) throws Failure {
    for (int check = 1; ; check++) {
      List<String> obstacles = SwitchPlan.obstacles(cluster.view(), names);
      if (obstacles.isEmpty()) {
        return;
      }
      if (check == CHECKS_MAX) {
        throw Exit.ERROR.because(
            TerminalText.line("nothing was changed, because " + String.join(", and ", obstacles))
                + ". Run 'conclavectl doctor' for the remedy");
      }
      Console.pause(CHECK_PAUSE);
    }
  }

  private void carryOut(MemberSteps cluster, Set<String> names) throws Failure {
    try {
      cluster.converge(view -> SwitchPlan.steps(view, names));
    } catch (Failure failure) {
      show("The switch is incomplete. Repeat the command to finish it, or name the former voters.");
      throw failure;
    }
  }
}
