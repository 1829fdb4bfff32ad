package io.conclave.ctl.archive.feed;

import io.conclave.base.MalformedData;
import io.conclave.ctl.archive.copy.CopyThread;
import io.conclave.ctl.archive.format.ArchiveLog;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.read.Base;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.grpc.SnapshotDownload;
import io.conclave.ctl.process.Failure;
import io.conclave.etcd.v3.SnapshotRecords;
import io.conclave.net.grpc.AuthStatusResponse;
import io.conclave.net.grpc.Status.Code;
import io.conclave.persistence.backup.Progress;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/** Adds bases to one timeline. It downloads them on a thread of its own, so the feed goes on. */
final class Snapshots implements AutoCloseable {
  private static final Duration MESSAGE_TIMEOUT = Duration.ofMinutes(5);
  private static final Duration RETRY_PAUSE = Duration.ofMinutes(1);
  private static final Duration USERS_CHECK_INTERVAL = Duration.ofSeconds(10);

  /** A change of users brings the next snapshot forward, but at most to this interval. */
  private static final Duration USERS_INTERVAL = Duration.ofHours(1);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

  private record Download(Thread thread, FutureTask<Base> result) {}

  private final ArchiveWriter writer;
  private final Duration interval;
  private final Optional<CopyThread> copy;
  private final ArchiveLog log;
  private final Timer retry = new Timer();
  private final Timer usersCheck = new Timer();
  private final Timer check = new Timer();
  private final BaseInspection inspection;
  private @Nullable Download download;

  /** Grows with each early snapshot, so that a lasting cause does not fill the disk. */
  private Duration earlyPause = CHECK_INTERVAL;

  /** The last revision that has arrived without its changes of attributes. */
  private long incompleteUntil;

  Snapshots(ArchiveWriter writer, Duration interval, Optional<CopyThread> copy, ArchiveLog log) {
    this.writer = writer;
    this.interval = interval;
    this.copy = copy;
    this.log = log;
    this.inspection = new BaseInspection(writer);
  }

  /**
   * Notes that Conclave has sent the revisions from {@code first} to {@code last}, if there are
   * any.
   *
   * @param attributesFrom the revision from which the member has the changes of attributes
   */
  void received(long first, long last, long attributesFrom) {
    long lacking = Math.min(last, attributesFrom - 1);
    if (lacking >= first) {
      incompleteUntil = lacking;
    }
  }

  /** Downloads a snapshot that has everything that the cluster had at the probe. */
  Base take(Client client, Source.Probe probe) throws IOException, CallFailure {
    Path file = writer.downloadFile();
    try (FileChannel channel = DurableFiles.open(file)) {
      if (!SnapshotDownload.to(
          channel.truncate(0), client, 0, () -> MESSAGE_TIMEOUT, this::admit)) {
        throw new CallFailure(Code.UNAVAILABLE, "the snapshot does not match its SHA-256");
      }
      channel.force(true);
      long revision = SnapshotRecords.revision(file);
      if (revision < probe.revision() || Source.probe(client).clusterId() != probe.clusterId()) {
        throw new CallFailure(Code.UNAVAILABLE, "the member has sent an outdated snapshot");
      }
      return new Base(file, revision, probe.time());
    } catch (IOException | CallFailure failed) {
      Files.deleteIfExists(file);
      throw failed;
    }
  }

  private Progress admit(long sizeBytes) throws IOException {
    long free = DiskReserve.usableBytes(writer.downloadFile());
    if (free < sizeBytes) {
      throw new IOException(
          "No space left for a snapshot of %d bytes, only %d".formatted(sizeBytes, free));
    }
    return new Progress("saving a snapshot", sizeBytes, log);
  }

  /** Starts a download that is due, or adds one whose revision the archive has reached. */
  void advance(Client client, Origin origin) throws IOException, Failure, InterruptedException {
    if (download != null) {
      finish(download.result);
    } else if (retry.isDue() && isDue(client, origin)) {
      Client own = client.withTls(client.settings().tls());
      var result =
          new FutureTask<>(() -> {
            try (own) {
              return take(own, Source.probe(own));
            }
          });
      download = new Download(Thread.ofPlatform().daemon().name("snapshot").start(result), result);
    }
  }

  private boolean isDue(Client client, Origin origin) throws CallFailure, IOException {
    Base newest = writer.newestBase().orElseThrow();
    Duration age = Duration.between(newest.time(), Instant.now());
    if (age.compareTo(interval) >= 0) {
      earlyPause = CHECK_INTERVAL;
      return true;
    }
    Instant keysSince = copy.map(running -> running.state().keys().since()).orElse(Instant.EPOCH);
    if (newest.time().toEpochMilli() <= keysSince.toEpochMilli()
        && Instant.now().isAfter(keysSince)) {
      log.accept("taking a snapshot early, because the copy has new recipients");
      return true;
    }
    if (!check.restartIfDue(CHECK_INTERVAL)) {
      return false;
    }
    Optional<String> reason = inspection.fault(newest, origin.isConclave());
    if (origin.isConclave() && incompleteUntil > newest.revision()) {
      reason = Optional.of(BaseInspection.INCOMPLETE);
    } else if (reason.isEmpty()
        && !origin.isConclave()
        && usersCheck.restartIfDue(USERS_CHECK_INTERVAL)) {
      boolean comparesUsers = age.compareTo(USERS_INTERVAL) >= 0;
      reason = Source.authStatus(client).flatMap(now -> authChange(newest, now, comparesUsers));
    }
    if (reason.isPresent()) {
      log.accept("taking a snapshot early, because " + reason.get());
      earlyPause = Collections.min(List.of(earlyPause.multipliedBy(4), USERS_INTERVAL));
      check.restart(earlyPause);
    }
    return reason.isPresent();
  }

  private static Optional<String> authChange(
      Base base, AuthStatusResponse now, boolean comparesUsers) {
    try {
      if (now.enabled() != SnapshotRecords.isAuthEnabled(base.file())) {
        return Optional.of("authentication was turned " + (now.enabled() ? "on" : "off"));
      }
      return comparesUsers && now.authRevision() > SnapshotRecords.authRevision(base.file())
          ? Optional.of("users or roles have changed")
          : Optional.empty();
    } catch (IOException | MalformedData damaged) {
      return Optional.of(Archiver.describe(damaged));
    }
  }

  private void finish(FutureTask<Base> result) throws IOException, InterruptedException {
    try {
      if (result.isDone() && result.get().revision() <= writer.last()) {
        download = null;
        writer.addBase(result.get());
        log.accept("saved a snapshot of revision " + result.get().revision());
      }
    } catch (ExecutionException failed) {
      download = null;
      retry.restart(Collections.min(List.of(RETRY_PAUSE, interval)));
      log.problem(
          "cannot take a snapshot, and will try again: "
              + Archiver.describe(result.exceptionNow()));
    }
  }

  /** Abandons the download, which may belong to another timeline. A later one can be started. */
  @Override
  public void close() throws IOException {
    inspection.close();
    incompleteUntil = 0;
    if (download != null) {
      download.thread.interrupt();
      try {
        download.thread.join();
      } catch (InterruptedException stopped) {
        Thread.currentThread().interrupt();
      }
      download = null;
      Files.deleteIfExists(writer.downloadFile());
    }
  }
}
