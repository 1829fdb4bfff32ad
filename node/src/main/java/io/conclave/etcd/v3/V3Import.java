package io.conclave.etcd.v3;

import io.conclave.auth.EtcdTokens;
import io.conclave.base.Bytes;
import io.conclave.base.LaterVersion;
import io.conclave.base.MalformedData;
import io.conclave.base.Sha256;
import io.conclave.base.UnreadableValue;
import io.conclave.etcd.format.BoltFile;
import io.conclave.keyspace.TreeOutline;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceImport;
import io.conclave.keyspace.state.V2Merge;
import io.conclave.raft.core.LogPosition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.core.io.JsonStringEncoder;

/**
 * Imports the v3 store of etcd, and joins it with a v2 store. Large values stay in the database
 * file, which therefore stays open as long as the result is in use.
 */
public final class V3Import {

  private static final int KEY_BYTES_SHOWN = 200;

  private final ImportOptions options;
  private final KeySpaceImport store;
  private final long databaseRevision;
  private final List<String> warnings = new ArrayList<>();
  private final Set<V3Replay.Alarm> alarms = new HashSet<>();
  private AuthRecords auth = new AuthRecords();
  private Optional<ConclaveBucket> bucket = Optional.empty();
  private String clusterVersion = "";
  private boolean isFromEtcd = true;
  private long term = 1;

  /**
   * The result of an import.
   *
   * @param fingerprint a digest of {@code tree} without its wall time
   * @param term see {@link ConclaveBucket#newestTerm}
   * @param warnings sentences for the operator about what did not arrive unchanged
   */
  public record Imported(KeySpace tree, String fingerprint, long term, List<String> warnings) {}

  private V3Import(KeySpaceImport store, ImportOptions options) {
    this.store = store;
    this.databaseRevision = store.revision();
    this.options = options;
  }

  /** Begins with the empty store of a new etcd. */
  public static V3Import empty(ImportOptions options) {
    KeySpaceImport store = new KeySpaceImport(0, new FileValue.Scratch(options.scratch()));
    store.advanceTo(1);
    return new V3Import(store, options);
  }

  /**
   * Begins with the content of a database, which the caller must not close.
   *
   * @throws IOException if the database is damaged; the message is one sentence
   */
  public static V3Import of(BoltFile database, ImportOptions options) throws IOException {
    try {
      ValueKeeper values = new FileValue.Scratch(options.scratch());
      V3Import read =
          new V3Import(EtcdDatabase.readKeys(database, values, options.progress()), options);
      attachLeases(read.store, EtcdDatabase.readLeases(database), read.warnings::add);
      read.bucket = ConclaveBucket.read(database);
      ConclaveBucket.readQuotas(database, read.store);
      ConclaveBucket.readGaps(database, read.store);
      read.isFromEtcd = ConclaveBucket.clusterOrigin(database).fromEtcd3();
      read.clusterVersion = database.get("cluster", "clusterVersion").map(Bytes::utf8).orElse("");
      read.term = ConclaveBucket.newestTerm(database);
      read.auth = AuthRecords.read(database);
      read.store.setAuth(V3Auth.state(read.auth, warning -> {})); // This detects malformed records.
      read.alarms.addAll(V3Replay.readAlarms(database));
      return read;
    } catch (LaterVersion later) {
      throw ofLaterVersion(database);
    } catch (MalformedData malformed) {
      throw database.damage(malformed.getMessage());
    } catch (UncheckedIOException unwritten) {
      throw unwritten.getCause();
    }
  }

  /**
   * Imports a file of {@code etcdctl snapshot save}, or a copy of a member's database.
   *
   * @throws IOException if the file is damaged or not etcd's; the message is one sentence
   */
  public static Imported ofSnapshotFile(Path file, ImportOptions options) throws IOException {
    BoltFile database = BoltFile.open(file);
    try {
      FutureTask<Boolean> hash = new FutureTask<>(() -> SnapshotHash.verify(database));
      Thread.ofPlatform().name("snapshot-hash").daemon().start(hash);
      V3Import read;
      boolean hasHash;
      try {
        EtcdDatabase.requireBuckets(database);
        read = of(database, options);
      } finally {
        hasHash = await(hash); // A wrong hash explains any other failure, and so replaces it.
      }
      if (!hasHash) {
        read.warnings.add(
            file
                + " has no SHA-256, so damaged values can't be detected. If it is a copy of"
                + " member/snap/db, it may lack the last writes: use the whole data directory");
      }
      return read.finish(Optional.empty(), Files.getLastModifiedTime(file).toMillis());
    } catch (IOException | RuntimeException failed) {
      database.close();
      throw failed;
    }
  }

  static void attachLeases(
      KeySpaceImport store, Map<Long, Long> secondsById, Consumer<String> warnings) {
    long orphans = store.attachLeases(secondsById);
    if (orphans > 0) {
      warnings.accept(
          orphans + " keys name a lease that no longer exists; they are kept without a lease");
    }
  }

  static ImportRefused ofLaterVersion(BoltFile database) {
    return new ImportRefused(
        database.path() + " was written by a later version of Conclave: use that version");
  }

