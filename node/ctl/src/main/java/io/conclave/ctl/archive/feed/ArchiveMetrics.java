package io.conclave.ctl.archive.feed;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.conclave.ctl.archive.copy.CopyState;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.Coverage;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.ctl.archive.write.Verifications;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.DoubleSupplier;
import java.util.function.Function;

/**
 * Serves {@code /metrics}. Ages are computed at each request, so they rise if the archiver hangs.
 */
public final class ArchiveMetrics implements AutoCloseable {
  private final PrometheusRegistry registry = new PrometheusRegistry();
  private final HttpServer server;
  private final Path directory;
  private volatile Optional<Coverage> coverage = Optional.empty();

  public ArchiveMetrics(
      InetSocketAddress address,
      Path directory,
      ArchiveWriter writer,
      Duration snapshotInterval,
      Duration keep)
      throws IOException {
    this.directory = directory;
    gauge(
        "age_seconds",
        "The time since the newest durable revision was the cluster's current one.",
        () -> age(writer.end()));
    gauge("revision", "The newest durable revision.", () -> (double) writer.last());
    gauge(
        "timeline",
        "The number of the timeline. It rises with each gap and each restore of the cluster.",
        writer::timelineNumber);
    gauge(
        "snapshot_overdue_seconds",
        "The time since the next snapshot became due, or 0.",
        () -> writer.newestBase().map(base -> age(base.time().plus(snapshotInterval))).orElse(0.0));
    gauge(
        "verified_timestamp_seconds",
        "The time of the last successful 'archive verify', or 0.",
        () ->
            (double) Verifications.read(directory).passed().orElse(Instant.EPOCH).getEpochSecond());
    gauge(
        "verification_failed",
        "1 if the last 'archive verify' found a problem, otherwise 0.",
        () -> Verifications.read(directory).failed().isPresent() ? 1 : 0);
    gauge(
        "oldest_timestamp_seconds",
        "The oldest restorable moment, or NaN.",
        () -> coverage.map(past -> (double) past.start().getEpochSecond()).orElse(Double.NaN));
    gauge("keep_seconds", "The value of --keep.", () -> (double) keep.toSeconds());
    gauge(
        "missing_ranges",
        "The number of snapshots and runs of revisions whose files are lost.",
        () -> coverage.map(past -> past.missing().size()).orElse(0));
    gauge(
        "copy_lag_seconds",
        "The time by which the copy is behind the archive, or NaN without a copy.",
        () -> ofCopy(copy -> coverage.map(past -> copy.lagBehind(past).toMillis() / 1000.0)));
    gauge(
        "copy_failed",
        "1 if the copy lacks files, has vanished or cannot be written, or NaN without a copy.",
        () -> ofCopy(copy -> Optional.of(copy.error().isEmpty() ? 0 : 1)));
    gauge(
        "copy_oldest_timestamp_seconds",
        "The oldest restorable moment of the copy, or NaN.",
        () -> ofCopy(copy -> copy.oldest().map(Instant::getEpochSecond)));
    gauge(
        "copy_keep_seconds",
        "The retention of the copy, or NaN without a copy.",
        () -> ofCopy(copy -> Optional.of(copy.keep().toSeconds())));
    gauge(
        "copy_key_expiry_timestamp_seconds",
        "The time at which the first key of --encrypt-to expires, or NaN.",
        () -> ofCopy(copy -> copy.keys().expiry().map(Instant::getEpochSecond)));
    gauge(
        "disk_free_bytes",
        "The free space on the archive's disk.",
        () -> (double) directory.toFile().getUsableSpace());
    // The JDK's server takes its limits only from properties.
    System.getProperties().putIfAbsent("jdk.httpserver.maxConnections", "64");
    System.getProperties().putIfAbsent("sun.net.httpserver.maxReqTime", "10");
    server = HttpServer.create(address, 0);
    server.setExecutor(task -> Thread.ofPlatform().daemon().name("metrics").start(task));
    server.createContext("/metrics", this::respond);
    server.start();
  }

  private double ofCopy(Function<CopyState, Optional<Number>> value) {
    try {
      return CopyState.read(directory).flatMap(value).orElse(Double.NaN).doubleValue();
    } catch (IOException unreadable) {
      return Double.POSITIVE_INFINITY;
    }
  }

  private Optional<Coverage> readCoverage() {
    try {
      return Optional.of(Coverage.of(Archive.open(directory)));
    } catch (IOException nothingRestorable) {
      return Optional.empty();
    }
  }

  private static double age(Instant time) {
    return Math.max(0, System.currentTimeMillis() - time.toEpochMilli()) / 1000.0;
  }

  private void gauge(String name, String help, DoubleSupplier value) {
    GaugeWithCallback.builder()
        .name("conclave_archive_" + name)
        .help(help)
        .callback(callback -> callback.call(value.getAsDouble()))
        .register(registry);
  }

  private void respond(HttpExchange exchange) throws IOException {
    try (exchange) {
      coverage = readCoverage();
      exchange.getResponseHeaders().set("Content-Type", PrometheusTextFormatWriter.CONTENT_TYPE);
      exchange.sendResponseHeaders(200, 0);
      PrometheusTextFormatWriter.builder()
          .build()
          .write(exchange.getResponseBody(), registry.scrape());
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
