package io.conclave.ctl.archive.read;

import io.conclave.persistence.disk.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A temporary directory that only its owner can enter. It is deleted when it is closed or the
 * process exits. After a kill, the next process that creates one deletes it.
 */
public final class ScratchDirectory implements Closeable {
  private static final String PREFIX = "conclave-fetched-";
  private static final String OWN_PREFIX = PREFIX + ProcessHandle.current().pid() + "-";
  private static final String LOCK = "lock";

  private final Path path;
  private final FileChannel lock;
  private final Thread atExit = new Thread(this::delete);

  public ScratchDirectory(Path parent) throws IOException {
    try {
      path = Files.createTempDirectory(parent, OWN_PREFIX);
    } catch (IOException failed) {
      throw new IOException(
          "cannot create a directory for fetched files in %s; to use another, set JAVA_OPTS=-Djava.io.tmpdir=DIRECTORY"
              .formatted(parent),
          failed);
    }
    Runtime.getRuntime().addShutdownHook(atExit);
    // The file gets its name when it is locked, so that no other process finds it unlocked.
    Path unlocked = path.resolve(LOCK + ".tmp");
    lock = DurableFiles.open(unlocked);
    lock.lock();
    Files.move(unlocked, path.resolve(LOCK));
    try (DirectoryStream<Path> others = Files.newDirectoryStream(parent, PREFIX + "*")) {
      others.forEach(this::deleteIfAbandoned);
    }
  }

  public Path path() {
    return path;
  }

  private void deleteIfAbandoned(Path other) {
    try {
      // Closing a second channel to a file would release this process's own lock on it.
      if (other.getFileName().toString().startsWith(OWN_PREFIX)
          || !Files.isDirectory(other, LinkOption.NOFOLLOW_LINKS)
          || !Files.getOwner(other, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(path))) {
        return;
      }
      try (var channel = FileChannel.open(other.resolve(LOCK), StandardOpenOption.WRITE)) {
        if (channel.tryLock() != null) {
          deleteWithFiles(other);
        }
      }
    } catch (IOException changing) {
      // Another process is creating or deleting that directory.
    }
  }

  private void delete() {
    try (lock) {
      // After the move, a download that is still running cannot add a file.
      deleteWithFiles(Files.move(path, path.resolveSibling(path.getFileName() + "-closed")));
    } catch (IOException failed) {
      // The directory is gone already, or the next process deletes it.
    }
  }

  private static void deleteWithFiles(Path directory) throws IOException {
    try (var files = Files.newDirectoryStream(directory, file -> !file.endsWith(LOCK))) {
      for (Path file : files) {
        Files.deleteIfExists(file);
      }
    }
    Files.delete(directory.resolve(LOCK));
    Files.delete(directory);
  }

  @Override
  public void close() {
    delete();
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException exiting) {
      // The hook finds nothing to delete.
    }
  }
}
