package io.conclave.net.transport;

import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file of a Unix socket on which this process listens. The only files that this class deletes
 * are its own and a stale socket, which a killed process has left behind.
 */
public final class SocketFile {
  private static final Logger LOG = LoggerFactory.getLogger(SocketFile.class);

  /** The JDK's limit on Linux. Netty would silently truncate a longer path. */
  private static final int PATH_BYTES_MAX = 106;

  private static final int TYPE_MASK = 0170000;
  private static final int TYPE_SOCKET = 0140000;

  private final Path path;
  private final Object fileKey;

  /** Remembers the file that has just been created by binding {@code path}. */
  SocketFile(Path path) throws IOException {
    this.path = path;
    this.fileKey = keyOf(path);
  }

  /**
   * Checks that a socket can be created at {@code path}, and deletes a stale one.
   *
   * @throws IOException with the reason, if the path is unusable or something else is there
   */
  public static void makeRoom(Path path) throws IOException {
    if (path.toString().getBytes(StandardCharsets.UTF_8).length > PATH_BYTES_MAX) {
      throw new BindException("the path of a socket is limited to " + PATH_BYTES_MAX + " bytes");
    }
    Path directory = Objects.requireNonNullElse(path.toAbsolutePath().getParent(), path);
    if (!Files.isDirectory(directory)) {
      throw new BindException("no such directory: create it first");
    }
    if (!Files.isWritable(directory)) {
      throw new BindException("permission denied: the directory must be writable");
    }
    if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    int mode = (int) Files.getAttribute(path, "unix:mode", LinkOption.NOFOLLOW_LINKS);
    if ((mode & TYPE_MASK) != TYPE_SOCKET) {
      throw new BindException("the file exists and is not a socket: choose another path");
    }
    if (!isStale(path)) {
      throw new BindException("address already in use");
    }
    Files.deleteIfExists(path);
  }

  /** Only a refused connection proves that no process listens; a full backlog does not. */
  private static boolean isStale(Path path) throws IOException {
    try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      probe.configureBlocking(false);
      probe.connect(UnixDomainSocketAddress.of(path));
      return false;
    } catch (ConnectException refused) {
      return true;
    }
  }

  /** Deletes the file, unless it has been replaced. */
  void delete() {
    try {
      if (Objects.equals(fileKey, keyOf(path))) {
        Files.delete(path);
      }
    } catch (NoSuchFileException gone) {
      // There is nothing left to delete.
    } catch (IOException failed) {
      LOG.atWarn()
          .addKeyValue("path", path)
          .addKeyValue("reason", failed)
          .log("could not delete a socket file");
    }
  }

  private static Object keyOf(Path path) throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
        .fileKey();
  }
}
