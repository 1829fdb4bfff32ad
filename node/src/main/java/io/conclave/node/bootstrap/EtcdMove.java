package io.conclave.node.bootstrap;

import io.conclave.etcd.EtcdData;
import io.conclave.etcd.EtcdDirectory;
import io.conclave.etcd.EtcdImport;
import io.conclave.etcd.EtcdLockProbe;
import io.conclave.etcd.EtcdShutdownCheck;
import io.conclave.etcd.EtcdWriter;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.etcd.v3.ImportRefused;
import io.conclave.keyspace.state.Jump;
import io.conclave.member.recovery.ForcedStart;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.flags.ImportFlags;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.flags.StorageFlags;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.backup.Backup;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Reads a snapshot file or a data directory of etcd as the initial state of a new cluster. If that
 * etcd is still running, the start waits for it to stop, with the code already warmed up, so
 * clients see only a short outage.
 */
final class EtcdMove {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
  private static final Duration PEER_POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(1);

  /** How often a peer URL is asked, because another founder that is starting responds late. */
  private static final int PROBES = 5;

  private EtcdMove() {}

  /**
   * Converts a snapshot file to a backup.
   *
   * @throws IOException if the file cannot be read; the message is one sentence
   */
  static Backup from(Path file, NodeSettings settings, StartupLog log) throws IOException {
    EtcdImport imported = EtcdImport.ofFile(file, options(settings, log));
    report(imported, settings, log);
    return imported.continuing(0);
  }

  /**
   * Waits until etcd has stopped, and converts its data to a backup.
   *
   * @throws IOException if the directory cannot be read; the message is one sentence
   * @throws StartRefused if another member of the etcd cluster is still running
   */
  static Backup from(EtcdDirectory directory, NodeSettings settings, StartupLog log)
      throws IOException, StartRefused {
    EtcdImport imported =
        afterStop(
            directory,
            Optional.empty(),
            settings,
            log,
            () -> EtcdImport.ofOnlySource(directory, options(settings, log)));
    EtcdData data = imported.data();
    if (!isCopy(data)) {
      refuseSurvivors(data, settings);
    }
    Backup backup = imported.backup(true);
    report(imported, settings, log);
    if (!settings.importFlags().bumpRevision() && !isCopy(data)) {
      log.info(
          EtcdShutdownCheck.continues(backup)
              ? "clients can continue from their last index; the etcd of %s must not be started again"
                  .formatted(directory.root())
              : "etcd stopped more than an hour ago, so its data is treated as a copy");
    }
    if (settings.initialCluster().members().size() > 1 && !settings.forceNewCluster()) {
      log.info("the other initial members must start with the same data as " + directory.root());
    }
    return backup;
  }

  /**
   * Returns the jump of a cluster that begins with a backup. Only the final state of an etcd needs
   * none.
   *
   * @param directory the directory of etcd that the backup was read from, if any
   */
  static Jump jumpOf(Backup backup, Optional<EtcdDirectory> directory, NodeSettings settings) {
    Optional<Jump> chosen = settings.importFlags().jump();
    if (chosen.isPresent() || EtcdShutdownCheck.continues(backup)) {
      return chosen.orElse(Jump.NONE);
    }
    boolean isTurnedOff =
        directory
            .filter(etcd -> Files.exists(etcd.snapshots().resolve(EtcdWriter.NO_JUMP)))
            .isPresent();
    return isTurnedOff ? Jump.NONE : Jump.TO_CLOCK;
  }

  /** A member that is forced to keep its cluster's id may have missed that cluster's elections. */
  static Backup asForced(Backup backup, NodeSettings settings) {
    return settings.forceNewCluster() && backup.endedCluster().orElse(0L) != 0
        ? backup.withTerm(backup.term() + ForcedStart.TERM_JUMP)
        : backup;
  }

  static ImportOptions options(NodeSettings settings, StartupLog log) {
    ImportFlags flags = settings.importFlags();
    return EtcdImport.options(
            flags.dropV3Data(), flags.onConflict(), settings.dataDirectory(), log::info)
        .withDropV2Data(flags.dropV2Data());
  }

  /** Reads a directory on which no etcd runs. */
  interface Reading {
    EtcdImport read() throws IOException;
  }

