package io.conclave.node.bootstrap;

import io.conclave.etcd.EtcdDirectory;
import io.conclave.etcd.EtcdShutdownCheck;
import io.conclave.etcd.V3Check;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.DataDirectory.Content;
import io.conclave.node.directory.Identity;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.Backup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Founds a new cluster from a backup. Every founder must be given the same backup. The member ids
 * and the cluster id are derived from it, so neither a member of the old cluster nor a founder
 * started without the backup can join. A cluster that takes over from a stopped one keeps that
 * cluster's id.
 *
 * @param file the file or etcd data directory that the backup was read from
 * @param backup the backup, already read and verified
 */
public record Restoring(Path file, Backup backup, Bootstrap bootstrap) {

  /**
   * Reads the backup that the flags name, before anything is written.
   *
   * @return empty if the flags name no backup, or the data directory already holds a member
   * @throws StartRefused if the backup cannot be read, or conflicts with the other flags
   */
  public static Optional<Restoring> begin(NodeSettings settings, Content content, StartupLog log)
      throws StartRefused {
    Optional<Path> given = settings.restoreFrom();
    if (content == Content.BACKUP && given.isEmpty()) {
      if (!settings.forceNewCluster()) {
        throw StartRefused.because(
            "%s is a backup: start it with --force-new-cluster, or start with an empty --data-dir"
                + " and --restore-from=%s",
            settings.dataDirectory(), settings.dataDirectory());
      }
      return Optional.of(read(settings.dataDirectory(), settings, log));
    }
    if (given.isPresent() && content == Content.MEMBER) {
      log.info("--restore-from is ignored: the data directory has a member already");
      return Optional.empty();
    }
    if (given.isEmpty() && settings.dropV3Data()) {
      log.warn("--drop-v3-data has no effect without --restore-from");
    }
    return given.isPresent() ? Optional.of(read(given.get(), settings, log)) : Optional.empty();
  }

  /**
   * Reads a backup and derives the new cluster's ids.
   *
   * @param source a backup file, a directory created by {@code conclavectl backup}, or an etcd data
   *     directory
   */
  private static Restoring read(Path source, NodeSettings settings, StartupLog log)
      throws StartRefused {
    if (settings.joinsCluster()) {
      throw StartRefused.because(
          "restoring a backup creates a new cluster: leave out --initial-cluster-state=existing");
    }
    SortedMap<String, List<MemberUrl>> founders = new TreeMap<>();
    if (settings.forceNewCluster()) { // as in etcd, --initial-cluster is then ignored
      founders.put(settings.name(), settings.advertisePeerUrls());
    } else {
      Bootstrap.verify(settings);
      founders.putAll(settings.initialCluster().members());
    }
    Path file = Files.isDirectory(source) ? source.resolve("member").resolve(Backup.FILE) : source;
    try {
      V3Check.refuseSnapshotFile(source);
      Optional<EtcdDirectory> etcd =
          Files.exists(file) ? Optional.empty() : EtcdDirectory.at(source, Optional.empty());
      if (etcd.isEmpty() && Files.isDirectory(source) && Files.notExists(file)) {
        throw new IOException(
            source + " holds neither a backup (conclavectl backup makes one) nor keys of an etcd");
      }
      if (etcd.isEmpty() && settings.dropV3Data()) {
        throw StartRefused.because(
            "--drop-v3-data applies only to a data directory of etcd, which %s is not: leave the"
                + " flag out",
            source);
      }
      Backup given =
          etcd.isPresent() ? EtcdTakeover.from(etcd.get(), settings, log) : Backup.read(file);
      boolean continues = EtcdShutdownCheck.isRecent(given);
      Backup backup = continues ? given : given.asCopy();
      // Founders that disagree on whether the backup is recent must not form one cluster.
      String token =
          settings.clusterToken() + (continues ? "/continued/" : "/restored/") + backup.mark();
      Bootstrap bootstrap = Bootstrap.of(founders, settings.name(), token);
      return new Restoring(
          etcd.isPresent() ? source : file,
          backup,
          backup
              .endedCluster()
              .filter(id -> id != 0)
              .map(bootstrap::withClusterId)
              .orElse(bootstrap));
    } catch (IOException e) {
      throw StartRefused.because("the backup can't be used: %s", StartRefused.problemOf(e));
    }
  }

  /** Returns a one-line description of the restore, for the log. */
  public String summary() {
    return "restored %s from %s".formatted(backup.summary(), file);
  }

  /**
   * Initializes the data directory with this founder's identity, and with the backup as the start
   * of its log.
   */
  public void initialize(DataDirectory directory, RandomGenerator random)
      throws IOException, StartRefused {
    directory.discardUnformed();
    backup.restore(bootstrap.founders().orElseThrow(), directory.member(), directory.journal());
    bootstrap.peerUrls().write(directory);
    directory.write(
        new Identity(
            bootstrap.self(),
            bootstrap.clusterId(),
            Identity.newIncarnation(random),
            0,
            false,
            true));
    Files.deleteIfExists(directory.member().resolve(Backup.FILE));
  }
}
