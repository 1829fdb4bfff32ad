package io.conclave.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.SummarySnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

final class MetricsTest {
  private static final ActorTestKit KIT = ActorTestKit.create();
  private static final Pattern NAME =
      Pattern.compile("\\b(?:etcd|grpc_server|conclave|jvm|process)_\\w+");
  private static final Path DEPLOY = Path.of("../deploy");

  private final Metrics metrics = Metrics.of(KIT.system());

  @AfterAll
  static void end() {
    KIT.shutdownTestKit();
  }

  @Test
  void alertsAndDashboardAskForWhatIsThere() throws IOException {
    for (String file : List.of("prometheus/alerts.yml", "grafana/conclave.json")) {
      Set<String> asked = new TreeSet<>();
      NAME.matcher(Files.readString(DEPLOY.resolve(file)))
          .results()
          .map(MatchResult::group)
          .forEach(asked::add);
      assertFalse(asked.isEmpty(), file);
      asked.removeAll(names());
      assertEquals(Set.of(), asked, file);
    }
  }

  @Test
  void samplesHaveLabelsAndNamesAsDeclared() {
    metrics.httpFailed.labelValues("GET", "404").inc(2);
    metrics.journalAppends.observe(0.001_6);
    metrics.httpSuccessful.labelValues("GET").observe(0.000_6);
    metrics.proposalsPending.read(() -> 7);
    metrics.alarms.readPresent(() -> List.of(List.of("a1", "NOSPACE")));
    GrpcMetrics.Method range = metrics.grpc.register("unary", "KV", "Range", false, false);
    for (int code : List.of(0, 0, 11)) {
      range.handled(code, range.started());
    }
    String text = metrics.toString();
    for (String line :
        List.of(
            "# TYPE etcd_http_failed_total counter",
            "etcd_http_failed_total{code=\"404\",method=\"GET\"} 2.0",
            "etcd_wal_fsync_durations_seconds_bucket{le=\"0.001\"} 0",
            "etcd_wal_fsync_durations_seconds_bucket{le=\"0.002\"} 1",
            "etcd_wal_fsync_durations_seconds_bucket{le=\"8.192\"} 1",
            "etcd_http_successful_duration_second_bucket{method=\"GET\",le=\"5.0E-4\"} 0",
            "etcd_http_successful_duration_second_bucket{method=\"GET\",le=\"2.048\"} 1",
            "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.002\"} 1",
            "# TYPE etcd_server_proposals_failed_total counter",
            "etcd_server_proposals_pending 7.0",
            "etcd_debugging_server_alarms{alarm_type=\"NOSPACE\",server_id=\"a1\"} 1.0",
            "etcd_server_range_duration_seconds_count{success=\"true\"} 2",
            "etcd_server_request_duration_seconds_count{success=\"false\",type=\"Range\"} 1",
            "etcd_server_health_failures 0.0",
            "# TYPE etcd_debugging_lease_ttl_total histogram",
            "# TYPE etcd_server_pending_proposal_total gauge",
            "etcd_server_pending_proposal_total 7.0")) {
      assertTrue(text.contains("\n" + line + "\n"), line + " is not in\n" + text);
    }
  }

  /** Returns the names of all possible samples, without labels. */
  private Set<String> names() {
    var _ = metrics.toString(); // The first rendering adds the metrics of the JVM.
    Set<String> names = new TreeSet<>();
    for (MetricSnapshot metric : metrics.registry.scrape()) {
      String name = metric.getMetadata().getPrometheusName();
      switch (metric) {
        case CounterSnapshot unused -> names.add(name + "_total");
        case HistogramSnapshot unused ->
            names.addAll(List.of(name + "_bucket", name + "_sum", name + "_count"));
        case SummarySnapshot unused -> names.addAll(List.of(name + "_sum", name + "_count"));
        default -> names.add(name);
      }
    }
    return names;
  }
}
