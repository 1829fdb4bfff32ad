package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.persistence.disk.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * The private file {@code FILE.part}, which replaces {@code FILE} once it is complete. A failure or
 * a signal deletes it.
 */
public final class PartFile implements Closeable {
  private static final Set<PosixFilePermission> PRIVATE =
      PosixFilePermissions.fromString("rw-------");

  private final Path file;
  private final Path part;
  private final FileChannel channel;
  private final Thread cleanup;
  private boolean isCommitted;

  private PartFile(Path file, Path part, FileChannel channel) {
    this.file = file;
    this.part = part;
    this.channel = channel;
    this.cleanup = new Thread(part.toFile()::delete);
    Runtime.getRuntime().addShutdownHook(cleanup);
  }

  /**
   * Creates and locks the empty file.
   *
   * @param exit the status with which {@code command} ends if that is refused
   */
  public static PartFile open(Path file, String command, Exit exit) throws IOException, Failure {
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      throw exit.because(file + " is a directory or a device: give the name of a file");
    }
    Path part = Path.of(file + ".part");
    FileChannel channel;
    try {
      channel =
          FileChannel.open(
              part,
              Set.of(
                  StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS),
              PosixFilePermissions.asFileAttribute(PRIVATE));
    } catch (IOException failed) {
      throw exit.because(
          "could not open %s (open %s: %s)".formatted(part, part, SnapshotGroup.reason(failed)));
    }
    try {
      if (channel.tryLock() == null) {
        throw exit.because(part + " is being written by another " + command);
      }
      if (channel.size() > 0) { // A command that was killed has left it.
        channel.truncate(0);
        Files.setPosixFilePermissions(part, PRIVATE);
      }
      return new PartFile(file, part, channel);
    } catch (IOException | Failure failed) {
      channel.close();
      throw failed;
    }
  }

  public FileChannel channel() {
    return channel;
  }

  /** Syncs the content and gives it its final name. */
  public void commit() throws IOException {
    channel.force(true);
    DurableFiles.replace(part, file);
    isCommitted = true;
  }

  @Override
  public void close() throws IOException {
    try (channel) {
      if (!isCommitted) {
        Files.deleteIfExists(part);
      }
    } finally {
      Runtime.getRuntime().removeShutdownHook(cleanup);
    }
  }
}