  private static boolean await(FutureTask<Boolean> hash) throws IOException {
    try {
      return hash.get();
    } catch (ExecutionException failed) {
      throw new IOException(failed.getCause().getMessage(), failed.getCause());
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new IOException("the import was interrupted", stopped);
    }
  }

  /**
   * Returns the receiver of the log entries that the database lacks.
   *
   * @param isBefore35 whether the cluster's version is below 3.5
   */
  public V3Replay replay(boolean isBefore35) {
    return new V3Replay(store, auth, alarms, isBefore35, minorVersion());
  }

  /** Returns the minor version of the cluster at the database's last commit; 0 if it names none. */
  private int minorVersion() {
    Matcher version = Pattern.compile("3\\.(\\d{1,2})\\..*").matcher(clusterVersion);
    return version.matches() ? Integer.parseInt(version.group(1)) : 0;
  }

  /** Whether the database names such a version. etcd 3.6 may record its version nowhere else. */
  public boolean isOf35OrLater() {
    return minorVersion() >= 5;
  }

  /** Whether the v3 API was ever used for a key, or there are leases, users or roles. */
  public boolean hasData() {
    return store.revision() > 1
        || store.current().leaseCount() > 0
        || !auth.users.isEmpty()
        || !auth.roles.isEmpty()
        || bucket.isPresent();
  }

  /** Summarizes the store after the replay. It must be called before {@link #finish}. */
  public StoreDigest digest(long member, String label, LogPosition end) throws IOException {
    KeySpace tree = store.current();
    try {
      return new StoreDigest(
          member,
          label,
          end,
          databaseRevision,
          auth.revision,
          StoreHashes.auth(auth),
          StoreHashes.rest(tree, auth),
          V3Replay.accused(alarms),
          StoreHashes.keys(tree));
    } catch (UnreadableValue unreadable) {
      throw new IOException(unreadable.getMessage(), unreadable);
    }
  }

  /**
   * Ends the import.
   *
   * @param v2 the v2 store of the same member
   * @param wallTime the time at which the source was written, in milliseconds since 1970
   * @throws ImportRefused if the stores conflict, and the options name no winner
   */
  public Imported finish(Optional<KeySpace> v2, long wallTime) throws IOException {
    try {
      store.setAuth(V3Auth.state(auth, warnings::add));
      if (V3Replay.isCorrupt(alarms)) {
        warnings.add(
            "etcd has raised the alarm CORRUPT, so this member's keys may differ from the others'");
      }
      bucket.ifPresent(this::restore);
      if (v2.isPresent()) {
        merge(v2.get());
      }
      if (isFromEtcd && !auth.users.isEmpty()) {
        store.setAuth(EtcdTokens.revoke(store.auth()));
      }
      MessageDigest digest = Sha256.newDigest();
      TreeOutline.writeForDigest(
          store.finish(0), FileValue::checksumOf, part -> digest.update(part.unsafeArray()));
      String fingerprint = HexFormat.of().formatHex(digest.digest(), 0, 16);
      return new Imported(store.finish(wallTime), fingerprint, term, List.copyOf(warnings));
    } catch (UnreadableValue unreadable) {
      throw new IOException(unreadable.getMessage(), unreadable);
    } catch (UncheckedIOException unwritten) {
      throw unwritten.getCause();
    }
  }

  private void restore(ConclaveBucket saved) {
    long droppedTtls = saved.restoreInto(store);
    if (droppedTtls > 0) {
      warnings.add(
          droppedTtls + " v2 directories lose their TTL, because etcd has written keys into them");
    }
  }

  private void merge(KeySpace v2) throws ImportRefused {
    boolean v2Wins = options.winner().equals(Optional.of(ImportOptions.Store.V2));
    V2Merge.Conflicts keys = store.mergeV2(v2, v2Wins);
    AuthMerge.Merged users = AuthMerge.merge(v2.auth(), store.auth(), options.winner());
    store.setAuth(users.auth());
    warnings.addAll(users.warnings());
    List<String> conflicts = new ArrayList<>(users.conflicts());
    long count = conflicts.size() + keys.count();
    keys.first().forEach(each -> conflicts.add(quoted(each.key()) + " " + each.finding()));
    if (count == 0) {
      return;
    }
    String list =
        String.join("; ", conflicts)
            + (count > conflicts.size() ? "; and " + (count - conflicts.size()) + " more" : "");
    String number = count == 1 ? "1 conflict" : count + " conflicts";
    if (options.winner().isEmpty()) {
      throw new ImportRefused(
          "etcd's v2 and v3 stores have %s (%s): resolve them in etcd, or name the store that wins"
                  .formatted(number, list)
              + " with --on-conflict=v2 or --on-conflict=v3");
    }
    warnings.add("%s decided for %s: %s".formatted(number, v2Wins ? "v2" : "v3", list));
  }

  private static String quoted(Bytes key) {
    String shown = key.slice(0, Math.min(key.length(), KEY_BYTES_SHOWN)).utf8();
    return "key \"" + new String(JsonStringEncoder.getInstance().quoteAsCharArray(shown)) + '"';
  }
}
