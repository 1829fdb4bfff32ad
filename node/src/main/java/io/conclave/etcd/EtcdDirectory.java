package io.conclave.etcd;

import io.conclave.base.MalformedData;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.etcd.v3.ImportRefused;
import io.conclave.etcd.v3.V3Replay;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.raft.core.LogPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Reads the data directory of a member of etcd 0.4, 2 or 3. The directory is never modified, and
 * may belong to a running etcd.
 *
 * <pre>
 * DIR/member/snap/*.snap     etcd 2 and 3; without "member" in 2.0.0
 *           /wal/*.wal       or --wal-dir
 * DIR/conf, log, snapshot/   etcd 0.4
 * </pre>
 *
 * @param log the WAL directory, or the log file of etcd 0.4
 */
public record EtcdDirectory(Path root, Path snapshots, Path log) {
  /** Maximum number of read attempts. A running etcd may delete or write files during a read. */
  private static final int ATTEMPTS = 20;

  /** First version that pads the names of in-order keys to 20 digits, as major * 1000 + minor. */
  private static final int PADS_NAMES = 2_002;

  private static final int HAS_V3 = 3_000;
  private static final int LOGS_TIME_ONLY_WITH_TTLS = 3_001;
  private static final int KEEPS_TTL_OF_DIRECTORIES = 3_005;
  private static final int HASHES_BEFORE_LOGGING = 3_005;

  /** First version that does not start if the v2 store has keys or users. */
  private static final int REFUSES_V2_DATA = 3_006;

  /**
   * Returns the directory if it has the layout of an etcd data directory.
   *
   * @param log the WAL directory, if it is in a separate location
   */
  public static Optional<EtcdDirectory> at(Path root, Optional<Path> log) {
    for (Path member : List.of(DataFile.MEMBER.in(root), root)) {
      Path wal = log.orElse(DataFile.WAL.in(member));
      Path snapshots = DataFile.SNAP.in(member);
      if (Files.isRegularFile(snapshots)) {
        return Optional.empty(); // Conclave keeps etcd out of its directories with this file
      }
      if (Files.isDirectory(snapshots) || log.isEmpty() && Files.isDirectory(wal)) {
        return Optional.of(new EtcdDirectory(root, snapshots, wal));
      }
    }
    return Files.isRegularFile(root.resolve("conf")) && Files.isRegularFile(root.resolve("log"))
        ? Optional.of(new EtcdDirectory(root, root.resolve("snapshot"), root.resolve("log")))
        : Optional.empty();
  }

  /**
   * Checks that a data directory may be read. Without the permission, {@link #at} finds nothing.
   *
   * @throws IOException if it may not, or if it does not exist
   */
  public static void requireReadable(Path root) throws IOException {
    Files.newDirectoryStream(root).close();
    if (Files.isDirectory(DataFile.MEMBER.in(root))) {
      Files.newDirectoryStream(DataFile.MEMBER.in(root)).close();
    }
  }

  private boolean isEtcd04() {
    return Files.isRegularFile(log);
  }

  /**
   * Reads both stores: keys with their indexes, revisions and histories, TTLs, leases, users and
   * roles.
   *
   * @throws IOException if something is damaged or missing, if there is no data, or if the two
   *     stores conflict
   */
  public EtcdData read(ImportOptions options) throws IOException {
    String before = "";
    for (int attempt = 1; ; attempt++) {
      try {
        EtcdData data = isEtcd04() ? Etcd04Data.read(snapshots, log) : readLatest(options);
        if (options.dropV2Data() && !data.hasV3Data()) {
          throw new ImportRefused(
              root + " has no v3 data, so --drop-v2-data leaves nothing: leave the flag out");
        }
        if (data.isEmpty() && !data.hasV3Data()) {
          throw new IOException(root + " has no keys of the v2 API");
        }
        return data;
      } catch (ImportRefused refusal) {
        throw refusal;
      } catch (IOException | MalformedData failure) {
        String problem = String.valueOf(failure.getMessage());
        // The same error twice is not caused by a concurrent write.
        if (attempt == ATTEMPTS || problem.equals(before)) {
          throw new IOException(problem, failure);
        }
        before = problem;
      }
    }
  }

  /**
   * Reads from the newest intact snapshot. If one is damaged, more of the log is replayed instead.
   */
  private EtcdData readLatest(ImportOptions options) throws IOException {
    IOException problem = null;
    for (Path file : snapshotFiles().reversed()) {
      try {
        EtcdSnapshot snapshot = EtcdSnapshot.check(file);
        return read(Optional.of(snapshot), snapshot.position(), options);
      } catch (ImportRefused refusal) {
        throw refusal;
      } catch (IOException damaged) {
        problem = problem == null ? damaged : problem;
      }
    }
    try {
      return read(Optional.empty(), LogPosition.ORIGIN, options);
    } catch (ImportRefused refusal) {
      throw refusal;
    } catch (IOException incomplete) {
      return readWithoutV2Store(problem == null ? incomplete : problem, options);
    }
  }

  private List<Path> snapshotFiles() throws IOException {
    return DurableFiles.list(snapshots).stream()
        .filter(file -> file.getFileName().toString().endsWith(".snap"))
        .toList();
  }

