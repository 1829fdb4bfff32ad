package io.conclave.etcd;

import static io.conclave.etcd.format.StoredMessages.decode;
import static java.nio.file.StandardOpenOption.READ;

import io.conclave.base.Bytes;
import io.conclave.base.Crc32c;
import io.conclave.base.MalformedData;
import io.conclave.net.grpc.WalEntry;
import io.conclave.net.grpc.WalMetadata;
import io.conclave.net.grpc.WalRecord;
import io.conclave.net.grpc.WalSnapshot;
import io.conclave.net.grpc.WalState;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.raft.core.LogPosition;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the write-ahead log of etcd 2 and 3, starting at a snapshot. The files stay open and an
 * entry's data is read again on demand, so a long log needs little memory.
 *
 * <p>Entries above the last recorded commit index are included, because any of them may have been
 * acknowledged.
 *
 * @see "etcd 2.3.8 wal/wal.go, wal/decoder.go; etcd 3.4 wal/decoder.go"
 */
final class EtcdLog implements Closeable {
  private static final Pattern NAME = Pattern.compile("([0-9a-f]{16})-([0-9a-f]{16})\\.wal");

  static final int METADATA = 1;
  private static final int ENTRY = 2;
  static final int STATE = 3;
  static final int CRC = 4;
  static final int SNAPSHOT = 5;

  private static final int FRAME_BYTES = Long.BYTES;
  private static final long LENGTH_BITS = (1L << 56) - 1;

  /** Size of a disk sector. A torn write may leave whole sectors of zeros. */
  private static final int SECTOR_BYTES = 512;

  private final LogPosition snapshot;
  private final List<FileChannel> files = new ArrayList<>();
  private final List<Entry> entries = new ArrayList<>();
  private final List<LogPosition> snapshotRecords = new ArrayList<>();
  private long commit;
  private Bytes metadata = Bytes.EMPTY;
  private int crc;

  /**
   * The type, term and file location of one log entry.
   *
   * @param type 0 for a request, 1 for a membership change
   * @param offset the offset of the entry's record in {@code file}
   */
  record Entry(int type, long term, FileChannel file, long offset, int length) {
    /** Reads the entry's payload, which is empty for a leader's first entry. */
    Bytes data() throws IOException {
      ByteBuffer record = ByteBuffer.allocate(length);
      while (record.hasRemaining()) {
        if (file.read(record, offset + record.position()) < 0) {
          throw new IOException("the log has become shorter while it was read");
        }
      }
      Bytes entry = decode(WalRecord::parse, Bytes.adopt(record.array())).data();
      return decode(WalEntry::parse, entry).data();
    }
  }

  /** One WAL file, with the sequence number and first index from its name. */
  private record Part(Path path, long number, long firstIndex) {}

  private EtcdLog(LogPosition snapshot) {
    this.snapshot = snapshot;
  }

  /**
   * Opens and verifies the log.
   *
   * @param snapshot the position after which entries are read; {@link LogPosition#ORIGIN} for all
   * @throws IOException if the log is damaged or incomplete; the message is one sentence
   */
  static EtcdLog read(Path directory, LogPosition snapshot) throws IOException {
    EtcdLog log = new EtcdLog(snapshot);
    try {
      List<Part> parts = parts(directory, snapshot.index());
      for (Part part : parts) {
        log.read(part.path, part == parts.getLast());
      }
      if (!log.snapshotRecords.contains(snapshot)) {
        throw new IOException("the log in " + directory + " has no record of the snapshot");
      }
      LogPosition newest = log.newestSnapshot();
      if (!log.reaches(newest)) {
        throw new IOException(
            "the log in %s lacks the entries up to its snapshot at index %d"
                .formatted(directory, newest.index()));
      }
      return log;
    } catch (IOException | RuntimeException failed) {
      log.close();
      throw failed;
    }
  }

  /** Returns the newest committed snapshot that a log records, or {@link LogPosition#ORIGIN}. */
  static LogPosition newestSnapshot(Path directory) throws IOException {
    // No entry follows this position, so none is kept.
    try (EtcdLog log = new EtcdLog(new LogPosition(0, Long.MAX_VALUE))) {
      List<Part> parts = parts(directory);
      for (Part part : parts) {
        log.read(part.path, part == parts.getLast());
      }
      return log.newestSnapshot();
    }
  }

  /** A record above the commit index is left by a crash before the snapshot was installed. */
  private LogPosition newestSnapshot() {
    return snapshotRecords.stream()
        .filter(taken -> taken.index() <= commit)
        .max(Comparator.comparingLong(LogPosition::index))
        .orElse(LogPosition.ORIGIN);
  }

  /** Whether the entries lead to a snapshot. They do not if the member has received it. */
  private boolean reaches(LogPosition taken) {
    long at = taken.index() - snapshot.index() - 1;
    return at < 0 || (at < entries.size() && entries.get((int) at).term == taken.term());
  }

  private static List<Part> parts(Path directory) throws IOException {
    List<Part> parts = new ArrayList<>();
    for (Path file : logFiles(directory)) {
      Matcher name = NAME.matcher(file.getFileName().toString());
      if (name.matches()) {
        parts.add(new Part(file, hex(name.group(1)), hex(name.group(2))));
      }
    }
    return parts;
  }

