package io.conclave.ctl.members;

import io.conclave.client.ClusterClient;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.client.V2Off;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.members.MemberPlan.Entry;
import io.conclave.ctl.members.MemberPlan.Standing;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.diagnosis.Diagnosis;
import io.conclave.member.recovery.Wait;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The members as several endpoints see them, read without a quorum and without credentials. */
record MemberSurvey(List<View> views, List<Problem> problems) {
  private static final Set<String> RESPONDING = Set.of("leader", "follower", "learner");

  sealed interface Result {}

  /** The response of one endpoint. The status is its whole diagnosis. */
  record View(
      String endpoint,
      String clusterId,
      long term,
      boolean isOfLeader,
      List<Entry> members,
      List<String> clientUrls,
      Json status)
      implements Result {
    boolean hasLeader() {
      return members.stream().anyMatch(Entry::leads);
    }
  }

  /** An endpoint that listed no members. After a timeout or a TLS error, one may still run. */
  record Problem(String text, boolean mayRun) implements Result {}

  /** Asks all endpoints in parallel. */
  static MemberSurvey of(Client client, Collection<String> endpoints) {
    List<CompletableFuture<Result>> pending = new ArrayList<>();
    for (String endpoint : endpoints) {
      pending.add(
          CompletableFuture.supplyAsync(() -> ask(client, endpoint), Thread::startVirtualThread));
    }
    List<View> views = new ArrayList<>();
    List<Problem> problems = new ArrayList<>();
    for (CompletableFuture<Result> result : pending) {
      switch (result.join()) {
        case View view -> views.add(view);
        case Problem problem -> problems.add(problem);
      }
    }
    return new MemberSurvey(views, problems);
  }

  boolean nothingRuns() {
    return views.isEmpty() && problems.stream().noneMatch(Problem::mayRun);
  }

  /** Returns the most current of the eligible views, which is the leader's if it has responded. */
  View newest(Predicate<View> isEligible) throws Failure {
    String causes = problems.stream().map(one -> "\n" + one.text()).collect(Collectors.joining());
    return views.stream()
        .filter(isEligible)
        .max(
            Comparator.comparingLong(View::term)
                .thenComparing(View::hasLeader)
                .thenComparing(View::isOfLeader))
        .orElseThrow(() -> Exit.ERROR.because("no endpoint lists Conclave's members" + causes));
  }

  private static Result ask(Client client, String endpoint) {
    try (Client one = client.at(endpoint)) {
      ClusterClient http =
          one.http().orElseThrow(() -> new IOException(endpoint + ": use a TCP endpoint"));
      Response list = http.send(Request.get(V2Off.V2_MEMBERS));
      Response status = list.status() == 200 ? http.send(Request.get(Diagnosis.PATH)) : list;
      if (status.status() != 200) {
        String reason = status.body().utf8().lines().findFirst().orElse("");
        return new Problem(
            "%s: status %d: %.300s".formatted(endpoint, status.status(), reason),
            !isEmptyWithoutCluster(status));
      }
      return view(endpoint, list, Json.parse(status.body()));
    } catch (IOException | Failure | NumberFormatException failed) {
      Throwable cause = failed.getCause();
      boolean isAbsent =
          cause instanceof ConnectException
              || cause instanceof UnknownHostException
              || cause instanceof NoRouteToHostException;
      return new Problem(String.valueOf(failed.getMessage()), !isAbsent);
    }
  }

  /** A process that waits for a leader or its admission has found a member that runs. */
  private static boolean isEmptyWithoutCluster(Response response) {
    return response
        .headers()
        .getOrDefault(Wait.HEADER, "")
        .equals(Wait.JOIN_LACKS_FOUNDERS.label());
  }

  private static View view(String endpoint, Response list, Json status) throws IOException {
    List<Entry> members = new ArrayList<>();
    List<String> clientUrls = new ArrayList<>();
    for (Json member : Json.parse(list.body()).at("members").items()) {
      String id = member.at("id").text();
      Json state = stateOf(id, status);
      String role = state.at("role").text();
      members.add(
          new Entry(
              Long.parseUnsignedLong(id, 16),
              member.at("name").text(),
              new TreeSet<>(member.at("peerURLs").texts()),
              state.isObject() && !state.at("isLearner").isTrue(),
              RESPONDING.contains(role) && !state.at("isStuck").isTrue(),
              role.equals("leader"),
              standingOf(state, status)));
      if (RESPONDING.contains(role)) {
        clientUrls.addAll(member.at("clientURLs").texts());
      }
    }
    return new View(
        endpoint,
        list.headers().getOrDefault("x-etcd-cluster-id", ""),
        status.at("term").number(),
        stateOf(status.at("self").text(), status).at("role").text().equals("leader"),
        members,
        clientUrls,
        status);
  }

  /** A member is silent during a long interruption, so its peers' reports count too. */
  static Standing standingOf(Json state, Json status) {
    if (RESPONDING.contains(state.at("role").text()) && !state.at("isImpaired").isTrue()) {
      return Standing.RELIABLE;
    }
    Stream<Json> own = state.at("links").fields().values().stream();
    Stream<Json> ofPeers =
        status.at("members").items().stream()
            .map(peer -> peer.at("links").at(state.at("id").text()));
    return Stream.concat(own, ofPeers).anyMatch(link -> link.at("isInterrupted").isTrue())
        ? Standing.INTERRUPTED
        : Standing.UNRELIABLE;
  }

  /** The status is cached briefly, so it may lack a learner that has just been added. */
  static Json stateOf(String id, Json status) {
    return status.at("members").items().stream()
        .filter(one -> one.at("id").text().equals(id))
        .findFirst()
        .orElse(Json.NONE);
  }
}
