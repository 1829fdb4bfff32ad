package io.conclave.ctl.operator;

import static io.conclave.ctl.history.TerminalText.count;
import static java.nio.file.StandardOpenOption.WRITE;

import io.conclave.ctl.process.Console;
import io.conclave.etcd.EtcdData;
import io.conclave.etcd.EtcdDirectory;
import io.conclave.etcd.EtcdImport;
import io.conclave.etcd.EtcdLockProbe;
import io.conclave.etcd.EtcdShutdownCheck;
import io.conclave.etcd.EtcdWriter;
import io.conclave.etcd.SourceFile;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.etcd.v3.V3Auth;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.node.bootstrap.DatabaseOrigin;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.persistence.disk.DataFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Converts etcd data directories to Conclave backups, and Conclave data to etcd data directories.
 */
final class EtcdBackups {
  /** The size of the database above which etcd refuses writes by default. */
  private static final long ETCD_QUOTA_BYTES = 2L << 30;

  private static final long LARGE_V2_STORE_BYTES = 100 << 20;

  private final Console console;

  EtcdBackups(Console console) {
    this.console = console;
  }

  /**
   * Backs up a snapshot file or a data directory of etcd. A new cluster continues from the backup's
   * indexes only if the whole etcd cluster has stopped.
   *
   * @param log etcd's {@code --wal-dir}
   * @param bump whether the indexes jump in any case
   */
  void ofEtcd(Path source, Optional<Path> log, Path copy, ImportOptions options, boolean bump)
      throws IOException {
    ClusterOrigin origin = DatabaseOrigin.of(source).orElse(ClusterOrigin.NEW);
    if (Files.isRegularFile(source)) {
      if (SourceFile.of(source) == SourceFile.BACKUP) {
        throw new IOException(source + " is a backup already: --restore-from takes it as it is");
      }
      EtcdImport imported = EtcdImport.ofFile(source, options);
      save(imported, imported.continuing(0).withOrigin(origin), copy, bump, Optional.empty());
      return;
    }
    EtcdDirectory etcd = EtcdDirectory.at(source, log).orElseThrow();
    EtcdLockProbe use = new EtcdLockProbe(etcd);
    boolean runs = use.isUsed();
    EtcdImport imported = EtcdImport.ofOnlySource(etcd, options);
    Optional<String> survivor =
        runs || use.isUsed()
            ? Optional.of("etcd")
            : EtcdShutdownCheck.findRunningMember(imported.data().members(), url -> true);
    save(imported, imported.backup(survivor.isEmpty()).withOrigin(origin), copy, bump, survivor);
  }

  /** Writes a backup of etcd, and prints its contents and how a new cluster continues from it. */
  private void save(
      EtcdImport imported, Backup backup, Path copy, boolean bump, Optional<String> survivor)
      throws IOException {
    (bump ? backup.asCopy() : backup).writeTo(copy, console.err()::println);
    imported.warnings().forEach(console.err()::println);
    String follows;
    if (bump) {
      follows = "Indexes and revisions will jump";
    } else if (EtcdShutdownCheck.continues(backup)) {
      follows =
          backup.keepsRevisions()
              ? "A new cluster continues from this revision"
              : "Its cluster has stopped: a new cluster continues from this index";
    } else {
      String cause =
          backup.keepsRevisions() ? "It is a snapshot" : "It stopped more than an hour ago";
      follows =
          survivor.map(name -> name + " still runs").orElse(cause)
              + ": this is a copy, and indexes will jump";
    }
    console.out().println(imported.summary() + ". " + follows);
  }

  /** Writes an etcd data directory from a Conclave member's data directory. */
  void ofMember(Path member, Path journal, EtcdWriter.Version version, Path target)
      throws IOException {
    Backup backup = Backup.ofMember(member, journal);
    List<EtcdData.Member> members =
        backup.tree().members().stream()
            .map(known ->
                new EtcdData.Member(known.id().value(), known.name(), known.peerUrls(), false))
            .toList();
    boolean ended =
        !runs(member) && EtcdShutdownCheck.findRunningMember(members, url -> true).isEmpty();
    write(backup, ended, version, target);
  }

  private static boolean runs(Path member) throws IOException {
    Path file = DataFile.LOCK.in(member);
    if (Files.notExists(file)) {
      return false; // a copied directory has no lock file
    }
    try (FileChannel channel = FileChannel.open(file, WRITE);
        FileLock lock = channel.tryLock()) {
      return lock == null;
    }
  }

  /**
   * Writes an etcd data directory from a backup, and prints how to start etcd on it.
   *
   * @param ended whether the cluster has stopped, so that nothing was written after the backup;
   *     otherwise the indexes jump above any that clients may see before etcd starts
   */
  void write(Backup backup, boolean ended, EtcdWriter.Version version, Path target)
      throws IOException {
    KeySpace tree = backup.tree();
    EtcdWriter.Written written =
        new EtcdWriter(tree, backup.position(), version, !ended, console.err()::println)
            .write(target);
    String flags = version == EtcdWriter.Version.THREE ? " --enable-v2" : "";
    if (written.databaseBytes() > ETCD_QUOTA_BYTES / 2) {
      flags += " --quota-backend-bytes " + 2 * written.databaseBytes();
    }
    String note = ended ? "" : ". The cluster still runs: its later writes are not included";
    console
        .out()
        .println(
            "etcd starts on it as its only member: etcd --name %s --data-dir %s%s%s"
                .formatted(written.self().name(), target, flags, note));
    if (version != EtcdWriter.Version.TWO) {
      differences(tree, ended, version, written).forEach(console.out()::println);
    }
  }

  /** Returns a sentence for each thing that clients will find changed on etcd 3. */
  private static List<String> differences(
      KeySpace tree, boolean ended, EtcdWriter.Version version, EtcdWriter.Written written) {
    List<String> lines = new ArrayList<>();
    lines.add(
        "The v3 store has %s and %s, and continues at revision %d."
            .formatted(
                count(tree.keyCount(), "key"),
                count(tree.leaseCount(), "lease"),
                Math.max(1, written.revision())));
    if (!ended) {
      lines.add(
          ("The revision has jumped from %d. If clients have seen later writes, run 'etcdctl"
                  + " compact %d' on etcd, so that their watches fail and they read again.")
              .formatted(tree.revision(), written.revision()));
    }
    lines.add(
        version == EtcdWriter.Version.THREE
            ? "The v2 store has a copy of the keys that v2 can name. From now on the two stores are"
                + " separate: a write to one does not change the other. If no client needs v2,"
                + " --for-etcd 3.6 leaves that copy out."
            : "There is no v2 store: empty directories, v2 indexes and v2 events are left out.");
    if (written.snapshotBytes() > LARGE_V2_STORE_BYTES) {
      lines.add(
          "The v2 store has %d MiB, and etcd needs about five times that much memory to load it."
              .formatted(written.snapshotBytes() >> 20));
    }
    if (written.onlyInV3() > 0) {
      lines.add(
          "The v2 store lacks %s with a lease or with a value that is not UTF-8."
              .formatted(count(written.onlyInV3(), "key")));
    }
    long withTtl = tree.storedNodes().count(StoredNode::expires);
    if (withTtl > 0) {
      lines.add(
          "The v3 store can't expire the %s: its keys stay until a client deletes them."
              .formatted(count(withTtl, "v2 TTL")));
    }
    V3Auth.exportWarnings(tree.auth()).forEach(warning -> lines.add(warning + "."));
    return lines;
  }
}
