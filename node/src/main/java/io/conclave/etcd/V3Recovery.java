package io.conclave.etcd;

import io.conclave.base.MalformedData;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.etcd.v3.ImportRefused;
import io.conclave.etcd.v3.StoreDigest;
import io.conclave.etcd.v3.V3Import;
import io.conclave.etcd.v3.V3Replay;
import io.conclave.keyspace.history.EventHistory;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.backup.Progress;
import io.conclave.raft.core.LogPosition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Recovers the v3 store of a data directory as etcd does when it starts: it chooses the database
 * file, and applies the log entries that this file lacks.
 *
 * @param log the log of {@code directory}, from its newest snapshot on
 * @param isOfEtcd3 whether the cluster's version is 3.0 or later
 * @param isBefore35 whether it is below 3.5
 */
record V3Recovery(
    EtcdDirectory directory,
    EtcdLog log,
    boolean isOfEtcd3,
    boolean isBefore35,
    ImportOptions options) {
  /** A running etcd may commit to the database while it is read. */
  private static final int ATTEMPTS = 5;

  private static final String REMEDY =
      ": use another member's directory or a snapshot file, or add --drop-v3-data to take over only"
          + " the v2 data";

  /**
   * Returns {@code v2} joined with the v3 store, or unchanged if that store was never used.
   *
   * @throws ImportRefused if the v3 store is damaged or incomplete, or if the stores conflict
   */
  EtcdData joinedWith(EtcdData v2) throws IOException {
    Path file = database(directory, log.start());
    if (isMissing(file)) {
      return withoutDatabase(file, v2);
    }
    for (int attempt = 0; attempt < (options.retries() ? ATTEMPTS : 1); attempt++) {
      Optional<EtcdData> both = readUnlessChanged(file, v2);
      if (both.isPresent()) {
        return both.get();
      }
    }
    throw new ImportRefused.StillWritten(file);
  }

  /**
   * Returns the path of the database. A member that crashed while it installed its leader's
   * snapshot has not renamed the received file yet.
   */
  static Path database(EtcdDirectory directory, LogPosition snapshot) {
    Path installed = directory.snapshots().resolve("db");
    Path received = directory.snapshots().resolve("%016x.snap.db".formatted(snapshot.index()));
    if (Files.notExists(received)) {
      return installed;
    }
    try (BoltFile database = BoltFile.open(installed)) {
      return V3Replay.consistentIndex(database) >= snapshot.index() ? installed : received;
    } catch (IOException | MalformedData unusable) {
      return received;
    }
  }

  /** An inaccessible file is not missing: opening it reports the cause. */
  static boolean isMissing(Path file) throws IOException {
    return Files.notExists(file) || Files.size(file) == 0;
  }

  /** Builds the store from the log alone. etcd 2 has no database, and a copy may leave it out. */
  private EtcdData withoutDatabase(Path file, EtcdData v2) throws IOException {
    V3Import v3 = V3Import.empty(options);
    if (!replayIfComplete(v3, 0)) {
      for (EtcdLog.Entry entry : log.entries()) {
        if (entry.type() == 0 && V3Replay.isV3Request(entry.data())) {
          throw new ImportRefused(file + " is missing, and the log can't replace it" + REMEDY);
        }
      }
    }
    Optional<StoreDigest> digest = digest(v3, v2, 0);
    EtcdData both = (v3.hasData() ? join(v3, v2) : v2).withDigest(digest);
    // Even a complete log lacks the data with which etcdctl snapshot restore began.
    return isOfEtcd3
        ? both.withWarning(file + " is missing, so v3 data that is not in the log is left out")
        : both;
  }

  /** Returns empty if etcd has committed meanwhile, and so may have reused pages. */
  private Optional<EtcdData> readUnlessChanged(Path file, EtcdData v2) throws IOException {
    BoltFile database;
    try {
      database = BoltFile.open(file);
    } catch (IOException unreadable) {
      throw refusal(unreadable);
    }
    boolean isInUse = false;
    try {
      EtcdData both = read(database, v2);
      if (database.hasChanged() && both.hasV3Data()) {
        return Optional.empty();
      }
      isInUse = both.hasV3Data(); // The tree reads its large values from the file.
      return Optional.of(both);
    } catch (IOException failed) {
      if (database.hasChanged()) {
        return Optional.empty();
      }
      throw failed;
    } finally {
      if (!isInUse) {
        database.close();
      }
    }
  }

  private EtcdData read(BoltFile database, EtcdData v2) throws IOException {
    V3Import v3;
    long applied;
    try {
      applied = V3Replay.consistentIndex(database);
      v3 = V3Import.of(database, options);
    } catch (MalformedData malformed) {
      throw refusal(database.damage(malformed.getMessage()));
    } catch (IOException unreadable) {
      throw refusal(unreadable);
    }
    if (!replayIfComplete(v3, applied)) {
      if (applied != 0) { // etcd also accepts a database that has never stored an index.
        throw new ImportRefused(
            "%s ends at log index %d, but the log continues only after index %d%s"
                .formatted(database.path(), applied, log.start().index(), REMEDY));
      }
      replay(v3, applied, log);
    }
    Optional<StoreDigest> digest = digest(v3, v2, applied);
    return join(v3, v2).withDigest(digest);
  }

  /**
   * Summarizes the store. A killed member's database may be ahead of its log, at {@code applied}.
   */
  private static Optional<StoreDigest> digest(V3Import v3, EtcdData v2, long applied)
      throws IOException {
    if (v2.members().size() < 2 || EtcdImport.isFreshRestore(v2.position())) {
      return Optional.empty();
    }
    String label =
        v2.members().stream()
            .filter(member -> member.id() == v2.memberId())
            .map(member -> member.name() + "=" + String.join(",", member.peerUrls()))
            .findFirst()
            .orElse(Long.toHexString(v2.memberId()));
    var end = new LogPosition(v2.position().term(), Math.max(v2.position().index(), applied));
    return Optional.of(v3.digest(v2.memberId(), label, end));
  }

  private static ImportRefused refusal(IOException cause) {
    String message = String.valueOf(cause.getMessage());
    return new ImportRefused(
        message.contains(" is damaged: ") ? message + REMEDY.replace(':', ';') : message);
  }

  private EtcdData join(V3Import v3, EtcdData v2) throws IOException {
    if (!v3.hasData() && !v2.isEmpty()) {
      return v2;
    }
    return v2.with(v3.finish(Optional.of(v2.tree()).filter(V3Recovery::wasUsed), v2.endMillis()));
  }

  /**
   * Whether clients have written to a v2 store. Its index also counts the starts of members, which
   * must not move the revision of a cluster that only has v3 clients.
   */
  private static boolean wasUsed(KeySpace v2) {
    EventHistory events = v2.history();
    return v2.storedNodes().hasNext()
        || v2.auth().hasBegun()
        || LongStream.rangeClosed(events.oldestIndex(), events.newestIndex())
            .anyMatch(index -> events.eventAt(index).isPresent());
  }

  /** Applies the entries after {@code applied}, or none if etcd has deleted some of them. */
  private boolean replayIfComplete(V3Import v3, long applied) throws IOException {
    if (applied >= log.start().index()) {
      replay(v3, applied, log);
      return true;
    }
    if (!isOfEtcd3 && applied == 0) {
      return false;
    }
    EtcdLog whole;
    try {
      whole = EtcdLog.read(directory.log(), LogPosition.ORIGIN);
    } catch (IOException incomplete) {
      return false;
    }
    try (whole) {
      // A received snapshot may have replaced the end of the older entries.
      if (whole.end().index() < log.end().index()) {
        return false;
      }
      replay(v3, applied, whole);
      return true;
    }
  }

  private void replay(V3Import v3, long applied, EtcdLog entries) throws IOException {
    V3Replay replay = v3.replay(isBefore35 && !v3.isOf35OrLater());
    long index = entries.start().index();
    Progress progress = new Progress("applying etcd's log", 0, options.progress());
    for (EtcdLog.Entry entry : entries.entries()) {
      index++;
      if (index <= applied || entry.type() != 0) {
        continue;
      }
      try {
        replay.apply(entry.data());
      } catch (UncheckedIOException unwritten) {
        throw new ImportRefused(unwritten.getCause().getMessage());
      } catch (IOException | MalformedData unknown) {
        throw new ImportRefused(
            ("entry %d of the log in %s can't be applied (%s): start etcd, write any key, stop etcd"
                    + " with SIGTERM and try again, or use etcdctl snapshot save. If a majority has"
                    + " moved already, replace this member")
                .formatted(index, directory.log(), unknown.getMessage()));
      }
      progress.add(entry.length());
    }
  }
}
