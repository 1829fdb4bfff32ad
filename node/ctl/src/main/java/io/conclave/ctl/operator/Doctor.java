package io.conclave.ctl.operator;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Cluster.ErrorFormat;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.v2.MemberCommands;
import io.conclave.diagnosis.Diagnosis;
import io.conclave.diagnosis.MemberReport;
import io.conclave.diagnosis.NetworkFindings;
import io.conclave.diagnosis.Rollback;
import io.conclave.diagnosis.StorageFindings;
import io.conclave.json.JsonDocument;
import io.conclave.member.recovery.Wait;
import io.conclave.node.flags.BuildVersion;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Implements {@code doctor}: queries all members of a cluster and prints its {@link Diagnosis}. */
public final class Doctor {
  /** A member counts a peer as silent after five seconds; the rest is a margin. */
  private static final Duration PEERS_NOTICE_WITHIN = Duration.ofSeconds(8);

  /** The peers of a member that has just returned report their links as broken for this long. */
  private static final Duration LINKS_SETTLE_WITHIN = Duration.ofSeconds(3);

  private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);

  private static final int CAUSE_BYTES_MAX = 300;
  private static final String CHECK_MEMBER = "start its member, or check the URL and the network.";
  private static final String NOT_ADVERTISED =
      "no member advertises this URL, so remove it from --endpoints if its member was removed or"
          + " has moved.";

  private static final String IS_ETCD = " is etcd ";

  /**
   * A given endpoint that cannot be used.
   *
   * @param problem a text that begins with the URL
   * @param isSilent whether nothing responded; only then does the problem lack its remedy
   */
  private record FailedEndpoint(String url, String problem, boolean isSilent) {
    String finding(String remedyIfSilent) {
      return "the endpoint " + problem + (isSilent ? ": " + remedyIfSilent : "");
    }

    boolean isEtcd() {
      return problem.startsWith(url + IS_ETCD);
    }

    boolean isAdvertised(List<Json> members) {
      return members.stream().anyMatch(member -> member.at("clientURLs").texts().contains(url));
    }

    boolean isReportedFor(MemberReport member) {
      return member.contact().problems().stream()
          .anyMatch(text -> text.startsWith(url + ": ") || text.startsWith(url + " "));
    }
  }

  private final Console console;
  private final Cluster cluster;
  private final boolean printsJson;

  public Doctor(Arguments arguments, Console console) throws Failure {
    this.console = console;
    this.printsJson = arguments.format().equals("json");
    this.cluster = Cluster.given(arguments, console, ErrorFormat.IN_DETAIL);
    cluster.removeDeadline();
  }

  /**
   * Prints the diagnosis and the findings.
   *
   * @throws Failure with status {@link Failure#UNHEALTHY} if there is any finding
   */
  public void run() throws Failure {
    List<FailedEndpoint> failed = failedEndpoints();
    // Members that wait for each other have published nothing yet.
    boolean awaitsOthers =
        Stream.of(Wait.MOVE_LACKS_MAJORITY, Wait.JOIN_LACKS_FOUNDERS)
            .anyMatch(wait ->
                failed.stream().anyMatch(endpoint -> endpoint.problem().contains(wait.advice())));
    List<Json> listed = awaitsOthers ? List.of() : members(failed);
    List<String> findings = new ArrayList<>();
    List<String> notes = new ArrayList<>();
    Optional<Diagnosis> verdict = Optional.empty();
    if (listed.isEmpty()) {
      failed.stream().map(endpoint -> endpoint.finding(CHECK_MEMBER)).forEach(findings::add);
      endOfOwnCertificate().ifPresent(findings::add);
    } else {
      Survey survey = settledReports();
      List<MemberReport> members = survey.members();
      Diagnosis diagnosis = survey.diagnosis();
      if (members.stream()
          .flatMap(member -> member.current().stream())
          .anyMatch(StorageFindings::isFilledByKeys)) {
        findings.add(largestPrefix());
      }
      failed.stream()
          .filter(endpoint -> members.stream().noneMatch(endpoint::isReportedFor))
          .map(endpoint ->
              endpoint.finding(endpoint.isAdvertised(listed) ? CHECK_MEMBER : NOT_ADVERTISED))
          .forEach(findings::add);
      endOfOwnCertificate().ifPresent(findings::add);
      diagnosis = diagnosis.with(waitsOfOtherSide(failed, diagnosis), findings);
      findings = diagnosis.findings();
      verdict = Optional.of(diagnosis);
      notes.addAll(diagnosis.notes());
      new NetworkFindings(members).roundTrips().ifPresent(notes::add);
      notes.addAll(Checklist.notes(listed, members));
      Rollback.note(members).ifPresent(notes::add);
      notes.addAll(Reports.ignoredFlags(members, cluster));
      notes.addAll(Reports.conventions(members, cluster));
      Reports.differentApis(members, cluster).ifPresent(notes::add);
      notes.addAll(
          new UpgradeCheck(
                  BuildVersion.conclave(),
                  listed,
                  (member, path) -> Reports.jsonAt(member, path, cluster))
              .notes(members));
    }
    print(verdict, findings, notes);
    if (!findings.isEmpty()) {
      throw new Failure(Failure.UNHEALTHY, "");
    }
  }

  /**
   * @param verdict empty if no member was reached
   */
  private void print(Optional<Diagnosis> verdict, List<String> findings, List<String> notes) {
    if (printsJson) {
      console
          .out()
          .println(
              JsonDocument.forTerminal(json -> {
                json.writeStringProperty(
                    "state", verdict.map(Diagnosis::stateName).orElse("unknown"));
                json.writeStringProperty("headline", verdict.map(Diagnosis::headline).orElse(""));
                JsonDocument.writeStrings(json, "findings", findings);
                JsonDocument.writeStrings(json, "notes", notes);
              }));
      return;
    }
    verdict.ifPresent(diagnosis -> console.out().println(diagnosis.headline()));
    findings.forEach(finding -> console.out().println(TerminalText.line(finding)));
    notes.forEach(note -> console.out().println("note: " + TerminalText.line(note)));
  }

  /** Members report only their own certificates, so no alert covers a client's. */
  private Optional<String> endOfOwnCertificate() {
    return cluster.ownCertificates().stream()
        .min(Comparator.comparing(X509Certificate::getNotAfter))
        .flatMap(first ->
            Diagnosis.certificateEnd(
                    Duration.between(Instant.now(), first.getNotAfter().toInstant()))
                .map(end ->
                    ("the certificate that doctor uses (%s) %s: renew it, and check those of the"
                            + " other clients. See \"Renewal\" in docs/operate/tls.md.")
                        .formatted(first.getSubjectX500Principal().getName(), end)));
  }

  /** The member list comes from one side of a dispute, which may not know the other's URLs. */
  private List<String> waitsOfOtherSide(List<FailedEndpoint> failed, Diagnosis diagnosis)
      throws Failure {
    List<String> findings = new ArrayList<>();
    for (String url : cluster.list(",").split(",")) {
      if (diagnosis.state() != Diagnosis.State.HEALTHY
          && failed.stream().noneMatch(endpoint -> endpoint.url().equals(url))) {
        Reports.waitsAt(url, cluster).stream()
            .map(Wait::advice)
            .filter(
                advice -> diagnosis.findings().stream().noneMatch(known -> known.contains(advice)))
            .forEach(advice -> findings.add("the member at " + url + " " + advice + "."));
      }
    }
    return findings;
  }

  /** The members' diagnosis needs no credentials, so it names no keys. This request does. */
  private String largestPrefix() {
    String reason = "no key may be read";
    try {
      Optional<LargestPrefix> found = LargestPrefix.find(cluster);
      if (found.isPresent()) {
        return found.get().finding();
      }
    } catch (Failure refused) {
      reason = refused.getMessage().lines().findFirst().orElse("").replaceFirst("^Error: +", "");
    }
    return "the largest prefix is unknown (%s): run 'conclavectl du' as a user who may read all keys."
        .formatted(reason);
  }

  private List<FailedEndpoint> failedEndpoints() throws Failure {
    List<FailedEndpoint> failed = new ArrayList<>();
    Set<String> responded = new HashSet<>();
    Map<String, FailedEndpoint> unreachable = new LinkedHashMap<>();
    for (String url : cluster.list(",").split(",")) {
      // A URL without a port expands to two endpoints; one response is enough.
      String host = url.replaceFirst(":(80|443|2379)$", "");
      try {
        Response version = cluster.sendTo(url, Request.get("/version"));
        responded.add(host);
        Wait.ofLabel(version.headers().getOrDefault(Wait.HEADER, ""))
            .ifPresent(wait ->
                failed.add(new FailedEndpoint(url, url + " " + wait.advice() + ".", false)));
        if (!version.headers().containsKey(Wait.HEADER)
            && !version.body().utf8().contains(Diagnosis.AWAITS_PROMOTION)
            && !version.body().utf8().contains("\"etcdserver\"")) {
          String problem =
              TlsAdvice.of(url, version)
                  .or(() -> cluster.onlyGrpcAt(url))
                  .orElseGet(() -> unusable(url, version));
          failed.add(new FailedEndpoint(url, problem, false));
        } else if (isEtcd(url, version)) {
          failed.add(new FailedEndpoint(url, etcdProblem(url, version), false));
        }
      } catch (IOException failure) {
        boolean isReached =
            !(failure.getCause() instanceof ConnectException
                || failure.getCause() instanceof UnknownHostException);
        Optional<String> advice =
            (isReached ? cluster.onlyGrpcAt(url) : Optional.<String>empty())
                .or(() -> TlsAdvice.of(url, failure));
        String why = String.valueOf(failure.getMessage()).replace(url + ": ", "");
        String problem = advice.orElse("%s does not respond (%s)".formatted(url, why));
        unreachable.merge(
            host,
            new FailedEndpoint(url, problem, advice.isEmpty()),
            (first, second) -> first.isSilent() || !second.isSilent() ? second : first);
      }
    }
    unreachable.keySet().removeAll(responded);
    if (!responded.isEmpty() && cluster.usesDefaults()) {
      unreachable.clear(); // Most members listen on only one of the default endpoints.
    }
    failed.addAll(unreachable.values());
    return failed;
  }

  /** Conclave reports a version of etcd too, but serves the diagnosis even without the v2 API. */
  private boolean isEtcd(String url, Response version) throws IOException, Failure {
    return !version.headers().containsKey(Wait.HEADER)
        && version.status() == 200
        && cluster.sendTo(url, Request.get(Diagnosis.PATH)).status() == 404;
  }

  private static String etcdProblem(String url, Response version) throws IOException {
    return url
        + IS_ETCD
        + Json.parse(version.body()).at("etcdserver").text()
        + ", not Conclave, and doctor examines only Conclave. To replace that etcd, follow"
        + " docs/start/migrate.md. To run both, give Conclave other ports, and name them in"
        + " --endpoints.";
  }

  /** Explains a response to {@code /version} that has no version. */
  private static String unusable(String url, Response response) {
    if (response.status() < 500 && response.status() != 429) {
      return url + " is not a member of a cluster: remove it from --endpoints.";
    }
    Bytes start = response.body().slice(0, Math.min(response.body().length(), CAUSE_BYTES_MAX));
    String cause = start.utf8().strip().lines().findFirst().orElse("no reason given");
    return "%s responds with %d (%s): %s"
        .formatted(
            url,
            response.status(),
            cause,
            cause.contains(Diagnosis.NO_CONNECTIONS)
                ? Diagnosis.FREE_CONNECTIONS
                : "check the log of the member, and of any proxy in front of it.");
  }

  /** Returns the member list, or an empty one if it is unavailable and an endpoint has failed. */
  private List<Json> members(List<FailedEndpoint> failed) throws Failure {
    if (failed.stream().anyMatch(FailedEndpoint::isEtcd)) {
      // An etcd with the v2 API would list its own members.
      List<String> others = new ArrayList<>(List.of(cluster.list(",").split(",")));
      others.removeAll(failed.stream().map(FailedEndpoint::url).toList());
      Optional<String> member =
          others.stream().filter(url -> Reports.respondsAt(url, cluster)).findFirst();
      if (member.isEmpty()) {
        return List.of();
      }
      cluster.prefer(member.get());
    }
    try {
      return MemberCommands.members(cluster);
    } catch (Failure silent) {
      if (failed.isEmpty()) {
        throw silent;
      }
      return List.of();
    }
  }

  /**
   * Returns the members' reports. The peers of a member that has just stopped still count it as
   * reachable, so this asks again until they must have noticed.
   */
  private Survey settledReports() throws Failure {
    long began = System.nanoTime();
    while (true) {
      long waited = System.nanoTime() - began;
      Survey survey = Reports.ofAll(cluster);
      boolean mayHaveStopped =
          waited < PEERS_NOTICE_WITHIN.toNanos()
              && survey.members().stream()
                  .anyMatch(
                      one -> one.runs() && one.contact().failed() && one.contact().hasSilentUrl());
      boolean mayHaveReturned =
          waited < LINKS_SETTLE_WITHIN.toNanos()
              && !new NetworkFindings(survey.members()).findings().isEmpty();
      if (!mayHaveStopped && !mayHaveReturned) {
        return survey;
      }
      Console.pause(RETRY_INTERVAL);
    }
  }
}
