package io.conclave.ctl.archive.feed;

import io.conclave.ctl.archive.copy.CopyThread;
import io.conclave.ctl.archive.format.ArchiveLog;
import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.format.TimelineId;
import io.conclave.ctl.archive.prune.Pruner;
import io.conclave.ctl.archive.read.Base;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Status.Code;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an archive current until it is stopped. After each failure it continues from what is on
 * disk, exactly as after a restart. Only mistakes that show at the start end it.
 */
public final class Archiver {
  private static final Duration RETRY_PAUSE = Duration.ofMillis(500);
  private static final Duration DISK_RETRY_PAUSE = Duration.ofSeconds(3);
  private static final Duration REMINDER_INTERVAL = Duration.ofMinutes(1);
  private static final int DOUBLINGS_MAX = 11;
  private static final Duration PRUNE_INTERVAL = Duration.ofSeconds(30);
  private static final Duration MERGE_INTERVAL = Duration.ofSeconds(5);

  /** Replaced files stay this long, for programs that are copying the archive. */
  private static final Duration COPY_TIME = Duration.ofMinutes(2);

  /** The flags of the same names. */
  public record Settings(Duration keep, Duration snapshotInterval, boolean allowsV2Keys) {}

  /** Returns a client like the given one, with the certificates that are on disk now. */
  @FunctionalInterface
  public interface Renewal {
    Client renew(Client client) throws Failure;
  }

  private final ArchiveWriter writer;
  private final Pruner pruner;
  private final Optional<CopyThread> copy;
  private final Settings settings;
  private final Renewal renewal;
  private final ArchiveLog log;
  private final Snapshots snapshots;
  private final Timer pruning = new Timer();
  private final Timer merging = new Timer();
  private final Timer reminder = new Timer();
  private Client client;
  private @Nullable TimelineEnded ended;
  private String problem = "";
  private boolean hasWorked;

  /** The timelines that have ended since the archive last caught up with the cluster. */
  private int futileTimelines;

  private volatile boolean isStopping;

  public Archiver(
      ArchiveWriter writer,
      Pruner pruner,
      Optional<CopyThread> copy,
      Settings settings,
      Client client,
      Renewal renewal,
      ArchiveLog log) {
    this.writer = writer;
    this.pruner = pruner;
    this.copy = copy;
    this.settings = settings;
    this.client = client;
    this.renewal = renewal;
    this.log = log;
    this.snapshots = new Snapshots(writer, settings.snapshotInterval, copy, log);
  }

  /** Makes {@link #run} commit what it has received, and return. Any thread may call it. */
  public void stop() {
    isStopping = true;
  }

  private boolean isRunning() {
    return !isStopping && !Thread.currentThread().isInterrupted();
  }

  /** Runs until {@link #stop} or an interrupt. */
  public void run() throws Failure, IOException {
    try (snapshots) {
      while (isRunning()) {
        try {
          follow(prepare());
        } catch (TimelineEnded end) {
          endTimeline(end);
        } catch (DamagedArchive damaged) {
          endTimeline(new TimelineEnded(Origin.Cause.GAP, describe(damaged)));
        } catch (Failure failure) {
          recoverConnection(failure);
        } catch (IOException failure) {
          recoverDisk(failure);
        } catch (InterruptedException interrupted) {
          Thread.currentThread().interrupt();
        }
      }
    } finally {
      client.close();
    }
    log.accept("stopped at revision " + writer.last());
  }

  /** Begins a timeline if the newest one cannot be continued, and returns the current origin. */
  private Origin prepare() throws Failure, IOException, TimelineEnded {
    writer.reload();
    boolean isConclave = Source.isConclave(client);
    if (!hasWorked && !isConclave && !settings.allowsV2Keys) {
      try {
        Source.requireNoV2Keys(client);
      } catch (Failure refused) {
        if (writer.isEmpty()) {
          throw refused;
        }
        log.problem(describe(refused)); // A new v2 key must not stop the archive of the others.
      }
    }
    if (writer.isEmpty()) {
      begin(isConclave, Origin.Cause.FIRST, "the archive was created");
    } else if (ended != null) {
      begin(isConclave, ended.kind, ended.reason);
    }
    Timeline timeline = writer.timeline();
    if (timeline.endsInFuture()) {
      throw new TimelineEnded(Origin.Cause.GAP, "the clock was set back from " + timeline.end());
    }
    Origin origin = timeline.origin();
    if (origin.isConclave() != isConclave) {
      Continuity.endAtMove(client, timeline, product(isConclave));
    }
    return origin;
  }

  private void begin(boolean isConclave, Origin.Cause cause, String reason)
      throws Failure, IOException {
    snapshots.close();
    Source.requireOneCluster(client);
    Source.Probe probe = Source.probe(client);
    Base base = snapshots.take(client, probe);
    writer.begin(
        new Origin(isConclave, probe.clusterId(), cause, reason), base.file(), base.time());
    ended = null;
    log.accept(
        "timeline %d begins with a snapshot of revision %d"
            .formatted(writer.timelineNumber(), base.revision()));
    prune(COPY_TIME);
  }

