package io.conclave.ctl.members;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.conclave.ctl.connection.CallOptions;
import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.members.MemberPlan.Entry;
import io.conclave.ctl.members.MemberPlan.Step;
import io.conclave.ctl.members.MemberSurvey.View;
import io.conclave.ctl.members.ScriptedMember.Call;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.ClusterService;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.Member;
import io.conclave.net.grpc.MemberAddRequest;
import io.conclave.net.grpc.MemberDemoteRequest;
import io.conclave.net.grpc.MemberListRequest;
import io.conclave.net.grpc.MemberListResponse;
import io.conclave.net.grpc.MemberPromoteRequest;
import io.conclave.net.grpc.MemberRemoveRequest;
import io.conclave.net.grpc.MemberRemoveResponse;
import io.conclave.net.grpc.MoveLeaderRequest;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.VotersService;
import io.conclave.raft.core.Refusal;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Takes given steps against a {@link ScriptedMember}. */
final class MemberStepsTest {
  private static final List<String> URLS = List.of("http://d:2380");
  private static final Entry D =
      new Entry(13, "d", Set.copyOf(URLS), false, true, false, MemberPlan.Standing.RELIABLE);
  private static final Step REMOVE = new MemberPlan.Remove(D);
  private static final Call REMOVAL =
      Call.of(ClusterService.MEMBER_REMOVE, new MemberRemoveRequest().id(13));
  private static final Call LISTING =
      Call.of(ClusterService.MEMBER_LIST, new MemberListRequest().linearizable(true));

  private final ScriptedMember member;
  private final List<String> reported = new ArrayList<>();
  private Duration timeout = Duration.ofSeconds(30);

  MemberStepsTest() throws IOException {
    member = new ScriptedMember();
  }

  @AfterEach
  void stopMember() throws IOException {
    member.close();
  }

  static Stream<Arguments> steps() {
    return Stream.of(
        arguments(
            new MemberPlan.Promote(D),
            Call.of(ClusterService.MEMBER_PROMOTE, new MemberPromoteRequest().id(13)),
            "Member d is a voter"),
        arguments(
            new MemberPlan.Demote(D),
            Call.of(VotersService.MEMBER_DEMOTE, new MemberDemoteRequest().id(13)),
            "Member d is a learner"),
        arguments(
            new MemberPlan.MoveLeader(D),
            Call.of(MaintenanceService.MOVE_LEADER, new MoveLeaderRequest().targetId(13)),
            "Leadership transferred to d"),
        arguments(
            new MemberPlan.Add("d", Set.copyOf(URLS)),
            Call.of(ClusterService.MEMBER_ADD, new MemberAddRequest().peerUrls(URLS)),
            "Member d added"),
        arguments(REMOVE, REMOVAL, "Member d removed"));
  }

  @ParameterizedTest
  @MethodSource("steps")
  void onlyTheFirstStepOfAPlanIsTaken(Step step, Call call, String report) throws Failure {
    converge(view -> reported.isEmpty() ? List.of(step, new MemberPlan.Demote(D)) : List.of());
    assertEquals(List.of(call), member.calls());
    assertEquals(List.of(report), reported);
  }

  static Stream<Status> passingFailures() {
    return Stream.of(
        new Status(Status.Code.UNAVAILABLE, "etcdserver: leader changed"),
        EtcdError.NOT_LEADER.status(),
        EtcdError.MEMBER_NOT_FOUND.status(),
        new Status(Status.Code.FAILED_PRECONDITION, Refusal.LEARNER_NOT_READY.cause()));
  }

  @ParameterizedTest
  @MethodSource("passingFailures")
  void aStepIsRetriedAfterAnElectionOrAnOutdatedView(Status failure) throws Failure {
    member.thenFail(failure);
    converge(this::removeOnce);
    assertEquals(List.of(REMOVAL, REMOVAL), member.calls());
  }

  @Test
  void anotherRefusalEndsTheCommand() {
    member.thenFail(EtcdError.PERMISSION_DENIED.status());
    assertFails("permission denied", this::removeOnce);
    assertEquals(List.of(REMOVAL), member.calls());
  }

  @Test
  void noStepIsTakenWithoutALeader() throws Failure {
    member.become("follower", "1");
    converge(view -> {
      member.become("leader", "1");
      return view.hasLeader() ? List.of() : List.of(REMOVE);
    });
    assertEquals(List.of(), member.calls());
  }

  @Test
  void theRetriesEndAfterTheTimeout() throws Failure {
    View first = view();
    member.become("follower", "1");
    timeout = Duration.ofMillis(500);
    try (Client client = client()) {
      var steps = new MemberSteps(client, first, reported::add);
      assertThrows(Failure.class, () -> steps.converge(this::removeOnce));
    }
    assertEquals(List.of(), member.calls());
  }

  @Test
  void aMemberOfAnotherClusterIsIgnored() throws Failure {
    try (Client client = client()) {
      var steps = new MemberSteps(client, view(), reported::add);
      member.become("leader", "2");
      assertThrows(Failure.class, steps::view);
    }
  }

  @Test
  void aStepThatSomethingElseHasUndoneEndsTheCommand() {
    member.thenRespond(new MemberRemoveResponse());
    member.thenRespond(new MemberListResponse().members(List.of(new Member().peerUrls(URLS))));
    assertFails("was undone", view -> List.of(REMOVE));
    assertEquals(List.of(REMOVAL, LISTING), member.calls());
  }

  @Test
  void aStepThatOnlyAnOutdatedViewLacksIsNotRepeated() throws Failure {
    converge(view -> member.calls().contains(LISTING) ? List.of() : List.of(REMOVE));
    assertEquals(List.of(REMOVAL, LISTING), member.calls());
  }

  private List<Step> removeOnce(View unused) {
    return reported.isEmpty() ? List.of(REMOVE) : List.of();
  }

  private void assertFails(String reason, MemberSteps.Planner planner) {
    Failure failure = assertThrows(Failure.class, () -> converge(planner));
    assertTrue(String.valueOf(failure.getMessage()).contains(reason), failure.getMessage());
  }

  private void converge(MemberSteps.Planner planner) throws Failure {
    try (Client client = client()) {
      new MemberSteps(client, view(), reported::add).converge(planner);
    }
  }

  private View view() throws Failure {
    try (Client client = client()) {
      return MemberSurvey.of(client, client.endpoints()).newest(any -> true);
    }
  }

  private Client client() throws Failure {
    return new Client(
        List.of(member.url()),
        new ConnectionSettings(
            Optional.empty(),
            false,
            Optional.empty(),
            timeout,
            timeout,
            Duration.ZERO,
            Duration.ZERO,
            Optional.empty(),
            CallOptions.NONE));
  }
}
