package io.conclave.ctl.members;

import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.members.MemberPlan.Entry;
import io.conclave.ctl.members.MemberPlan.Step;
import io.conclave.ctl.members.MemberSurvey.View;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.net.grpc.ClusterService;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.Member;
import io.conclave.net.grpc.MemberAddRequest;
import io.conclave.net.grpc.MemberDemoteRequest;
import io.conclave.net.grpc.MemberListRequest;
import io.conclave.net.grpc.MemberPromoteRequest;
import io.conclave.net.grpc.MemberRemoveRequest;
import io.conclave.net.grpc.MoveLeaderRequest;
import io.conclave.net.grpc.VotersService;
import io.conclave.raft.core.Refusal;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Changes the members step by step. It plans anew after each, so it can resume any interrupted run.
 */
final class MemberSteps {
  /** A member's view of the cluster is older than a change for less than this time. */
  private static final Duration RETRY_PAUSE = Duration.ofMillis(300);

  private final Client client;
  private final String clusterId;
  private final Set<String> endpoints;
  private final Consumer<String> report;
  private final TakenSteps taken = new TakenSteps();

  /** Returns the steps that are left in a view of the cluster. */
  interface Planner {
    List<Step> steps(View view) throws Failure;
  }

  /** Uses the advertised URLs too, because the endpoints may lack the leader or be removed. */
  MemberSteps(Client client, View first, Consumer<String> report) {
    this.client = client;
    this.clusterId = first.clusterId();
    this.endpoints = new LinkedHashSet<>(first.clientUrls());
    this.report = report;
    endpoints.addAll(client.endpoints());
  }

  /** Returns the most current view of the cluster. */
  View view() throws Failure {
    return MemberSurvey.of(client, endpoints).newest(one -> one.clusterId().equals(clusterId));
  }

  /** The result of one look at the cluster. */
  private sealed interface Progress {
    record Stepped() implements Progress {}

    record Finished() implements Progress {}

    record Undone(Step step) implements Progress {}
  }

  /**
   * Takes steps until none is left.
   *
   * @throws Failure also if something else has undone a step, because two commands could otherwise
   *     work against each other for ever
   */
  void converge(Planner planner) throws Failure {
    Progress progress;
    do {
      progress = advanceWithRetries(planner);
    } while (progress instanceof Progress.Stepped);
    if (progress instanceof Progress.Undone(Step step)) {
      throw Exit.ERROR.because(
          TerminalText.line("the step \"" + step.describe() + "\" was undone")
              + ": check whether another 'member switch' or 'member set' runs, and see"
              + " 'member list' when it has ended");
    }
  }

  /** Retries for {@code --command-timeout} after a failure. */
  private Progress advanceWithRetries(Planner planner) throws Failure {
    long deadlineNanos = 0;
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        return advance(planner);
      } catch (Failure failure) {
        if (isFirst) {
          deadlineNanos = System.nanoTime() + client.settings().commandTimeout().toNanos();
        }
        if (System.nanoTime() - deadlineNanos >= 0
            || (failure instanceof CallFailure call && !mayPass(call))) {
          throw failure;
        }
        Console.pause(RETRY_PAUSE);
      }
    }
  }

  /** Whether the failure may be due to an election or to an outdated view. */
  private static boolean mayPass(CallFailure failure) {
    return failure.isTemporary()
        || failure.is(EtcdError.NOT_LEADER)
        || failure.is(EtcdError.TRANSFER_TIMED_OUT)
        || failure.is(EtcdError.BAD_TRANSFEREE)
        || failure.is(EtcdError.NOT_FOR_LEARNER)
        || failure.is(EtcdError.MEMBER_NOT_FOUND)
        || failure.is(EtcdError.MEMBER_EXISTS)
        || failure.is(EtcdError.PEER_URL_EXISTS)
        || failure.description().contains(Refusal.NOT_A_LEARNER.cause())
        || failure.description().contains(Refusal.LEARNER_NOT_READY.cause());
  }

  private Progress advance(Planner planner) throws Failure {
    View view = view();
    List<Step> steps = planner.steps(view);
    if (steps.isEmpty()) {
      return new Progress.Finished();
    }
    if (!view.hasLeader()) {
      throw Exit.ERROR.because("the cluster has no leader: run 'conclavectl doctor'");
    }
    List<Step> repeated = taken.repeatedIn(steps);
    if (!repeated.isEmpty()) {
      return new Progress.Undone(undoneAmong(repeated, view));
    }
    take(steps.getFirst(), view);
    taken.add(steps.getFirst());
    return new Progress.Stepped();
  }

  /** Fails if all the steps are in effect, and only the view does not show that yet. */
  private Step undoneAmong(List<Step> repeated, View view) throws Failure {
    try (Client at = client.at(view.endpoint())) {
      List<Member> current =
          at.call(ClusterService.MEMBER_LIST, new MemberListRequest().linearizable(true)).members();
      return repeated.stream()
          .filter(step -> TakenSteps.isUndone(step, current))
          .findFirst()
          .orElseThrow(() ->
              Exit.ERROR.because(
                  view.endpoint() + " does not show the last change: run 'conclavectl doctor'"));
    }
  }

  private void take(Step step, View view) throws Failure {
    try (Client at = client.at(view.endpoint())) {
      switch (step) {
        case MemberPlan.MoveLeader(Entry to) -> {
          at.call(MaintenanceService.MOVE_LEADER, new MoveLeaderRequest().targetId(to.id()));
          report.accept("Leadership transferred to " + to.title());
          Console.pause(RETRY_PAUSE);
        }
        case MemberPlan.Remove(Entry member) -> {
          at.call(ClusterService.MEMBER_REMOVE, new MemberRemoveRequest().id(member.id()));
          report.accept("Member " + member.title() + " removed");
        }
        case MemberPlan.Promote(Entry member) -> {
          at.call(ClusterService.MEMBER_PROMOTE, new MemberPromoteRequest().id(member.id()));
          report.accept("Member " + member.title() + " is a voter");
          Console.pause(RETRY_PAUSE);
        }
        case MemberPlan.Demote(Entry member) -> {
          at.call(VotersService.MEMBER_DEMOTE, new MemberDemoteRequest().id(member.id()));
          report.accept("Member " + member.title() + " is a learner");
          Console.pause(RETRY_PAUSE);
        }
        case MemberPlan.Add(String name, Set<String> urls) -> {
          at.call(ClusterService.MEMBER_ADD, new MemberAddRequest().peerUrls(List.copyOf(urls)));
          report.accept("Member " + name + " added");
        }
      }
    }
  }
}