  private EtcdData read(
      Optional<EtcdSnapshot> snapshot, LogPosition position, ImportOptions options)
      throws IOException {
    try (EtcdLog entries = EtcdLog.read(log, position)) {
      requireMembers(entries);
      EtcdStore store = new EtcdStore("0", "1");
      if (snapshot.isPresent()) {
        snapshot.get().load(store);
      }
      return replay(store, entries, entries.entries(), options);
    }
  }

  /**
   * Reads a directory whose v2 store can't be rebuilt. The log says where to start, and the
   * database has the members. Before etcd 3.6, nothing shows whether the v2 store had data.
   *
   * @param problem why the v2 store can't be rebuilt
   */
  private EtcdData readWithoutV2Store(IOException problem, ImportOptions options)
      throws IOException {
    LogPosition start = EtcdLog.newestSnapshot(log);
    Path file = V3Recovery.database(this, start);
    if (start.index() == 0 || options.dropV3Data() || V3Recovery.isMissing(file)) {
      throw problem;
    }
    EtcdStore store = new EtcdStore("0", "1");
    long applied;
    try (BoltFile database = BoltFile.open(file)) {
      new EtcdEntries(store).loadCluster(database);
      applied = V3Replay.consistentIndex(database);
      if (database.hasChanged()) {
        throw new ImportRefused.StillWritten(file);
      }
    }
    if (store.find(EtcdEntries.MEMBERS) == null) {
      throw problem;
    }
    try (EtcdLog entries = EtcdLog.read(log, start)) {
      List<EtcdLog.Entry> all = entries.entries();
      var pending = all.subList(Math.clamp(applied - start.index(), 0, all.size()), all.size());
      if (number(version(store, pending)) >= REFUSES_V2_DATA) {
        return replay(store, entries, pending, options);
      }
      if (!options.dropV2Data()) {
        throw new IOException(
            "%s has no usable .snap file, so any v2 keys, users and roles would be lost (%s): put the files back, use another member's directory, or add --drop-v2-data to take over only the v3 data"
                .formatted(snapshots, problem.getMessage()));
      }
      EtcdData data = replay(store, entries, pending, options);
      return data.members().size() < 2
          ? data
          : data.withWarning(
              "the members are read from %s, where etcd before 3.6 may keep former ones: if a move in place lists such members, use --force-new-cluster"
                  .formatted(file));
    }
  }

  /** Returns the cluster version that the store will have after these entries. */
  private static String version(EtcdStore store, List<EtcdLog.Entry> pending) throws IOException {
    EtcdStore.Node stored = store.find(EtcdEntries.VERSION);
    return EtcdEntries.version(pending, stored == null ? "2.0.0" : stored.value.utf8());
  }

  /** Applies the {@code pending} part of the log to the v2 store, and adds the v3 store. */
  private EtcdData replay(
      EtcdStore store, EtcdLog entries, List<EtcdLog.Entry> pending, ImportOptions options)
      throws IOException {
    String version = version(store, pending);
    store.setRules(rules(number(version)));
    var requests = new EtcdEntries(store);
    for (EtcdLog.Entry entry : pending) {
      requests.apply(entry);
    }
    if (options.dropV2Data()) {
      store.dropClientData();
    }
    EtcdData v2 =
        EtcdData.of(
            store,
            "/1",
            entries.end(),
            version,
            entries.clusterId(),
            entries.memberId(),
            store.end(lastWrite()));
    boolean isOfEtcd3 = number(version) >= HAS_V3;
    boolean isBefore35 = number(version) < HASHES_BEFORE_LOGGING;
    return options.dropV3Data()
        ? v2
        : new V3Recovery(this, entries, isOfEtcd3, isBefore35, options).joinedWith(v2);
  }

  /**
   * Rejects a log without a snapshot and without membership changes. That is the output of {@code
   * etcdctl backup} 3.x, which omits entries.
   */
  private void requireMembers(EtcdLog entries) throws IOException {
    boolean isWhole =
        entries.beginsWithSnapshot()
            || entries.entries().stream().anyMatch(entry -> entry.type() != 0);
    if (!isWhole) {
      throw new IOException(
          root
              + " is a backup by etcdctl 3, which omits log entries, so values may be wrong: use"
              + " etcd's data directory instead");
    }
  }

  /** Returns 3,004 for version 3.4.0, or 0 if the text is not a version. */
  private static int number(String version) {
    String[] parts = version.split("\\.");
    int number = 0;
    if (parts.length > 1 && parts[0].matches("\\d{1,3}") && parts[1].matches("\\d{1,3}")) {
      number = 1000 * Integer.parseInt(parts[0]) + Integer.parseInt(parts[1]);
    }
    return number;
  }

  private static EtcdStore.Rules rules(int number) {
    return new EtcdStore.Rules(
        number >= PADS_NAMES,
        number >= LOGS_TIME_ONLY_WITH_TTLS,
        number >= KEEPS_TTL_OF_DIRECTORIES);
  }

  List<Path> logFiles() throws IOException {
    return isEtcd04() ? List.of(log) : EtcdLog.logFiles(log);
  }

  /** Returns the latest modification time of the log files, in milliseconds since 1970. */
  public long lastWrite() throws IOException {
    long last = 0;
    for (Path file : logFiles()) {
      last = Math.max(last, file.toFile().lastModified()); // 0 if the file was deleted
    }
    return last;
  }
}
