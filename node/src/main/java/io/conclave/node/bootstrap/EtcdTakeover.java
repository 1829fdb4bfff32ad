package io.conclave.node.bootstrap;

import io.conclave.etcd.EtcdData;
import io.conclave.etcd.EtcdDirectory;
import io.conclave.etcd.EtcdLockProbe;
import io.conclave.etcd.EtcdShutdownCheck;
import io.conclave.etcd.V3Check;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.Backup;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Reads an etcd data directory as the initial state of a new cluster. If that etcd is still
 * running, the start waits for it to stop, with the code already warmed up, so clients see only a
 * short outage.
 */
final class EtcdTakeover {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(1);

  private EtcdTakeover() {}

  /**
   * Waits until etcd has stopped, and converts its data to a backup.
   *
   * @throws IOException if the directory cannot be read; the message is one sentence
   * @throws StartRefused if another member of the etcd cluster is still running
   */
  static Backup from(EtcdDirectory directory, NodeSettings settings, StartupLog log)
      throws IOException, StartRefused {
    EtcdLockProbe probe = new EtcdLockProbe(directory);
    if (probe.isUsed()) {
      // Refuse unusable data now, rather than after etcd has stopped.
      directory.read(
          new ImportOptions(
              settings.dropV3Data(),
              Optional.empty(),
              Path.of(System.getProperty("java.io.tmpdir")),
              _ -> {}));
      log.info("etcd still runs on " + directory.root() + ": waiting for it to stop");
      while (probe.isUsed()) {
        pause();
      }
    }
    EtcdData data =
        directory.read(
            new ImportOptions(
                settings.dropV3Data(),
                Optional.empty(),
                Path.of(System.getProperty("java.io.tmpdir")),
                _ -> {}));
    refuseSurvivors(data, settings);
    Backup backup = EtcdShutdownCheck.backup(data, true);
    log.info(
        "took over %s from etcd %s, up to index %d (log %d/%d)"
            .formatted(
                data.counts(),
                data.version(),
                data.tree().index(),
                data.position().term(),
                data.position().index()));
    if (settings.dropV3Data()) {
      log.warn("--drop-v3-data: " + V3Check.dropped(data));
    }
    log.info(
        EtcdShutdownCheck.isRecent(backup)
            ? "clients can continue from their last index; the etcd of %s must not be started again"
                .formatted(directory.root())
            : "etcd stopped more than an hour ago, so its data is treated as a copy: indexes jump");
    if (settings.initialCluster().members().size() > 1 && !settings.forceNewCluster()) {
      log.info("the other initial members must start with a copy of " + directory.root());
    }
    return backup;
  }

  /**
   * Refuses the start while another member of the old cluster responds. Otherwise two clusters with
   * the same keys would serve different clients.
   */
  private static void refuseSurvivors(EtcdData data, NodeSettings settings) throws StartRefused {
    var client = new RemoteCluster.Client(RESPONSE_TIMEOUT, settings.peerTls(), ignored -> {});
    Optional<String> survivor =
        EtcdShutdownCheck.findRunningMember(
            data.members(),
            url ->
                client
                    .members(List.of(url))
                    .map(
                        running ->
                            isOld(running, data) || isRival(running, data.clusterId(), settings))
                    .orElse(true));
    if (survivor.isPresent()) {
      throw StartRefused.because(
          "member %s of the same cluster still answers: stop all of them first", survivor.get());
    }
  }

  /**
   * Returns whether {@code running} is the old cluster. A successor with the same data has other
   * member ids.
   */
  private static boolean isOld(RemoteCluster running, EtcdData data) {
    return running.member(new MemberId(data.memberId())).isPresent();
  }

  /**
   * Returns whether {@code running} has already replaced the old cluster, without this member.
   *
   * @param oldClusterId the id of the old cluster
   */
  static boolean isRival(RemoteCluster running, long oldClusterId, NodeSettings settings) {
    return running.clusterId() == oldClusterId
        && (settings.forceNewCluster() || running.memberAt(settings.advertisePeerUrls()).isEmpty());
  }

  private static void pause() throws IOException {
    try {
      Thread.sleep(POLL_INTERVAL);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new IOException("the start was interrupted", stopped);
    }
  }
}