  private void follow(Origin origin)
      throws IOException, Failure, TimelineEnded, InterruptedException {
    var recorder = new Recorder(client, writer, origin);
    Instant before = writer.end();
    try (Feed feed =
        origin.isConclave()
            ? new HistoryFeed(client, recorder, snapshots)
            : new WatchFeed(client, recorder)) {
      while (isRunning()) {
        feed.advance();
        if ((!hasWorked || !problem.isEmpty()) && !writer.end().equals(before)) {
          log.accept(
              "archiving %s cluster %x; revision %d is durable"
                  .formatted(product(origin.isConclave()), origin.clusterId(), writer.last()));
          hasWorked = true;
          futileTimelines = 0;
          problem = "";
        }
        snapshots.advance(client, origin);
        if (pruning.restartIfDue(
            settings.keep.compareTo(PRUNE_INTERVAL) < 0 ? settings.keep : PRUNE_INTERVAL)) {
          prune(COPY_TIME);
        }
        if (merging.restartIfDue(MERGE_INTERVAL)) {
          writer.merge(Instant.now());
        }
      }
    } finally {
      // The last changes before the loss of a cluster cannot be fetched again.
      if (Thread.interrupted()) {
        stop(); // An interrupted thread cannot write files.
      }
      recorder.commit();
    }
  }

  /** A time of zero is for a full disk, which cannot wait for any copy. */
  private void prune(Duration copyTime) throws IOException {
    writer.deleteReplaced(Instant.now().minus(copyTime));
    TimelineId current = writer.timelineId();
    pruner.prune(
        current,
        moment ->
            copyTime.isZero() || copy.isEmpty() || copy.get().state().hasPassed(moment, current));
  }

  private void endTimeline(TimelineEnded end) {
    ended = end;
    report(
        "timeline %d ends at revision %d, because %s"
            .formatted(writer.timelineNumber(), writer.last(), end.reason));
    // A cluster that compacts faster than it sends a snapshot would fill the disk with snapshots.
    Duration pause = RETRY_PAUSE.multipliedBy(1L << Math.min(futileTimelines++, DOUBLINGS_MAX));
    if (futileTimelines > 2) {
      log.problem(
          "the next snapshot waits %d s; let the cluster keep its history for longer than a snapshot takes"
              .formatted(pause.toSeconds()));
    }
    var wait = new Timer();
    wait.restart(pause);
    while (isRunning() && !wait.isDue()) {
      Console.pause(RETRY_PAUSE);
    }
  }

  private void recoverConnection(Failure failure) throws Failure {
    boolean isTemporary = failure instanceof CallFailure call && call.isTemporary();
    if (isRunning() && !hasWorked && (writer.isEmpty() || !isTemporary)) {
      throw lacksRole(failure)
          ? new Failure(failure.status(), "Error: " + describe(failure))
          : failure;
    }
    report("cannot read from the cluster, and will try again: " + describe(failure));
    Console.pause(RETRY_PAUSE);
    client.close();
    try {
      if (failure instanceof CallFailure call && call.code() == Code.UNAVAILABLE) {
        client.recover(call); // After a timeout, the client has already chosen the next endpoint.
      }
      client = renewal.renew(client);
    } catch (Failure unusable) {
      report("cannot read the certificates again: " + describe(unusable));
    }
  }

  private void recoverDisk(IOException failure) throws IOException {
    if (isRunning()
        && (writer.isEmpty() || (!hasWorked && failure instanceof AccessDeniedException))) {
      throw failure;
    }
    String finding = describe(failure);
    try {
      snapshots.close();
      writer.reload();
      prune(Duration.ZERO);
    } catch (IOException alsoFailed) {
      finding += "; " + describe(alsoFailed);
    }
    report(
        "cannot write the archive, and will try again: "
            + finding
            + ". If the disk is full, make room, or run 'conclavectl archive prune' with a lower"
            + " --keep");
    if (isRunning()) {
      Console.pause(DISK_RETRY_PAUSE);
    }
  }

  /** Logs a new problem at once, and a lasting one from time to time. */
  private void report(String text) {
    if (isRunning() && (!text.equals(problem) || reminder.isDue())) {
      log.problem(text);
      reminder.restart(REMINDER_INTERVAL);
    }
    problem = text;
  }

  /** Returns the message of a failure as one line. */
  static String describe(Throwable failure) {
    String text = String.valueOf(failure.getMessage()).replace("Error: ", "").replace("\n", "; ");
    if (failure instanceof AccessDeniedException) {
      return text + ": permission denied";
    }
    return lacksRole(failure)
        ? text + "; the archive needs a user with the role root (--user or --cert)"
        : text;
  }

  private static boolean lacksRole(Throwable failure) {
    return failure instanceof CallFailure call
        && (call.is(EtcdError.PERMISSION_DENIED) || call.is(EtcdError.USER_EMPTY));
  }

  private static String product(boolean isConclave) {
    return isConclave ? "Conclave" : "etcd";
  }
}
