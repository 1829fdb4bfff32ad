package io.conclave.etcd;

import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.base.UnreadableValue;
import io.conclave.etcd.format.BoltWriter;
import io.conclave.etcd.format.BoltWriter.Bucket;
import io.conclave.etcd.format.Buckets;
import io.conclave.etcd.v3.ConclaveBucket;
import io.conclave.etcd.v3.EtcdExport;
import io.conclave.etcd.v3.RestoredDatabase;
import io.conclave.etcd.v3.V3Replay;
import io.conclave.keyspace.Demand;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.persistence.backup.Progress;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.UnfinishedMark;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberIds;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * Writes a data directory on which an etcd starts as the only member of a cluster: one snapshot, a
 * log that begins with it, and for etcd 3 the database. The snapshot is the v2 store, with indexes,
 * events and TTLs. The database is the v3 store, with revisions, history and leases. Both have the
 * users and roles. {@link #restore} writes the same layout around an existing database, for a
 * cluster of any size.
 *
 * @see "etcd 2.3.8 store/store.go, snap/snapshotter.go, wal/wal.go; etcd 3.4 etcdserver/backend.go"
 */
public final class EtcdWriter {
  /** The name of the only log file. */
  public static final String LOG = "%016x-%016x.wal".formatted(0, 0);

  /** An empty file beside a restored database. Version 1.0.0 did not write it. */
  public static final String RESTORED = "restored";

  /** An empty file beside a restored database, which exists after {@code --bump-revision 0}. */
  public static final String NO_JUMP = "no-jump";

  private static final int BUFFER_BYTES = 256 << 10;

  private final KeySpace tree;

  /** The source of the v2 store: {@link #tree}, after the jump of its index if there is one. */
  private final KeySpace v2Tree;

  private final LogPosition position;

  /** The term above which the first election is held. */
  private final long term;

  private final Version version;
  private final ClusterMember self;
  private final List<ClusterMember> members;
  private final Consumer<String> progress;

  /** The version of etcd for which the directory is written. */
  public enum Version {
    TWO("2.3.0"),

    /** Versions 3.0 to 3.5, which have both stores. */
    THREE("3.0.0"),

    /** Versions 3.6 and 3.7, which refuse to start if the v2 store has keys or users. */
    THREE_SIX("3.0.0");

    /** etcd raises the cluster version to its own when it starts. */
    final String clusterVersion;

    Version(String clusterVersion) {
      this.clusterVersion = clusterVersion;
    }

    /** Parses a version as typed by the user: {@code 2}, {@code 2.3}, {@code 3}, or 3.0 to 3.7. */
    public static Optional<Version> named(String text) {
      return switch (text) {
        case "2", "2.3" -> Optional.of(TWO);
        case "3", "3.0", "3.1", "3.2", "3.3", "3.4", "3.5" -> Optional.of(THREE);
        case "3.6", "3.7" -> Optional.of(THREE_SIX);
        default -> Optional.empty();
      };
    }
  }

  /**
   * A finished data directory.
   *
   * @param self the member that the directory belongs to
   * @param revision the revision at which the v3 store continues
   * @param databaseBytes the size of the v3 store; 0 for etcd 2
   * @param snapshotBytes the size of the v2 store
   * @param onlyInV3 the number of keys that v2 could read but that its store can't hold
   */
  public record Written(
      ClusterMember self, long revision, long databaseBytes, long snapshotBytes, long onlyInV3) {}

  /**
   * @param position the position of the last entry applied to {@code tree}
   * @param jumps whether the indexes and the revision jump above any that clients may have seen
   *     since. The v2 events are then dropped; the v3 history is kept
   * @param progress receives a line every few seconds
   */
  public EtcdWriter(
      KeySpace tree,
      LogPosition position,
      Version version,
      boolean jumps,
      Consumer<String> progress) {
    this.tree = tree;
    this.v2Tree =
        jumps ? tree.restoredFor(tree.membership(), new Jump.By(Jump.FIXED_DISTANCE)) : tree;
    this.term = Math.max(1, position.term());
    long jump = jumps ? Jump.FIXED_DISTANCE : 0;
    this.position = new LogPosition(term, Math.max(1, position.index()) + jump);
    this.version = version;
    // A member that has never started has no name, which etcd's flags need.
    this.self =
        v2Tree.members().stream()
            .filter(one -> !one.name().isEmpty())
            .findFirst()
            .orElse(v2Tree.members().getFirst());
    this.members = List.of(self);
    this.progress = progress;
  }

  /** Creates a writer whose v2 store has only the members. */
  private EtcdWriter(
      LogPosition position,
      long term,
      ClusterMember self,
      List<ClusterMember> members,
      Consumer<String> progress) {
    this.tree = KeySpace.initial(EtcdStore.HISTORY);
    this.v2Tree = tree;
    this.position = position;
    this.term = term;
    this.version = Version.THREE;
    this.self = self;
    this.members = members;
    this.progress = progress;
  }

  /**
   * Writes the data directory of one member of a new cluster, with a copy of a database. The log
   * begins at the database's own index, and elections continue above its term. The {@code member}
   * directory appears only when it is complete. The source is read once, so damage to its pages may
   * show only during the copy.
   *
   * @param source any {@link SourceFile}
   * @param logDirectory the member's {@code --wal-dir}, which must hold no other log
   * @param jump a distance is applied to the copy, for etcd. Conclave jumps at its start too,
   *     unless this is {@link Jump#NONE}
   */
  public static void restore(
      Path source,
      Jump jump,
      ClusterMember self,
      List<ClusterMember> members,
      Path directory,
      Optional<Path> logDirectory,
      Consumer<String> progress)
      throws IOException {
    try (Buckets database = SourceFile.open(source, directory, progress)) {
      var position = new LogPosition(1, Math.max(1, V3Replay.consistentIndex(database)));
      var writer =
          new EtcdWriter(position, ConclaveBucket.newestTerm(database), self, members, progress);
      long bump = jump instanceof Jump.By(long distance) ? distance : 0;
      Map<String, Bucket> copy =
          RestoredDatabase.buckets(
              database,
              writer.membersBucket(),
              position.index(),
              writer.raftState(),
              bump,
              progress);
      writer.write(
          directory,
          logDirectory,
          file -> {
            if (jump.equals(Jump.NONE)) {
              DurableFiles.open(file.resolveSibling(NO_JUMP)).close();
            }
            return writer.copyDatabase(copy, database.sizeBytes(), file);
          });
    } catch (MalformedData malformed) {
      throw new IOException(source + " is damaged: " + malformed.getMessage(), malformed);
    }
  }

  private long copyDatabase(Map<String, Bucket> copy, long expectedBytes, Path file)
      throws IOException {
    ByteBuffer head;
    try (OutputStream out = open(file, "copying the v3 store", expectedBytes)) {
      head = BoltWriter.writeOnce(copy, out);
    }
    try (FileChannel start = DurableFiles.open(file)) {
      DurableFiles.writeFully(start, head);
    }
    DurableFiles.open(file.resolveSibling(RESTORED)).close();
    DurableFiles.force(file);
    return Files.size(file);
  }

  /** Writes the v3 store to a file, and returns its size. */
  private interface DatabaseWriter {
    long write(Path file) throws IOException;
  }

  /** Throws unless {@code directory} is without a {@code member} directory. */
  public static void refuseExisting(Path directory) throws IOException {
    Path member = DataFile.MEMBER.in(directory);
    if (Files.exists(member) && !UnfinishedMark.keepsEtcdOut(directory)) {
      throw new IOException(member + " exists already");
    }
  }

  /**
   * Writes the data directory. Its {@code member} directory appears only when it is complete, and
   * an {@link UnfinishedMark} is then removed.
   */
  public Written write(Path directory) throws IOException {
    return write(directory, Optional.empty(), this::writeDatabase);
  }

  private Written write(Path directory, Optional<Path> logDirectory, DatabaseWriter database)
      throws IOException {
    refuseExisting(directory);
    Path member = DataFile.MEMBER.in(directory);
    Path unfinished = DataFile.NEW_MEMBER.in(directory);
    DurableFiles.deleteTree(unfinished);
    try {
      Path snap = DataFile.SNAP.in(unfinished);
      DurableFiles.createDirectories(snap);
      Path wal = logDirectory.orElse(DataFile.WAL.in(member));
      Path fromMember = member.toAbsolutePath().relativize(wal.toAbsolutePath());
      boolean isSeparate = fromMember.startsWith("..");
      wal = isSeparate ? wal : unfinished.resolve(fromMember);
      DurableFiles.createDirectories(wal);
      long databaseBytes = version == Version.TWO ? 0 : database.write(snap.resolve("db"));
      Path snapshot = snap.resolve("%016x-%016x.snap".formatted(position.term(), position.index()));
      long onlyInV3 = writeSnapshot(snapshot);
      long snapshotBytes = Files.size(snapshot);
      DurableFiles.forceDirectory(snap);
      if (isSeparate) {
        UnfinishedMark.recordLog(directory, wal);
      }
      writeLog(wal.resolve(LOG));
      DurableFiles.forceDirectory(unfinished);
      if (UnfinishedMark.keepsEtcdOut(directory)) {
        Files.delete(member);
      }
      DurableFiles.replace(unfinished, member);
      UnfinishedMark.remove(directory);
      return new Written(self, v2Tree.revision(), databaseBytes, snapshotBytes, onlyInV3);
    } catch (UnreadableValue unreadable) {
      throw new IOException(unreadable.getMessage(), unreadable);
    } finally {
      DurableFiles.deleteTree(unfinished);
    }
  }

  /** etcd 3.5.0 and 3.6 read the members from this bucket, and not from the v2 store. */
  private Bucket membersBucket() throws IOException {
    Map<Bytes, Bytes> byId = new HashMap<>();
    for (ClusterMember member : members) {
      byId.put(Bytes.utf8(member.id().toString()), Bytes.utf8(EtcdStoreJson.member(member)));
    }
    return Bucket.of(byId);
  }

  /** Writes the v3 store and returns its size. */
  private long writeDatabase(Path file) throws IOException {
    Map<Bytes, Bytes> meta = version == Version.THREE_SIX ? raftState() : Map.of();
    Map<String, Bucket> cluster = new HashMap<>();
    cluster.put("members", membersBucket());
    cluster.put(
        "cluster",
        Bucket.of(Map.of(Bytes.utf8("clusterVersion"), Bytes.utf8(version.clusterVersion))));
    if (version == Version.THREE_SIX) {
      // Without a v2 store, only this tells 'undo --snapshot' which keys expire.
      cluster.put(
          ConclaveBucket.NAME, EtcdExport.ownBucket(tree, term, ClusterOrigin.ETCD_3_WITHOUT_V2));
    }
    try (EtcdExport export =
        EtcdExport.plan(
            tree, v2Tree.revision(), position, meta, cluster, file.getParent(), Demand.LASTING)) {
      try (OutputStream out = open(file, "writing the v3 store", export.sizeBytes())) {
        export.writeDatabaseTo(out);
      }
      DurableFiles.force(file);
      return export.sizeBytes();
    }
  }

  /** Returns the entries by which etcd 3.6 recognizes a database that it can upgrade. */
  private Map<Bytes, Bytes> raftState() {
    String voters =
        members.stream()
            .map(member -> Long.toUnsignedString(member.id().value()))
            .collect(Collectors.joining(",", "{\"voters\":[", "]}"));
    return Map.of(
        Bytes.utf8("term"), EtcdExport.number(term), Bytes.utf8("confState"), Bytes.utf8(voters));
  }

  /**
   * Writes the snapshot. The JSON goes to a temporary file first, because its length and checksum
   * precede it.
   *
   * @return see {@link Written#onlyInV3}
   */
  private long writeSnapshot(Path file) throws IOException {
    Path json = file.resolveSibling("tmp" + file.getFileName());
    long onlyInV3;
    try (OutputStream out = open(json, "encoding the v2 store", 0)) {
      onlyInV3 = EtcdStoreJson.write(v2Tree, members, version, out);
    }
    BinaryWriter voters = message();
    members.forEach(member -> voters.writeByte(0x08).writeVarint(member.id().value()));
    Bytes metadata =
        message()
            .writeByte(0x0a)
            .writeBytes(voters.finish())
            .writeByte(0x10)
            .writeVarint(position.index())
            .writeByte(0x18)
            .writeVarint(position.term())
            .finish();
    Bytes before = message().writeByte(0x0a).writeVarint(Files.size(json)).finish();
    Bytes after = message().writeByte(0x12).writeBytes(metadata).finish();
    var checked = new CheckedOutputStream(OutputStream.nullOutputStream(), new CRC32C());
    copy(before, json, after, checked);
    try (OutputStream out = open(file, "writing the v2 store", Files.size(json))) {
      Bytes head =
          message()
              .writeByte(0x08)
              .writeVarint(checked.getChecksum().getValue())
              .writeByte(0x12)
              .writeVarint(before.length() + Files.size(json) + after.length())
              .finish();
      out.write(head.unsafeArray());
      copy(before, json, after, out);
    }
    Files.delete(json);
    DurableFiles.force(file);
    return onlyInV3;
  }

  /**
   * Opens a file that only its owner can read, because it holds password hashes.
   *
   * @param activity names the step in the lines of progress
   */
  private OutputStream open(Path file, String activity, long totalBytes) throws IOException {
    Progress written = new Progress(activity, totalBytes, progress);
    OutputStream reporting = written.counting(Channels.newOutputStream(DurableFiles.open(file)));
    return new BufferedOutputStream(reporting, BUFFER_BYTES);
  }

  private static void copy(Bytes before, Path file, Bytes after, OutputStream out)
      throws IOException {
    out.write(before.unsafeArray());
    Files.copy(file, out);
    out.write(after.unsafeArray());
  }

  private static BinaryWriter message() {
    return new BinaryWriter(64);
  }

  private void writeLog(Path file) throws IOException {
    var log = new ByteArrayOutputStream();
    long cluster = MemberIds.ofCluster(members.stream().map(ClusterMember::id).toList());
    Bytes identity =
        message()
            .writeByte(0x08)
            .writeVarint(self.id().value())
            .writeByte(0x10)
            .writeVarint(cluster)
            .finish();
    int crc = record(log, EtcdLog.CRC, 0, Bytes.EMPTY);
    crc = record(log, EtcdLog.METADATA, crc, identity);
    crc = record(log, EtcdLog.SNAPSHOT, crc, numbers(0, 0));
    crc = record(log, EtcdLog.SNAPSHOT, crc, numbers(position.index(), position.term()));
    record(log, EtcdLog.STATE, crc, numbers(term, 0, position.index()));
    DurableFiles.write(file, Bytes.adopt(log.toByteArray()));
  }

  private static Bytes numbers(long... numbers) {
    BinaryWriter message = message();
    for (int i = 0; i < numbers.length; i++) {
      message.writeByte(i + 1 << 3).writeVarint(numbers[i]);
    }
    return message.finish();
  }

  /**
   * Appends one record to the log.
   *
   * @return the running checksum of all data so far
   */
  private static int record(ByteArrayOutputStream log, int type, int before, Bytes data) {
    int crc = EtcdLog.crc(before, data);
    BinaryWriter record =
        message().writeByte(0x08).writeVarint(type).writeByte(0x10).writeVarint(crc & 0xFFFFFFFFL);
    if (!data.isEmpty()) {
      record.writeByte(0x1a).writeBytes(data);
    }
    Bytes body = record.finish();
    log.writeBytes(
        ByteBuffer.allocate(Long.BYTES)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putLong(body.length())
            .array());
    log.writeBytes(body.unsafeArray());
    return crc;
  }
}