  /**
   * Reads the directory when its etcd has stopped. A start that has waited for that also waits for
   * etcd's other members, which the operator stops one after the other.
   *
   * @param peers empty unless the new cluster has the peer URLs of etcd's members
   */
  static EtcdImport afterStop(
      EtcdDirectory directory,
      Optional<PeerCheck> peers,
      NodeSettings settings,
      StartupLog log,
      Reading reading)
      throws IOException {
    EtcdLockProbe probe = new EtcdLockProbe(directory);
    if (!probe.isUsed()) {
      return reading.read();
    }
    log.info("etcd still runs on " + directory.root() + ": waiting for it to stop");
    try (var check = new EarlyCheck(directory, peers, settings, log)) {
      while (probe.isUsed()) {
        check.reportIfEnded();
        pause(POLL_INTERVAL);
      }
    }
    while (true) {
      long written = directory.lastWrite();
      try {
        EtcdImport imported = reading.read();
        if (!isCopy(imported.data())) {
          awaitOthers(imported.data(), settings, log);
        }
        if (!probe.isUsed() && directory.lastWrite() == written) {
          return imported;
        }
      } catch (ImportRefused.StillWritten restarted) {
        // The directory is read again when that etcd has stopped.
      }
      log.info("etcd has started again on " + directory.root() + ": waiting for it to stop");
      while (probe.isUsed()) {
        pause(POLL_INTERVAL);
      }
    }
  }

  /** The cluster whose snapshot was restored into a directory may keep running. */
  private static boolean isCopy(EtcdData data) {
    return data.hasV3Data() && EtcdImport.isFreshRestore(data.position());
  }

  private static void awaitOthers(EtcdData data, NodeSettings settings, StartupLog log)
      throws IOException {
    Predicate<MemberUrl> isEtcd =
        url -> clusterAt(url, settings).filter(running -> isOld(running, data)).isPresent();
    for (String logged = ""; ; pause(PEER_POLL_INTERVAL)) {
      Optional<String> running = EtcdShutdownCheck.findRunningMember(data.members(), isEtcd);
      if (running.isEmpty()) {
        return;
      }
      if (!running.get().equals(logged)) {
        logged = running.get();
        log.info("etcd's member " + logged + " still runs: waiting for it to stop");
      }
    }
  }

  /** Logs what was imported, what was left out, and whether the store can take writes. */
  static void report(EtcdImport imported, NodeSettings settings, StartupLog log) {
    EtcdData data = imported.data();
    log.info("took over from %s, %s".formatted(imported.source(), imported.summary()));
    imported.warnings().forEach(log::warn);
    long bytes = data.tree().treeBytes();
    StorageFlags.quota(settings)
        .filter(quota -> bytes >= quota)
        .ifPresent(quota ->
            log.warn(
                ("the imported keys take %d bytes, and --quota-backend-bytes is %d: writes that"
                        + " add data are refused until the members restart with a larger quota")
                    .formatted(bytes, quota)));
  }

  /**
   * Refuses the start while another member of the old cluster responds. Otherwise two clusters with
   * the same keys would serve different clients.
   */
  private static void refuseSurvivors(EtcdData data, NodeSettings settings) throws StartRefused {
    Optional<String> survivor =
        EtcdShutdownCheck.findRunningMember(data.members(), url -> survives(url, data, settings));
    if (survivor.isPresent()) {
      throw StartRefused.because(
          "member %s of the same cluster still answers: stop all of them first", survivor.get());
    }
  }

  private static boolean survives(MemberUrl url, EtcdData data, NodeSettings settings) {
    return clusterAt(url, settings)
        .map(running -> isOld(running, data) || isRival(running, data.clusterId(), settings))
        .orElse(true);
  }

  private static Optional<RemoteCluster> clusterAt(MemberUrl url, NodeSettings settings) {
    var client = new RemoteCluster.Client(RESPONSE_TIMEOUT, settings.peerTls(), ignored -> {});
    Optional<RemoteCluster> running = Optional.empty();
    for (int probe = 0; probe < PROBES && running.isEmpty(); probe++) {
      running = client.members(List.of(url));
    }
    return running;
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

  private static void pause(Duration time) throws IOException {
    try {
      Thread.sleep(time);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new IOException("the start was interrupted", stopped);
    }
  }
}
