package io.conclave.etcd;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.etcd.format.BoltFile;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.DurableFiles;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberIds;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * Writes a data directory on which an etcd starts as the only member of a cluster, with all keys,
 * indexes, events, TTLs, users and roles: one snapshot, and a log that begins with it.
 *
 * @see "etcd 2.3.8 store/store.go, snap/snapshotter.go, wal/wal.go; etcd 3.4 etcdserver/backend.go"
 */
public final class EtcdWriter {
  private static final int PAGE_BYTES = 4096;

  private final KeySpace tree;
  private final LogPosition position;
  private final Version version;
  private final ClusterMember self;

  /** The version of etcd for which the directory is written. */
  public enum Version {
    TWO("2.3", "2.3.0"),
    THREE("3", "3.0.0");

    private final String name;
    private final String clusterVersion;

    Version(String name, String clusterVersion) {
      this.name = name;
      this.clusterVersion = clusterVersion;
    }

    /** Parses a version as typed by the user: {@code 2}, {@code 2.3}, {@code 3}, or 3.0 to 3.5. */
    public static Optional<Version> named(String text) {
      return text.equals(TWO.name) || text.equals("2")
          ? Optional.of(TWO)
          : text.matches("3(\\.[0-5])?") ? Optional.of(THREE) : Optional.empty();
    }
  }

  private EtcdWriter(KeySpace tree, LogPosition position, Version version) {
    this.tree = tree;
    this.position = new LogPosition(Math.max(1, position.term()), Math.max(1, position.index()));
    this.version = version;
    this.self = tree.members().getFirst();
  }

  /**
   * Writes the data directory.
   *
   * @param position the position of the last entry applied to {@code tree}
   * @param directory the target, which must not have a {@code member} directory yet
   * @return the member that the directory belongs to
   */
  public static ClusterMember write(
      KeySpace tree, LogPosition position, Version version, Path directory) throws IOException {
    Path member = directory.resolve("member");
    if (Files.exists(member)) {
      throw new IOException(member + " exists already");
    }
    var writer = new EtcdWriter(tree, position, version);
    Path unfinished = directory.resolve("member.tmp");
    DurableFiles.deleteTree(unfinished);
    DurableFiles.createDirectories(unfinished.resolve("snap"));
    DurableFiles.createDirectories(unfinished.resolve("wal"));
    writer.writeSnapshot(unfinished.resolve("snap"));
    writer.writeLog(unfinished.resolve("wal").resolve("%016x-%016x.wal".formatted(0, 0)));
    DurableFiles.forceDirectory(unfinished);
    DurableFiles.replace(unfinished, member);
    return writer.self;
  }

  /**
   * Writes the snapshot. The JSON goes to a temporary file first, because its length and checksum
   * precede it.
   */
  private void writeSnapshot(Path directory) throws IOException {
    String name = "%016x-%016x.snap".formatted(position.term(), position.index());
    Path json = directory.resolve("tmp" + name);
    try (OutputStream out = open(json)) {
      EtcdStoreJson.write(tree, self, version.clusterVersion, out);
    }
    Bytes voters = message().writeByte(0x08).writeVarint(self.id().value()).finish();
    Bytes metadata =
        message()
            .writeByte(0x0a)
            .writeBytes(voters)
            .writeByte(0x10)
            .writeVarint(position.index())
            .writeByte(0x18)
            .writeVarint(position.term())
            .finish();
    Bytes before = message().writeByte(0x0a).writeVarint(Files.size(json)).finish();
    Bytes after = message().writeByte(0x12).writeBytes(metadata).finish();
    var checked = new CheckedOutputStream(OutputStream.nullOutputStream(), new CRC32C());
    copy(before, json, after, checked);
    Path file = directory.resolve(name);
    try (OutputStream out = open(file)) {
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
    if (version == Version.THREE) {
      DurableFiles.write(directory.resolve("db"), database(position.index()));
    }
    DurableFiles.forceDirectory(directory);
  }

  /** Opens a file that only its owner can read, because it holds password hashes. */
  private static OutputStream open(Path file) throws IOException {
    return new BufferedOutputStream(Channels.newOutputStream(DurableFiles.open(file)));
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
    long cluster = MemberIds.ofCluster(List.of(self.id()));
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
    record(log, EtcdLog.STATE, crc, numbers(position.term(), 0, position.index()));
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

  /**
   * Builds the v3 database that etcd 3 requires beside a snapshot: a bbolt file with no keys that
   * records the last applied index. Without that index etcd starts once, but cannot restart.
   */
  private static Bytes database(long index) {
    ByteBuffer pages = ByteBuffer.allocate(4 * PAGE_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    for (int number = 0; number < 2; number++) {
      int meta = number * PAGE_BYTES + 16;
      pages.putLong(meta - 16, number).putShort(meta - 8, (short) 4);
      pages.putInt(meta, BoltFile.MAGIC).putInt(meta + 4, BoltFile.VERSION);
      pages.putInt(meta + 8, PAGE_BYTES);
      pages.putLong(meta + 16, 3).putLong(meta + 32, 2).putLong(meta + 40, 4);
      pages.putLong(meta + 48, number).putLong(meta + 56, BoltFile.checksum(pages, meta));
    }
    pages.putLong(2 * PAGE_BYTES, 2).putShort(2 * PAGE_BYTES + 8, (short) 16); // free pages
    byte[] number = ByteBuffer.allocate(Long.BYTES).putLong(index).array();
    byte[] entry = leaf(0, 0, "consistent_index", number);
    byte[] bucket = ByteBuffer.allocate(16 + entry.length).put(16, entry).array(); // inline
    pages.put(3 * PAGE_BYTES, leaf(3, 1, "meta", bucket));
    return Bytes.adopt(pages.array());
  }

  /** Builds a leaf page with one element. {@code flags} is 1 if the element is a bucket. */
  private static byte[] leaf(long page, int flags, String key, byte[] value) {
    return ByteBuffer.allocate(32 + key.length() + value.length)
        .order(ByteOrder.LITTLE_ENDIAN)
        .putLong(page)
        .putShort((short) 2)
        .putShort((short) 1)
        .putInt(0)
        .putInt(flags)
        .putInt(16)
        .putInt(key.length())
        .putInt(value.length)
        .put(key.getBytes(US_ASCII))
        .put(value)
        .array();
  }
}
