package io.conclave.etcd;

import io.conclave.base.MalformedData;
import io.conclave.etcd.format.BoltFile;
import io.conclave.raft.core.LogPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Refuses a source with data of etcd's v3 API, which a takeover would lose. That data is in {@code
 * member/snap/db}, except for the newest writes of a killed member, which are only in the log.
 */
public final class V3Check {
  /** A running etcd may commit to the database while it is read. */
  private static final int ATTEMPTS = 20;

  /** The check may use this fraction of the heap. */
  private static final int HEAP_DIVISOR = 4;

  private final EtcdDirectory directory;
  private final EtcdLog log;
  private final boolean isOfEtcd3;

  /** The source has v3 data, or may have. Reading it from an older snapshot would not help. */
  static final class Refusal extends IOException {
    private static final long serialVersionUID = 1;

    private Refusal(String message) {
      super(message);
    }
  }

  /**
   * Creates the check for one data directory.
   *
   * @param log the log of {@code directory}, from its newest snapshot on
   * @param isOfEtcd3 whether the cluster's version is 3.0 or later
   */
  V3Check(EtcdDirectory directory, EtcdLog log, boolean isOfEtcd3) {
    this.directory = directory;
    this.log = log;
    this.isOfEtcd3 = isOfEtcd3;
  }

  /**
   * Checks that a restore source is not a v3 database.
   *
   * @throws IOException if {@code source} is a file of {@code etcdctl snapshot save}
   */
  public static void refuseSnapshotFile(Path source) throws IOException {
    if (BoltFile.hasMagic(source)) {
      throw new Refusal(
          source
              + " is a v3 database of etcd, as etcdctl snapshot save writes it. Conclave can't"
              + " import v3 data, and the file has no v2 keys: use etcd's data directory for the v2"
              + " keys, and copy the v3 keys with etcdctl make-mirror");
    }
  }

  /** The warning for an operator who has taken over {@code data} without the v3 data. */
  public static String dropped(EtcdData data) {
    return "etcd's v3 keys, leases, users and roles are left out"
        + (data.tree().auth().isEnabled()
            ? "; the v2 users and roles now apply to v3 clients too"
            : "; authentication is off, so every client may read and write");
  }

  /**
   * Checks that the directory has no v3 data.
   *
   * @throws Refusal if the directory has v3 keys, users or roles, or if that can't be ruled out
   */
  void refuseV3Data() throws Refusal {
    List<String> contents;
    try {
      contents = read().contents();
    } catch (IOException | MalformedData unknown) {
      throw refusal("may have data of etcd's v3 API (" + unknown.getMessage() + ")");
    }
    if (!contents.isEmpty()) {
      throw refusal("has data of etcd's v3 API (" + String.join(", ", contents) + ")");
    }
  }

  private Refusal refusal(String finding) {
    return new Refusal(
        directory.root()
            + " "
            + finding
            + ", which Conclave can't import. Add --drop-v3-data to take over only the v2 data;"
            + " v3 keys, users and roles then have to be created again");
  }

  private V3Store read() throws IOException {
    Path file = database();
    if (isMissing(file)) {
      return replay(emptyStore(), 0);
    }
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      try (BoltFile database = BoltFile.open(file)) {
        try {
          V3Store store = emptyStore();
          store.load(database);
          replay(store, V3Store.appliedIndex(database));
          if (!store.contents().isEmpty() || !database.hasChanged()) {
            return store;
          }
        } catch (IOException | MalformedData failure) {
          if (!database.hasChanged()) {
            throw failure;
          }
        }
      }
    }
    throw new IOException("v3 clients keep changing " + file);
  }

  /**
   * Returns the path of the v3 database. A member that crashed while it installed its leader's
   * snapshot has not renamed the received file yet.
   */
  private Path database() {
    Path received = directory.snapshots().resolve("%016x.snap.db".formatted(log.start().index()));
    return Files.exists(received) ? received : directory.snapshots().resolve("db");
  }

  /**
   * Returns whether the file is absent or empty. An inaccessible file is not missing: opening it
   * reports the cause.
   */
  private static boolean isMissing(Path file) throws IOException {
    return Files.notExists(file) || Files.size(file) == 0;
  }

  private static V3Store emptyStore() {
    return new V3Store(Runtime.getRuntime().maxMemory() / HEAP_DIVISOR);
  }

  /** Applies the entries after {@code applied}, as far as the directory still has them. */
  private V3Store replay(V3Store store, long applied) throws IOException {
    if (isOfEtcd3 && applied < log.start().index()) {
      EtcdLog whole;
      try {
        whole = EtcdLog.read(directory.log(), LogPosition.ORIGIN);
      } catch (IOException truncated) {
        return replay(store, applied, log);
      }
      try (whole) {
        return replay(store, applied, whole);
      }
    }
    return replay(store, applied, log);
  }

  private static V3Store replay(V3Store store, long applied, EtcdLog log) throws IOException {
    long index = log.start().index();
    for (EtcdLog.Entry entry : log.entries()) {
      index++;
      if (index > applied && entry.type() == 0) {
        store.apply(entry.data());
      }
    }
    return store;
  }
}
