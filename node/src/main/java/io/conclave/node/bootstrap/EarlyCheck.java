package io.conclave.node.bootstrap;

import io.conclave.etcd.EtcdDirectory;
import io.conclave.etcd.v3.ImportRefused;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.log.StartupLog;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/**
 * Finds the obstacles to a move while etcd still serves: peers that this host cannot connect to,
 * and data that cannot be imported. It runs once, on threads of its own, so that it never delays
 * the takeover. Reading the data also warms up the code for the import.
 */
final class EarlyCheck implements AutoCloseable {
  private static final Duration TIME_MAX = Duration.ofSeconds(20);
  private static final Duration PEER_TIMEOUT = Duration.ofSeconds(2);

  private final boolean keepsPeers;
  private final StartupLog log;
  private final long deadlineNanos = System.nanoTime() + TIME_MAX.toNanos();
  private final Future<Boolean> reachesPeers;
  private final Future<?> data;
  private boolean hasReported;

  /**
   * Starts the check.
   *
   * @param keepsPeers whether the new cluster has the peer URLs of etcd's members
   */
  EarlyCheck(EtcdDirectory directory, boolean keepsPeers, NodeSettings settings, StartupLog log) {
    this.keepsPeers = keepsPeers;
    this.log = log;
    this.reachesPeers = start(new FutureTask<>(() -> !keepsPeers || connectToPeers(settings, log)));
    this.data =
        start(
            new FutureTask<>(
                () -> {
                  directory.read(EtcdTakeover.options(settings, log).withoutRetries());
                  return true; // The result must not keep the keys in the heap.
                }));
  }

  private static <T> Future<T> start(FutureTask<T> task) {
    Thread.ofPlatform().name("early-check").daemon().start(task);
    return task;
  }

  /**
   * Logs the result once, when the check has ended or its time is over.
   *
   * @throws IOException if the data cannot be imported
   */
  void reportIfEnded() throws IOException {
    boolean isLate = System.nanoTime() - deadlineNanos >= 0;
    if (hasReported || !(isLate || (data.isDone() && reachesPeers.isDone()))) {
      return;
    }
    hasReported = true;
    close();
    String ofData = describeData();
    if (reachesPeers.state() == Future.State.SUCCESS && reachesPeers.resultNow()) {
      log.info(
          "ready for the move: %s%s. Stop etcd when all members are ready, its leader last"
              .formatted(ofData, keepsPeers ? ", and every peer responds" : ""));
    } else {
      log.errorAlsoOnStderr(
          ("not ready for the move: %s, but not every peer has responded. Unless that peer is down,"
               + " correct its firewall or certificate, and start this member again before you stop"
               + " etcd")
              .formatted(ofData));
    }
  }

  private String describeData() throws IOException {
    if (data.isCancelled()) {
      return "etcd's data shows no fault within %d s".formatted(TIME_MAX.toSeconds());
    }
    try {
      data.get();
      return "etcd's data can be imported";
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof ImportRefused.StillWritten) {
        return "etcd's files can be read, but change too often for a full check";
      }
      throw failed.getCause() instanceof IOException cause
          ? cause
          : new IOException(failed.getCause().toString(), failed);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new IOException("the start was interrupted", stopped);
    }
  }

  /**
   * The peers are still members of etcd, whose ports and certificates their successors will use.
   */
  private static boolean connectToPeers(NodeSettings settings, StartupLog log)
      throws InterruptedException, ExecutionException {
    List<Future<Boolean>> probes = new ArrayList<>();
    for (List<MemberUrl> urls : peers(settings)) {
      probes.add(start(new FutureTask<>(() -> connect(urls, settings, log))));
    }
    boolean reachesAll = true;
    for (Future<Boolean> probe : probes) {
      reachesAll &= probe.get();
    }
    return reachesAll;
  }

  private static boolean connect(List<MemberUrl> urls, NodeSettings settings, StartupLog log) {
    List<String> failures = new ArrayList<>();
    var client = new RemoteCluster.Client(PEER_TIMEOUT, settings.peerTls(), failures::add);
    boolean responds = client.text(urls, "/version").isPresent();
    if (!responds) {
      log.errorAlsoOnStderr(
          "cannot connect to the peer at %s, whose port must be open to all members: %s"
              .formatted(MemberUrl.join(urls), String.join("; ", failures)));
    }
    return responds;
  }

  /** Asks this host's etcd for the other members, because the flags are often out of date. */
  private static List<List<MemberUrl>> peers(NodeSettings settings) {
    List<MemberUrl> own =
        Stream.concat(settings.advertisePeerUrls().stream(), settings.listenPeerUrls().stream())
            .toList();
    return new RemoteCluster.Client(PEER_TIMEOUT, settings.peerTls(), ignored -> {})
        .members(own)
        .map(
            cluster ->
                cluster.members().stream()
                    .map(RemoteCluster.Member::peerUrls)
                    .filter(urls -> MemberUrl.problemOf(urls).isEmpty())
                    .map(MemberUrl::parse))
        .orElseGet(() -> settings.initialCluster().members().values().stream())
        .filter(urls -> urls.stream().noneMatch(own::contains))
        .toList();
  }

  /** Ends what still runs. */
  @Override
  public void close() {
    data.cancel(true);
    reachesPeers.cancel(true);
  }
}
