package io.conclave.ctl.members;

import io.conclave.ctl.members.MemberPlan.Entry;
import io.conclave.ctl.process.Failure;
import io.conclave.net.http.MemberUrl;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;

/** Looks at the chart's pods without a certificate or a password, which an upgrade may change. */
final class PodSurvey {
  private static final String PROBE_PORT = "2381";
  private static final Duration OBSERVATION = Duration.ofSeconds(10);
  private static final int SURVEYS_MIN = 5;
  private static final Duration PAUSE = Duration.ofMillis(500);
  private static final Pattern SPARE_VOTERS =
      Pattern.compile("(?m)^conclave_spare_voters (-?\\d{1,4})");

  private PodSurvey() {}

  /** Returns whether one of the pods, given with their peer URLs, has an address. */
  static boolean anyExists(Map<String, Set<String>> pods) {
    return pods.values().stream()
        .anyMatch(urls -> !new InetSocketAddress(host(urls), 0).isUnresolved());
  }

  /**
   * Refuses the rollout if one of several surveys does. During an interruption of a link, a single
   * survey would take a pod for dead, or the cluster for one without a quorum.
   *
   * @param probe returns the body of a URL that responds with 200
   */
  static void checkRestarts(Rollout rollout, Function<URI, Optional<String>> probe) throws Failure {
    long end = System.nanoTime() + OBSERVATION.toNanos();
    for (int surveys = 0; surveys < SURVEYS_MIN || end - System.nanoTime() > 0; surveys++) {
      survey(rollout, probe);
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  /** Takes each pod for a voter, which responds if it is ready. */
  private static void survey(Rollout rollout, Function<URI, Optional<String>> probe)
      throws Failure {
    Iterator<Optional<String>> pages =
        rollout.wanted().values().stream()
            .gather(
                Gatherers.mapConcurrent(
                    Integer.MAX_VALUE, urls -> metricsIfReady(host(urls), probe)))
            .toList()
            .iterator();
    List<Entry> members = new ArrayList<>();
    List<String> metrics = new ArrayList<>();
    for (var pod : rollout.wanted().entrySet()) {
      Optional<String> page = pages.next();
      members.add(new Entry(0, pod.getKey(), pod.getValue(), true, page.isPresent(), false));
      page.ifPresent(metrics::add);
    }
    rollout.checkRestarts(members);
    OptionalInt spare = spareVoters(metrics);
    if (spare.isPresent()) {
      rollout.checkMargin(metrics.size(), spare.getAsInt());
    }
  }

  private static Optional<String> metricsIfReady(
      String host, Function<URI, Optional<String>> probe) {
    var base = new MemberUrl("http", host, PROBE_PORT);
    return probe
        .apply(URI.create(base + "/readyz"))
        .map(ready -> probe.apply(URI.create(base + "/metrics")).orElse(""));
  }

  /**
   * Returns the median of the pods' counts, because a pod that is cut off or has just started has
   * its own.
   */
  static OptionalInt spareVoters(List<String> metrics) {
    int[] counts =
        metrics.stream()
            .flatMap(page -> SPARE_VOTERS.matcher(page).results())
            .mapToInt(line -> Integer.parseInt(line.group(1)))
            .sorted()
            .toArray();
    return counts.length == 0 ? OptionalInt.empty() : OptionalInt.of(counts[counts.length / 2]);
  }

  private static String host(Set<String> peerUrls) {
    return MemberUrl.parse(List.copyOf(peerUrls)).getFirst().host();
  }
}
