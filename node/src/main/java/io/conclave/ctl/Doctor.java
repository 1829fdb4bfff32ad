package io.conclave.ctl;

import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.client.Diagnosis;
import io.conclave.client.MemberReport;
import io.conclave.ctl.Cluster.ErrorFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Implements {@code doctor}: queries all members of a cluster and prints its {@link Diagnosis}. */
final class Doctor {
  private final Console console;
  private final Cluster cluster;

  Doctor(Arguments arguments, Console console) throws Failure {
    this.console = console;
    this.cluster = Cluster.given(arguments, console, ErrorFormat.IN_DETAIL);
    cluster.removeDeadline();
  }

  /**
   * Prints the diagnosis and the findings.
   *
   * @throws Failure with status {@link Failure#UNHEALTHY} if there is any finding
   */
  void run() throws Failure {
    List<String> findings = endpoints();
    List<MemberReport> members = members(findings);
    if (!members.isEmpty()) {
      Diagnosis diagnosis = Diagnosis.of(members, running(members));
      console.out().println(diagnosis.headline());
      findings.addAll(0, diagnosis.findings());
    }
    findings.forEach(console.out()::println);
    if (!findings.isEmpty()) {
      throw new Failure(Failure.UNHEALTHY, "");
    }
  }

  /** Checks the given endpoints, and returns the findings about them. */
  private List<String> endpoints() throws Failure {
    List<String> findings = new ArrayList<>();
    Set<String> responded = new HashSet<>();
    Map<String, String> unreachable = new LinkedHashMap<>();
    for (String url : cluster.list(",").split(",")) {
      // A URL without a port expands to two endpoints; one response is enough.
      String host = url.replaceFirst(":(80|443|2379)$", "");
      try {
        Response version = cluster.sendTo(url, Request.get("/version"));
        responded.add(host);
        if (!version.body().utf8().contains("\"etcdserver\"")) {
          findings.add(url + " is not a member of a cluster: leave it out of --endpoints.");
        }
      } catch (IOException silent) {
        String why = silent.getMessage().replace(url + ": ", "");
        unreachable.put(host, "the endpoint %s does not answer (%s).".formatted(url, why));
      }
    }
    unreachable.keySet().removeAll(responded);
    if (!responded.isEmpty() && cluster.usesDefaults()) {
      unreachable.clear(); // Most members listen on only one of the default endpoints.
    }
    findings.addAll(unreachable.values());
    return findings;
  }

  /**
   * Returns the members' reports, or none if the member list is unavailable and a finding already
   * exists.
   */
  private List<MemberReport> members(List<String> findings) throws Failure {
    try {
      return Reports.ofAll(cluster);
    } catch (Failure silent) {
      if (findings.isEmpty()) {
        throw silent;
      }
      return List.of();
    }
  }

  /** Returns the ids of the members that respond, or are in contact with one that does. */
  static Set<String> running(List<MemberReport> members) {
    Set<String> running = new HashSet<>();
    members.stream()
        .filter(MemberReport::responded)
        .forEach(
            member -> {
              running.add(member.id());
              running.addAll(member.activePeers());
            });
    return running;
  }
}