  /** Returns the last file that begins at or before the snapshot, and all later files. */
  private static List<Part> parts(Path directory, long snapshotIndex) throws IOException {
    List<Part> parts = parts(directory);
    int first = parts.size() - 1;
    while (first >= 0 && parts.get(first).firstIndex > snapshotIndex) {
      first--;
    }
    if (first < 0) {
      throw new IOException(
          "%s has no log that begins at index %d or before".formatted(directory, snapshotIndex));
    }
    List<Part> needed = parts.subList(first, parts.size());
    for (int i = 1; i < needed.size(); i++) {
      if (needed.get(i).number != needed.get(i - 1).number + 1) {
        throw new IOException("a file is missing before " + needed.get(i).path);
      }
    }
    return needed;
  }

  /** Lists the files of a log directory, which must exist. */
  static List<Path> logFiles(Path directory) throws IOException {
    if (Files.notExists(directory)) {
      throw new IOException(
          directory + " does not exist: if etcd ran with --wal-dir, give the same directory");
    }
    return DurableFiles.list(directory);
  }

  private static long hex(String number) {
    return Long.parseUnsignedLong(number, 16);
  }

  private void read(Path path, boolean newest) throws IOException {
    FileChannel file = FileChannel.open(path, READ);
    files.add(file);
    long size = file.size();
    var in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(file), 1 << 16));
    long at = 0;
    while (size - at >= FRAME_BYTES) {
      long frame = Long.reverseBytes(in.readLong());
      if (frame == 0) {
        return; // space that was allocated and never written
      }
      int padding = frame < 0 ? (int) (frame >>> 56) & 7 : 0;
      long length = frame & LENGTH_BITS;
      at += FRAME_BYTES;
      if (length > size - at - padding) {
        break;
      }
      if (length > Integer.MAX_VALUE - FRAME_BYTES) {
        throw damage(path, at);
      }
      Bytes record = Bytes.adopt(in.readNBytes((int) length));
      in.skipNBytes(padding);
      if (!readRecord(record, file, at)) {
        if (newest && isTornWrite(record, padding, at)) {
          return;
        }
        throw damage(path, at);
      }
      at += length + padding;
    }
    if (at < size && !newest) {
      throw damage(path, at);
    }
  }

  private static IOException damage(Path file, long at) {
    return new IOException(file + " is damaged at byte " + at);
  }

  /**
   * Verifies one record, and adds its content to this log.
   *
   * @return false if the record is malformed or its checksum is wrong
   */
  private boolean readRecord(Bytes encoded, FileChannel file, long offset) throws IOException {
    WalRecord record;
    try {
      record = decode(WalRecord::parse, encoded);
    } catch (MalformedData unreadable) {
      return false;
    }
    int storedCrc = (int) record.crc();
    Bytes data = record.data();
    if (record.walRecordType() == CRC) { // the CRC of all earlier files; 0 at the log's start
      boolean continues = crc == 0 || crc == storedCrc;
      crc = storedCrc;
      return continues;
    }
    crc = crc(crc, data);
    if (crc != storedCrc) {
      return false;
    }
    switch ((int) record.walRecordType()) {
      case METADATA -> {
        if (!metadata.isEmpty() && !metadata.equals(data)) {
          throw new IOException("files of several members are mixed in the log");
        }
        metadata = data;
      }
      case ENTRY -> {
        WalEntry entry = decode(WalEntry::parse, data);
        add(
            entry.index(),
            new Entry((int) entry.walEntryType(), entry.term(), file, offset, encoded.length()));
      }
      case SNAPSHOT -> {
        WalSnapshot taken = decode(WalSnapshot::parse, data);
        snapshotRecords.add(new LogPosition(taken.term(), taken.index()));
      }
      case STATE -> commit = decode(WalState::parse, data).commit();
      default -> throw new IOException("a record of an unknown type in the log");
    }
    return true;
  }

  /**
   * Adds an entry. It replaces an earlier leader's entry at the same index, and all entries after
   * that.
   */
  private void add(long index, Entry entry) throws IOException {
    long at = index - snapshot.index() - 1;
    if (at > entries.size()) {
      throw new IOException("entries are missing in the log after index " + end().index());
    }
    entries.subList((int) Math.max(0, at), entries.size()).clear();
    if (at >= 0) {
      entries.add(entry);
    }
  }

  /** Detects a torn write: returns whether the record's part of any sector is all zeros. */
  private static boolean isTornWrite(Bytes record, int padding, long offset) {
    int from = 0;
    while (from < record.length() + padding) {
      int rest = SECTOR_BYTES - (int) ((offset + from) % SECTOR_BYTES);
      int to = Math.min(record.length() + padding, from + rest);
      boolean zeros = true;
      for (int i = from; i < Math.min(to, record.length()); i++) {
        zeros &= record.at(i) == 0;
      }
      if (zeros) {
        return true;
      }
      from = to;
    }
    return false;
  }

  /** Returns the entries after the snapshot, in order and without gaps. */
  List<Entry> entries() {
    return entries;
  }

  /** The position before the first entry. */
  LogPosition start() {
    return snapshot;
  }

  boolean beginsWithSnapshot() {
    return snapshot.index() > 0;
  }

  /** Returns the position of the last entry, or of the snapshot if there are no entries. */
  LogPosition end() {
    return entries.isEmpty()
        ? snapshot
        : new LogPosition(entries.getLast().term, snapshot.index() + entries.size());
  }

  /** Returns the member id. Like the cluster id, it is unsigned. */
  long memberId() {
    return decode(WalMetadata::parse, metadata).memberId();
  }

  long clusterId() {
    return decode(WalMetadata::parse, metadata).clusterId();
  }

  @Override
  public void close() throws IOException {
    for (FileChannel file : files) {
      file.close();
    }
  }

  /** Continues a CRC-32C from an earlier value. */
  static int crc(int before, Bytes data) {
    return Crc32c.join(before, Crc32c.of(data.unsafeBuffer()), data.length());
  }
}
