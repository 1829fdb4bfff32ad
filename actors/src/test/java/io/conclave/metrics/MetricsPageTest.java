package io.conclave.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.SummarySnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Generates the table of docs/reference/metrics.md from the declarations, also those without a
 * value yet.
 */
final class MetricsPageTest {
  private static final Path PAGE = Path.of("../docs/reference/metrics.md");
  private static final String GENERATED = "<!-- The table below is generated: ./dev rewrite -->\n";

  @Test
  void theManualShowsEveryMetric() throws IOException {
    String rows =
        new Metrics()
            .registry.scrape().stream()
                .filter(metric ->
                    metric.getMetadata().getPrometheusName().matches("(etcd|conclave|grpc)_.*"))
                .map(MetricsPageTest::row)
                .sorted()
                .collect(Collectors.joining());
    String page = Files.readString(PAGE);
    String expected =
        page.substring(0, page.indexOf(GENERATED))
            + GENERATED
            + "\n| Metric | Type | Meaning |\n|---|---|---|\n"
            + rows;
    if (Boolean.getBoolean("conclave.rewrite")) {
      Files.writeString(PAGE, expected);
    }
    assertEquals(expected, Files.readString(PAGE), "run ./dev rewrite");
  }

  private static String row(MetricSnapshot metric) {
    String nameEndAndType =
        switch (metric) {
          case CounterSnapshot counter -> "_total` | counter";
          case GaugeSnapshot gauge -> "` | gauge";
          case HistogramSnapshot histogram -> "` | histogram";
          case SummarySnapshot summary -> "` | summary";
          default -> "` | untyped";
        };
    return "| `%s%s | %s |\n"
        .formatted(
            metric.getMetadata().getPrometheusName(),
            nameEndAndType,
            metric.getMetadata().getHelp());
  }
}
