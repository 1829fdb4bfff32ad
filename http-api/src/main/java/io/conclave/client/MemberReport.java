package io.conclave.client;

import io.conclave.client.ClusterClient.Response;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;

/**
 * The status of one member at one moment, as input to {@link Diagnosis}: the values from its {@code
 * /metrics}, or the reasons why it cannot be queried.
 *
 * @param name the member's name; empty if it has never started
 * @param problems one error message for each URL that failed
 * @param url the first URL that responded; empty if none did
 * @param figures the values from {@code /metrics} by name, summed over all labels; for certificate
 *     expiry, the minimum
 * @param activePeers the ids of the peers that the member reports as active
 * @param version the member's version; empty if it reports none
 * @param clockAhead how far its clock is ahead of this machine's, to about a second; empty if
 *     unknown
 * @param atNanos the {@link System#nanoTime} at which the report was made
 */
public record MemberReport(
    String id,
    String name,
    List<String> problems,
    String url,
    Map<String, Double> figures,
    Set<String> activePeers,
    String version,
    Optional<Duration> clockAhead,
    long atNanos) {
  private static final String BUILD = "conclave_build_info";
  private static final String PEER_ACTIVE = "etcd_peer_active";
  private static final String EXPIRY = "etcd_tls_certificate_expiry_seconds";

  /**
   * Creates the report of a member that responded.
   *
   * @param metrics its response to {@code GET /metrics}
   * @param problems the errors of the URLs that were tried before {@code url}
   */
  public static MemberReport of(
      String id, String name, List<String> problems, String url, Response metrics) {
    return of(id, name, problems, url, metrics.body().utf8(), clockAhead(metrics));
  }

  /** Creates the report of the local member from the text of its metrics. */
  public static MemberReport of(String id, String name, String metrics) {
    return of(id, name, List.of(), "here", metrics, Optional.empty());
  }

  private static MemberReport of(
      String id,
      String name,
      List<String> problems,
      String url,
      String metrics,
      Optional<Duration> clockAhead) {
    Map<String, Double> figures = new HashMap<>();
    Set<String> activePeers = new HashSet<>();
    String version = "";
    for (String line : metrics.split("\n")) {
      int end = line.indexOf('{') < 0 ? line.indexOf(' ') : line.indexOf('{');
      if (end <= 0 || line.startsWith("#")) {
        continue;
      }
      String metric = line.substring(0, end);
      try {
        double value = Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1));
        figures.merge(metric, value, metric.equals(EXPIRY) ? Math::min : Double::sum);
        if (metric.equals(BUILD)) {
          version = label(line, "version");
        } else if (metric.equals(PEER_ACTIVE) && value == 1) {
          activePeers.add(label(line, "peer"));
        }
      } catch (NumberFormatException other) {
        // Skip a line whose value is not a number in Java's format.
      }
    }
    return new MemberReport(
        id, name, problems, url, figures, activePeers, version, clockAhead, System.nanoTime());
  }

  /** Creates the report of a member that did not respond, or was not queried. */
  public static MemberReport unreachable(String id, String name, List<String> problems) {
    return new MemberReport(
        id, name, problems, "", Map.of(), Set.of(), "", Optional.empty(), System.nanoTime());
  }

  public boolean isStarted() {
    return !name.isEmpty();
  }

  public boolean responded() {
    return !url.isEmpty();
  }

  /** Returns the name to display: the member's name, or its id if it has never started. */
  public String title() {
    return isStarted() ? name : id;
  }

  public OptionalDouble metric(String metric) {
    Double value = figures.get(metric);
    return value == null ? OptionalDouble.empty() : OptionalDouble.of(value);
  }

  /** Returns the index of the newest entry that the member has applied. */
  public OptionalDouble applied() {
    return metric("etcd_server_proposals_applied_total");
  }

  public boolean leads() {
    return metric("etcd_server_is_leader").orElse(0) == 1;
  }

  public boolean knowsLeader() {
    return metric("etcd_server_has_leader").orElse(0) == 1;
  }

  /** Returns the time until the first of the member's certificates expires; empty without TLS. */
  Optional<Duration> certificateLeft() {
    OptionalDouble seconds = metric(EXPIRY);
    return seconds.isEmpty()
        ? Optional.empty()
        : Optional.of(Duration.ofSeconds((long) seconds.getAsDouble()));
  }

  private static String label(String line, String name) {
    int start = line.indexOf(name + "=\"");
    int from = start + name.length() + 2;
    int end = start < 0 ? -1 : line.indexOf('"', from);
    return end < 0 ? "" : line.substring(from, end);
  }

  private static Optional<Duration> clockAhead(Response response) {
    try {
      String date = response.headers().getOrDefault("date", "");
      Instant there = ZonedDateTime.parse(date, DateTimeFormatter.RFC_1123_DATE_TIME).toInstant();
      return Optional.of(Duration.between(Instant.now(), there));
    } catch (DateTimeParseException none) {
      return Optional.empty();
    }
  }
}
