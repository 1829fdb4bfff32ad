package io.conclave.ctl.members;

import io.conclave.client.ClusterClient;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.client.V2Off;
import io.conclave.ctl.connection.ClusterReport;
import io.conclave.ctl.connection.ClusterReport.Listed;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.members.MemberPlan.Entry;
import io.conclave.ctl.members.MemberPlan.Standing;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.diagnosis.Diagnosis;
import io.conclave.diagnosis.MemberReport;
import io.conclave.member.peer.Fitness.Link;
import io.conclave.member.recovery.Wait;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** The members as several endpoints see them, read without a quorum and without credentials. */
record MemberSurvey(List<View> views, List<Problem> problems) {
  sealed interface Result {}

  /** The response of one endpoint. */
  record View(
      String endpoint,
      String clusterId,
      List<Entry> members,
      List<String> clientUrls,
      ClusterReport report)
      implements Result {
    long term() {
      return report.term();
    }

    boolean hasLeader() {
      return members.stream().anyMatch(Entry::leads);
    }

    boolean isOfLeader() {
      return report.member(report.self()).filter(Listed::leads).isPresent();
    }

    Optional<Listed> about(Entry member) {
      return report.member(Long.toHexString(member.id()));
    }
  }

  /** An endpoint that listed no members. After a timeout or a TLS error, one may still run. */
  record Problem(String text, boolean mayRun) implements Result {}

  /** Asks all endpoints in parallel. */
  static MemberSurvey of(Client client, Collection<String> endpoints) {
    List<Result> results =
        endpoints.stream()
            .gather(Gatherers.mapConcurrent(Integer.MAX_VALUE, endpoint -> ask(client, endpoint)))
            .toList();
    List<View> views = new ArrayList<>();
    List<Problem> problems = new ArrayList<>();
    for (Result result : results) {
      switch (result) {
        case View view -> views.add(view);
        case Problem problem -> problems.add(problem);
      }
    }
    return new MemberSurvey(views, problems);
  }

  boolean nothingRuns() {
    return views.isEmpty() && problems.stream().noneMatch(Problem::mayRun);
  }

  /** Returns the most current view, and refuses endpoints of several clusters. */
  View newestOfOneCluster() throws Failure {
    if (views.stream().map(View::clusterId).distinct().count() > 1) {
      throw Exit.ERROR.because("the endpoints belong to different clusters: name those of one");
    }
    return newest(view -> true);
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
      return view(
          endpoint,
          list.headers().getOrDefault("x-etcd-cluster-id", ""),
          Json.parse(list.body()),
          ClusterReport.of(Json.parse(status.body())));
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

  /** Combines the list of members, which has their URLs, with the report on their state. */
  static View view(String endpoint, String clusterId, Json list, ClusterReport report) {
    List<Entry> members = new ArrayList<>();
    List<String> clientUrls = new ArrayList<>();
    for (Json member : list.at("members").items()) {
      String id = member.at("id").text();
      Optional<Listed> listed = report.member(id);
      Optional<MemberReport> state = listed.map(Listed::report);
      members.add(
          new Entry(
              Long.parseUnsignedLong(id, 16),
              member.at("name").text(),
              new TreeSet<>(member.at("peerURLs").texts()),
              state.filter(one -> !one.isLearner()).isPresent(),
              state.filter(one -> one.runs() && !one.isStuck()).isPresent(),
              listed.filter(Listed::leads).isPresent(),
              listed.map(one -> standingOf(one, report)).orElse(Standing.UNRELIABLE)));
      if (state.filter(MemberReport::runs).isPresent()) {
        clientUrls.addAll(member.at("clientURLs").texts());
      }
    }
    return new View(endpoint, clusterId, members, clientUrls, report);
  }

  /** A member is silent during a long interruption, so its peers' reports count too. */
  static Standing standingOf(Listed member, ClusterReport report) {
    if (member.report().runs() && !member.isImpaired()) {
      return Standing.RELIABLE;
    }
    Stream<Link> own = member.report().links().values().stream();
    Stream<Link> ofPeers =
        report.members().stream()
            .flatMap(peer -> Stream.ofNullable(peer.report().links().get(member.report().id())));
    return Stream.concat(own, ofPeers).anyMatch(Link::isInterrupted)
        ? Standing.INTERRUPTED
        : Standing.UNRELIABLE;
  }
}
