package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.connection.ReadinessProbe;
import io.conclave.ctl.v3.etcd.MemberPlan.Entry;
import io.conclave.net.http.MemberUrl;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Looks at the chart's pods without a certificate or a password, which an upgrade may change. */
final class PodSurvey {
  private static final String PROBE_PORT = "2381";

  private PodSurvey() {}

  /** Returns whether one of the pods, given with their peer URLs, has an address. */
  static boolean anyExists(Map<String, Set<String>> pods) {
    return pods.values().stream()
        .anyMatch(urls -> !new InetSocketAddress(host(urls), 0).isUnresolved());
  }

  /** Returns each pod as a voter, which responds if it is ready. */
  static List<Entry> members(Map<String, Set<String>> pods) {
    List<Entry> members = new ArrayList<>();
    pods.forEach(
        (name, urls) -> {
          URI probe = URI.create(new MemberUrl("http", host(urls), PROBE_PORT) + "/readyz");
          members.add(new Entry(0, name, urls, true, ReadinessProbe.passes(probe), false));
        });
    return members;
  }

  private static String host(Set<String> peerUrls) {
    return MemberUrl.parse(List.copyOf(peerUrls)).getFirst().host();
  }
}
