package io.conclave.node.bootstrap;

import io.conclave.etcd.EtcdDirectory;
import io.conclave.etcd.EtcdShutdownCheck;
import io.conclave.etcd.SourceFile;
import io.conclave.keyspace.state.Jump;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.DataDirectory.Content;
import io.conclave.node.directory.DataLayout;
import io.conclave.node.directory.Identity;
import io.conclave.node.directory.MoveNote;
import io.conclave.node.directory.OneTimeFlags;
import io.conclave.node.flags.ImportFlags;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.persistence.disk.DataFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Founds a new cluster from a backup or from etcd's data. Every founder must be given the same
 * data. The member ids are derived from it, so neither a member of the old cluster nor a founder
 * with other data can join. A cluster that takes over from a stopped one keeps that cluster's id.
 *
 * @param file the file or etcd data directory that the backup was read from
 * @param backup the backup, already read and verified; empty if this member receives the data from
 *     another one, see {@link DataChoice}
 * @param note present if etcd's directory is taken over in place
 * @param origin the origin as far as the data that was read shows it
 * @param jump the jump with which the new cluster begins
 * @param leavesVoters whether a forced move leaves out voters, which may have issued later
 *     revisions
 */
public record Restoring(
    Path file,
    Optional<Backup> backup,
    Bootstrap bootstrap,
    Optional<MoveNote> note,
    ClusterOrigin origin,
    Jump jump,
    boolean leavesVoters) {

  /** Describes a start that leaves no voter of etcd out. */
  public Restoring(
      Path file,
      Optional<Backup> backup,
      Bootstrap bootstrap,
      Optional<MoveNote> note,
      ClusterOrigin origin,
      Jump jump) {
    this(file, backup, bootstrap, note, origin, jump, false);
  }

  /**
   * Reads the backup that the flags name, or etcd's files in the data directory, before anything is
   * written.
   *
   * @return empty if there is nothing to read, or the data directory already holds a member
   * @throws StartRefused if the backup cannot be read, or conflicts with the other flags
   */
  public static Optional<Restoring> begin(NodeSettings settings, Content content, StartupLog log)
      throws StartRefused {
    return begin(settings, content, Optional.empty(), log);
  }

  /**
   * Begins a start that knows why it cannot connect to its private port, and says so before a move.
   */
  public static Optional<Restoring> begin(
      NodeSettings settings, Content content, Optional<String> loopbackObstacle, StartupLog log)
      throws StartRefused {
    Optional<Path> given = settings.restoreFrom();
    ImportFlags flags = settings.importFlags();
    if (content == Content.ETCD) {
      return Optional.of(inPlace(settings, loopbackObstacle, log));
    }
    if (content == Content.BACKUP && given.isEmpty()) {
      if (!settings.forceNewCluster()) {
        throw StartRefused.because(
            "%s is a backup: start it with --force-new-cluster, or start with an empty --data-dir"
                + " and --restore-from=%s",
            settings.dataDirectory(), settings.dataDirectory());
      }
      return Optional.of(read(settings.dataDirectory(), settings, log));
    }
    if (content == Content.MEMBER) {
      given.ifPresent(
          source -> log.info("--restore-from is ignored: the data directory has a member already"));
      String unused =
          new ImportFlags(
                  flags.dropV2Data(),
                  flags.dropV3Data(),
                  flags.onConflict(),
                  flags.jump().filter(jump -> !OneTimeFlags.forces(settings)))
              .text();
      if (!unused.isEmpty()) {
        log.warn(unused + " has no effect: the data directory has a member already");
      }
      return Optional.empty();
    }
    if (given.isEmpty() && (flags.bumpRevision() || flags.onConflict().isPresent())) {
      throw StartRefused.because(
          "%s needs data to import, but %s holds none of etcd: add --restore-from, or check"
              + " --data-dir",
          flags.text(), settings.dataDirectory());
    }
    if (given.isEmpty() && (flags.dropV2Data() || flags.dropV3Data())) {
      log.warn(flags.text() + " has no effect without --restore-from");
    }
    return given.isPresent() ? Optional.of(read(given.get(), settings, log)) : Optional.empty();
  }

  private static Restoring inPlace(
      NodeSettings settings, Optional<String> loopbackObstacle, StartupLog log)
      throws StartRefused {
    Path root = settings.dataDirectory();
    try {
      Optional<Path> given = settings.restoreFrom();
      if (given.isPresent() && !Files.isSameFile(given.get(), root)) {
        throw StartRefused.because(
            "%s holds data of etcd, and --restore-from names other data: leave the flag out, or"
                + " choose an empty --data-dir",
            root);
      }
      return InPlaceMove.begin(settings, loopbackObstacle, log);
    } catch (IOException e) {
      throw StartRefused.because("etcd's data can't be taken over: %s", StartRefused.problemOf(e));
    }
  }

  /**
   * Reads a backup and derives the new cluster's ids.
   *
   * @param source a backup file, a directory created by {@code conclavectl backup}, or a snapshot
   *     file or data directory of etcd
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
    Path file = SourceFile.locate(source);
    Backup given;
    try {
      given =
          Files.isDirectory(file) ? ofDirectory(file, settings, log) : ofFile(file, settings, log);
    } catch (IOException e) {
      throw StartRefused.because("the backup can't be used: %s", StartRefused.problemOf(e));
    }
    Jump jump = EtcdMove.jumpOf(given, EtcdDirectory.at(file, Optional.empty()), settings);
    boolean continues =
        (given.keepsRevisions() || EtcdShutdownCheck.continues(given))
            && !settings.importFlags().bumpRevision();
    // Founders that disagree on the first index must not form one cluster.
    String token =
        settings.clusterToken()
            + (continues && jump.equals(Jump.NONE)
                ? "/continued/"
                : "/" + Jump.describe(jump) + "/");
    Backup backup = continues ? EtcdMove.asForced(given, settings) : given.asCopy();
    Bootstrap bootstrap = Bootstrap.of(founders, settings.name(), token + backup.mark());
    if (given.keepsRevisions()) {
      // This is the id that etcd's restore gives. As it does not depend on the data, founders with
      // different files get the refusal that names --restore-from.
      long id = Bootstrap.of(founders, settings.name(), settings.clusterToken()).clusterId();
      bootstrap = bootstrap.withClusterId(id);
    }
    bootstrap =
        backup.endedCluster().filter(id -> id != 0).map(bootstrap::withClusterId).orElse(bootstrap);
    if (given.keepsRevisions() && !settings.forceNewCluster()) {
      Joining.refuseOtherData(settings, bootstrap, log);
    }
    return new Restoring(
        file, Optional.of(backup), bootstrap, Optional.empty(), given.origin(), jump);
  }

  private static Backup ofDirectory(Path source, NodeSettings settings, StartupLog log)
      throws IOException, StartRefused {
    EtcdDirectory.requireReadable(source);
    DataLayout layout = DataLayout.of(source, Optional.empty());
    if (layout.hasMember()) {
      throw StartRefused.because(
          "%s is the data directory of a Conclave member: restore from the COPY of conclavectl"
              + " backup %s --backup-dir COPY",
          source, layout.flags());
    }
    Optional<EtcdDirectory> etcd = EtcdDirectory.at(source, Optional.empty());
    if (etcd.isEmpty()) {
      throw new IOException(
          source + " holds neither a backup (conclavectl backup makes one) nor keys of an etcd");
    }
    return EtcdMove.from(etcd.get(), settings, log);
  }

  private static Backup ofFile(Path file, NodeSettings settings, StartupLog log)
      throws IOException, StartRefused {
    if (SourceFile.of(file) == SourceFile.ETCD_DATABASE) {
      return EtcdMove.from(file, settings, log);
    }
    ImportFlags flags = settings.importFlags();
    if (flags.dropV2Data() || flags.dropV3Data() || flags.onConflict().isPresent()) {
      throw StartRefused.because(
          "%s applies only to data of etcd, and %s is a backup of Conclave: leave the flag out",
          flags.dropV2Data()
              ? "--drop-v2-data"
              : flags.dropV3Data() ? "--drop-v3-data" : "--on-conflict",
          file);
    }
    return Backup.read(file, log::info);
  }

  /**
   * Initializes the data directory with this founder's identity, and with the backup as the start
   * of its log. The identity is written last, so the same start can be repeated after a failure.
   */
  public void initialize(DataDirectory directory, RandomGenerator random, StartupLog log)
      throws StartRefused {
    try {
      directory.discardUnformed();
      if (backup.isPresent()) {
        restore(backup.get(), directory, log);
      }
      if (note.isPresent()) {
        directory.takeOver(note.get());
      }
      if (backup.isEmpty()) {
        bootstrap.initialize(directory, random);
        return;
      }
      bootstrap.peerUrls().write(directory.member());
      String incarnation = Identity.newIncarnation(random);
      directory.write(
          new Identity(bootstrap.self(), bootstrap.clusterId(), incarnation, 0, false, true));
      Files.deleteIfExists(DataFile.BACKUP.in(directory.member()));
    } catch (IOException e) {
      throw StartRefused.because(
          "cannot restore into %s (%s): correct that, and start with the same command again",
          directory.member(), StartRefused.problemOf(e));
    }
  }

  private void restore(Backup data, DataDirectory directory, StartupLog log) throws IOException {
    long term = jump.equals(Jump.NONE) ? 0 : Jump.termAt(System.currentTimeMillis());
    data.withTerm(Math.max(data.term(), term))
        .restore(
            bootstrap.founders().orElseThrow(),
            jump,
            directory.member(),
            directory.journal(),
            log::info);
    log.warn("restored %s from %s".formatted(data.summary(), file));
    if (jump instanceof Jump.By) {
      log.warn(
          "a number in --bump-revision replaces the jump by the clock: unless it passes all earlier"
              + " jumps, watches miss changes, so restore again without the flag if in doubt");
    }
    if (!jump.equals(Jump.NONE)) {
      log.info(
          "the cluster begins with "
              + Jump.describe(jump)
              + ". Unless --hold-version prevents it, the leases of locks and elections are"
              + " revoked");
    } else if (!EtcdShutdownCheck.continues(data)) {
      log.warn(
          ("--bump-revision=0 turns the jump off, so revisions continue at %d. If clients have"
                  + " seen later writes, restart all clients")
              .formatted(data.tree().revision()));
    } else if (data.keepsRevisions()) {
      log.info("revisions continue at %d, with etcd's history".formatted(data.tree().revision()));
    }
  }
}
