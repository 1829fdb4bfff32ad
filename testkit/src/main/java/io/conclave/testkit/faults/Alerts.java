package io.conclave.testkit.faults;

import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Evaluates the shipped alerts with promtool. */
final class Alerts {
  private static final Pattern SAMPLE = Pattern.compile("(?m)^(\\w+)(?:\\{(.*)})? (\\S+)$");
  private static final Pattern FIRING = Pattern.compile("alertname=\\\\?\"(\\w+)");

  /** The first scrape loads classes. */
  private static final Duration SCRAPE_TIMEOUT = Duration.ofSeconds(30);

  private Alerts() {}

  /** Returns the alerts that would fire if the members' metrics stayed as they are. */
  static Set<String> firing(HostedCluster cluster) throws IOException, InterruptedException {
    String rules =
        Files.readString(LaunchCommand.projectRoot().resolve("deploy/prometheus/alerts.yml"));
    var series = new StringBuilder();
    for (Host host : cluster.hosts()) {
      String metrics =
          WireConnection.exchange(
                  host.url(Host.METRICS_PORT), WireRequest.get("/metrics"), SCRAPE_TIMEOUT)
              .text();
      SAMPLE
          .matcher(metrics)
          .results()
          .filter(sample -> rules.contains(sample.group(1)))
          .forEach(sample ->
              series.append(
                  "      - {series: '%s{instance=\"%s\",%s}', values: %s+0x12}\n"
                      .formatted(
                          sample.group(1),
                          host.name(),
                          Objects.requireNonNullElse(sample.group(2), ""),
                          sample.group(3))));
    }
    Files.writeString(cluster.shell.directory().resolve("alerts.yml"), rules);
    // The test expects no alert, so its failure lists them.
    Files.writeString(
        cluster.shell.directory().resolve("firing.yml"),
        """
        rule_files: [alerts.yml]
        tests:
          - interval: 1m
            promql_expr_test: [{expr: 'ALERTS{alertstate="firing"}', eval_time: 11m, exp_samples: []}]
            input_series:
        """
            + series);
    String output = cluster.shell.run("\"${PROMTOOL:-promtool}\" test rules firing.yml || :");
    if (!output.contains("SUCCESS") && !output.contains("got:")) {
      throw new IOException("promtool failed: " + output);
    }
    return FIRING
        .matcher(output)
        .results()
        .map(found -> found.group(1))
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
