package io.conclave.persistence.disk;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.conclave.base.Bytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * File and directory operations that survive a power loss once they have returned, unless a method
 * says otherwise. Keys and values are confidential, so files get mode 0600 and directories 0700.
 */
public final class DurableFiles {
  private static final Set<PosixFilePermission> FILE_MODE =
      PosixFilePermissions.fromString("rw-------");
  public static final FileAttribute<?> NEW_FILE = PosixFilePermissions.asFileAttribute(FILE_MODE);
  private static final FileAttribute<?> NEW_DIRECTORY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
  private static final AtomicBoolean WARNED_OF_MODE = new AtomicBoolean();

  private DurableFiles() {}

  /** Syncs the content and length of {@code file} to disk. */
  public static void force(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, WRITE)) {
      channel.force(true);
    }
  }

  /**
   * Syncs the entries of {@code directory}, which makes creations, renames and deletions durable.
   */
  public static void forceDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, READ)) {
      channel.force(true);
    }
  }

  /** Creates {@code directory} and its missing parents, and syncs every new directory entry. */
  public static void createDirectories(Path directory) throws IOException {
    Path absolute = directory.toAbsolutePath();
    if (Files.isDirectory(absolute)) {
      return;
    }
    createDirectories(absolute.getParent());
    try {
      createDirectory(absolute);
    } catch (FileAlreadyExistsException exists) {
      // Another process may have created it first.
      if (!Files.isDirectory(absolute)) {
        throw exists;
      }
    }
    try {
      forceDirectory(absolute.getParent());
    } catch (AccessDeniedException unlistable) {
      forceDirectory(absolute); // A journaling file system syncs the new entry with it.
    }
  }

  /** Creates {@code directory} without syncing its parent. */
  public static void createDirectory(Path directory) throws IOException {
    Files.createDirectory(directory, NEW_DIRECTORY);
  }

  /** Opens {@code file} for writing. It is created if missing, and not truncated. */
  public static FileChannel open(Path file) throws IOException {
    return FileChannel.open(file, Set.of(CREATE, WRITE), NEW_FILE);
  }

  /** Opens {@code file} for writing. It is created if missing, and truncated otherwise. */
  public static FileChannel rewrite(Path file) throws IOException {
    return FileChannel.open(file, Set.of(CREATE, WRITE, TRUNCATE_EXISTING), NEW_FILE);
  }

  /**
   * Restricts {@code file}, which another library has created, to its owner (mode 0600). A volume
   * with fixed modes, such as an SMB share, causes one warning.
   */
  public static void restrict(Path file) {
    try {
      Files.setPosixFilePermissions(file, FILE_MODE);
    } catch (IOException fixed) {
      if (!WARNED_OF_MODE.getAndSet(true)) {
        LoggerFactory.getLogger(DurableFiles.class)
            .atWarn()
            .addKeyValue("reason", fixed.getMessage())
            .log(
                "cannot set the mode of a file (chmod): make sure that the options of the volume"
                    + " let no other user read the data");
      }
    }
  }

  /**
   * Atomically renames {@code temporary} to {@code target} in the same directory, replacing any
   * existing file: a reader sees either the whole old file or the whole new one. The caller must
   * have synced the content.
   */
  public static void replace(Path temporary, Path target) throws IOException {
    Files.move(temporary, target, ATOMIC_MOVE, REPLACE_EXISTING);
    forceDirectory(target.toAbsolutePath().getParent());
  }

  /** Atomically and durably replaces the content of {@code target}. */
  public static void write(Path target, Bytes content) throws IOException {
    Path temporary = temporary(target);
    try (FileChannel channel = rewrite(temporary)) {
      writeFully(channel, content.asBuffer());
      channel.force(true);
    }
    replace(temporary, target);
  }

  /** Like {@link #write}, but without syncing: a power loss may bring the old content back. */
  public static void writeUnsynced(Path target, Bytes content) throws IOException {
    Path temporary = temporary(target);
    try (FileChannel channel = rewrite(temporary)) {
      writeFully(channel, content.asBuffer());
    }
    Files.move(temporary, target, ATOMIC_MOVE, REPLACE_EXISTING);
  }

  private static Path temporary(Path target) {
    return target.resolveSibling(target.getFileName() + ".tmp");
  }

  /** Deletes {@code directory} recursively. Does nothing if it does not exist. */
  public static void deleteTree(Path directory) throws IOException {
    for (Path entry : list(directory)) {
      delete(entry);
    }
    Files.deleteIfExists(directory);
  }

  /** Deletes a file or a whole directory, if it exists. */
  public static void delete(Path entry) throws IOException {
    if (Files.isDirectory(entry)) {
      deleteTree(entry);
    } else {
      Files.deleteIfExists(entry);
    }
  }

  public static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.sorted().toList();
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  public static void writeFully(FileChannel channel, ByteBuffer buffer) throws IOException {
    while (buffer.hasRemaining()) {
      channel.write(buffer);
    }
  }
}
