package io.conclave.etcd;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.format.Buckets;
import io.conclave.etcd.v3.BackupBuckets;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.disk.DataFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Recognizes a snapshot or a backup by its first bytes, and opens it for a tool. */
public enum SourceFile {
  /** A backup of Conclave. */
  BACKUP,
  /** A file of {@code etcdctl snapshot save}, or a copy of etcd's {@code member/snap/db}. */
  ETCD_DATABASE;

  private static final int HEAD_BYTES = 512;

  /** A format that backup jobs wrap a snapshot in, with the bytes that mark it. */
  private record Archive(int offset, String magic, String name, String tool) {}

  private static final List<Archive> ARCHIVES =
      List.of(
          new Archive(0, "\u001f\u008b", "compressed with gzip", "gunzip, or tar xf"),
          new Archive(0, "BZh", "compressed with bzip2", "bunzip2, or tar xf"),
          new Archive(0, "\u00fd7zXZ", "compressed with xz", "unxz, or tar xf"),
          new Archive(0, "(\u00b5/\u00fd", "compressed with zstd", "unzstd, or tar xf"),
          new Archive(0, "PK\u0003\u0004", "a zip archive", "unzip"),
          new Archive(257, "ustar", "a tar archive", "tar xf"));

  /** Returns the backup in a directory of {@code backup --backup-dir}, or else {@code source}. */
  public static Path locate(Path source) {
    Path inside = DataFile.BACKUP.in(DataFile.MEMBER.in(source));
    return Files.exists(inside) ? inside : source;
  }

  /**
   * Opens a file of either kind. A backup is read and verified at once, and a database is not.
   *
   * @param progress receives a line every few seconds
   */
  public static Buckets open(Path file, Consumer<String> progress) throws IOException {
    return open(file, Path.of(System.getProperty("java.io.tmpdir")), progress);
  }

  /** Like {@link #open(Path, Consumer)}, with the directory for a temporary file. */
  static Buckets open(Path file, Path scratch, Consumer<String> progress) throws IOException {
    return switch (of(file)) {
      case BACKUP -> new BackupBuckets(file, scratch, progress);
      case ETCD_DATABASE -> BoltFile.open(file);
    };
  }

  /**
   * Returns the kind of a file, whose content may still turn out to be damaged.
   *
   * @throws IOException if it is of another kind or unreadable; the message is one sentence
   */
  public static SourceFile of(Path file) throws IOException {
    if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
      throw new IOException(file + " is a pipe or a device: save its content in a file first");
    }
    byte[] head;
    try (InputStream in = Files.newInputStream(file)) {
      head = in.readNBytes(HEAD_BYTES);
    }
    if (Backup.hasMagic(head)) {
      return BACKUP;
    }
    if (BoltFile.hasMagic(file)) {
      return ETCD_DATABASE;
    }
    throw new IOException(file + " " + finding(file, new String(head, ISO_8859_1)));
  }

  /** Returns the remedy for a file that {@code etcdctl snapshot save} has not finished. */
  static Optional<String> unfinished(Path file) {
    return Optional.of("a .part file is a download that did not finish, so save the snapshot again")
        .filter(remedy -> file.toString().endsWith(".part"));
  }

  private static String finding(Path file, String head) {
    if (head.isEmpty()) {
      return "is empty: " + unfinished(file).orElse("check the job that wrote it");
    }
    for (Archive archive : ARCHIVES) {
      if (head.startsWith(archive.magic, archive.offset)) {
        return "is %s: unpack it first (%s)".formatted(archive.name, archive.tool);
      }
    }
    String name = file.getFileName().toString();
    if (name.matches("\\p{XDigit}{16}-\\p{XDigit}{16}\\.(wal|snap)")) {
      return "is only %s of an etcd member: give the whole data directory"
          .formatted(name.endsWith(".wal") ? "a log file" : "the v2 snapshot");
    }
    if (head.chars().allMatch(c -> c >= ' ' || c == '\t' || c == '\n' || c == '\r')) {
      return "is a text file, not a snapshot of etcd or a backup of Conclave";
    }
    return "is neither a snapshot of etcd nor a backup of Conclave, or its beginning is damaged";
  }
}
