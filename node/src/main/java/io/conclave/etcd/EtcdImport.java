package io.conclave.etcd;

import io.conclave.etcd.v3.ImportOptions;
import io.conclave.etcd.v3.ImportRefused;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.raft.core.LogPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Data that was read from etcd for a new cluster, by the server or by {@code conclavectl backup}.
 * It is converted to a backup, and described for the operator.
 */
public record EtcdImport(EtcdData data, ImportOptions options) {
  /**
   * Returns the options of an import.
   *
   * @param winner {@code v2} or {@code v3}
   * @param target the directory that will receive the data. It is not created before the source has
   *     been verified, so temporary files go to its nearest existing ancestor
   */
  public static ImportOptions options(
      boolean dropV3Data, Optional<String> winner, Path target, Consumer<String> progress) {
    Path scratch = target.toAbsolutePath();
    while (!Files.isDirectory(scratch)) {
      scratch = scratch.getParent();
    }
    return new ImportOptions(
        dropV3Data,
        winner.map(store -> ImportOptions.Store.valueOf(store.toUpperCase(Locale.ROOT))),
        scratch,
        progress);
  }

  public static EtcdImport of(EtcdDirectory directory, ImportOptions options) throws IOException {
    return new EtcdImport(directory.read(options), options);
  }

  /**
   * Reads a directory that is the only source of a new cluster, so that no other member checks it.
   *
   * @throws IOException also if etcd has found that this member differs from the others
   */
  public static EtcdImport ofOnlySource(EtcdDirectory directory, ImportOptions options)
      throws IOException {
    EtcdImport imported = of(directory, options);
    if (imported.data.digest().filter(own -> own.accused().contains(own.member())).isPresent()) {
      throw new ImportRefused(
          "etcd has raised the alarm CORRUPT for the member of %s: use another member's directory, or, if this one has the right data, run 'etcdctl alarm disarm' or give the file %s"
              .formatted(directory.root(), directory.snapshots().resolve("db")));
    }
    return imported;
  }

  /** Reads a {@link SourceFile#ETCD_DATABASE}. */
  public static EtcdImport ofFile(Path file, ImportOptions options) throws IOException {
    if (options.dropV2Data() || options.dropV3Data()) {
      throw new IOException(
          "%s applies only to a data directory of etcd, and %s is a snapshot of its v3 data: leave the flag out"
              .formatted(options.dropV2Data() ? "--drop-v2-data" : "--drop-v3-data", file));
    }
    try {
      return new EtcdImport(EtcdData.ofSnapshotFile(file, options), options);
    } catch (IOException failed) {
      throw SourceFile.unfinished(file)
          .map(remedy -> new IOException(failed.getMessage() + " (" + remedy + ")", failed))
          .orElse(failed);
    }
  }

  /**
   * Returns whether the source is the output of {@code etcdctl snapshot restore} on which no etcd
   * has run. The first election would have added an entry of a later term.
   */
  public static boolean isFreshRestore(LogPosition end) {
    return end.term() == 1;
  }

  /**
   * Returns the data as a backup.
   *
   * @param ended whether all members of the etcd cluster have stopped, so that its id is kept
   */
  public Backup backup(boolean ended) {
    return data.hasV3Data()
        ? continuing(ended ? data.clusterId() : 0)
        : EtcdShutdownCheck.backup(data, ended);
  }

  /**
   * Returns the data as a backup that continues at its revision, and above etcd's term.
   *
   * @param clusterId the id of the new cluster, or 0 for a new id
   */
  public Backup continuing(long clusterId) {
    LogStart start = LogStart.after(data.position());
    return new Backup(
        data.tree(),
        start.position(),
        start.mark(data.fingerprint()),
        Optional.of(clusterId),
        true,
        origin(),
        data.term());
  }

  /** Returns the origin of a cluster that continues this data of etcd 3. */
  public ClusterOrigin origin() {
    return data.servedV2() ? ClusterOrigin.ETCD_3 : ClusterOrigin.ETCD_3_WITHOUT_V2;
  }

  /** Returns the end of etcd's log as {@code up to TERM/INDEX: }, or "" for a snapshot file. */
  private String extent() {
    LogPosition end = data.position();
    return data.members().isEmpty() ? "" : "up to %d/%d: ".formatted(end.term(), end.index());
  }

  /** Names the source. A restored directory does not record which server saved its snapshot. */
  public String source() {
    return data.hasV3Data() && isFreshRestore(data.position())
        ? "a snapshot"
        : "etcd " + data.version();
  }

  /** Describes what was imported. */
  public String summary() {
    return extent() + contents();
  }

  private String contents() {
    KeySpace tree = data.tree();
    if (!data.hasV3Data()) {
      return "%s, index %d".formatted(data.counts(), tree.index());
    }
    return "%s at revision %d, %s, %s, %s, authentication %s"
        .formatted(
            counted(tree.keyCount(), "key"),
            tree.revision(),
            counted(tree.leaseCount(), "lease"),
            counted(tree.auth().users().size(), "user"),
            counted(tree.auth().roles().size(), "role"),
            tree.auth().isEnabled() ? "on" : "off");
  }

  private static String counted(int count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }

  /** Returns what the import has left out or changed, one sentence each. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>(data.warnings());
    if (options.dropV3Data()) {
      warnings.add(
          "--drop-v3-data: etcd's v3 keys, leases, users and roles are left out"
              + (data.tree().auth().isEnabled()
                  ? "; the v2 users and roles now apply to v3 clients too"
                  : "; authentication is off, so every client may read and write"));
    }
    if (options.dropV2Data()) {
      warnings.add(
          "--drop-v2-data: etcd's v2 keys, users and roles are left out"
              + (data.tree().auth().isEnabled()
                  ? ""
                  : "; authentication is off, so every client may read and write"));
    }
    return warnings;
  }
}
