package io.conclave.ctl.members;

import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.members.MemberPlan.Entry;
import io.conclave.ctl.members.MemberPlan.Step;
import io.conclave.ctl.members.MemberSurvey.View;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.net.grpc.ClusterService;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.MemberAddRequest;
import io.conclave.net.grpc.MemberDemoteRequest;
import io.conclave.net.grpc.MemberPromoteRequest;
import io.conclave.net.grpc.MemberRemoveRequest;
import io.conclave.net.grpc.MoveLeaderRequest;
import io.conclave.net.grpc.VotersService;
import io.conclave.raft.core.Membership;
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

  /** A complete exchange of the members takes fewer steps, unless someone else undoes them. */
  private static final int STEPS_MAX = 4 * Membership.MEMBERS_MAX;

  private final Client client;
  private final String clusterId;
  private final Set<String> endpoints;
  private final Consumer<String> report;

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

  void converge(Planner planner) throws Failure {
    for (int steps = 0; takeNextStep(planner); steps++) {
      if (steps == STEPS_MAX) {
        throw Exit.ERROR.because("the members keep changing: stop whatever else changes them");
      }
    }
  }

  /** Returns false if no step is left. Retries for {@code --command-timeout} after a failure. */
  private boolean takeNextStep(Planner planner) throws Failure {
    long deadlineNanos = 0;
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        View view = view();
        List<Step> steps = planner.steps(view);
        if (!steps.isEmpty()) {
          take(steps.getFirst(), view);
        }
        return !steps.isEmpty();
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
        || failure.is(EtcdError.NOT_FOR_LEARNER)
        || failure.is(EtcdError.MEMBER_NOT_FOUND)
        || failure.is(EtcdError.MEMBER_EXISTS)
        || failure.is(EtcdError.PEER_URL_EXISTS)
        || failure.description().contains(Refusal.NOT_A_LEARNER.cause())
        || failure.description().contains(Refusal.LEARNER_NOT_READY.cause());
  }

  private void take(Step step, View view) throws Failure {
    if (!view.hasLeader()) {
      throw Exit.ERROR.because("the cluster has no leader: run 'conclavectl doctor'");
    }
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
