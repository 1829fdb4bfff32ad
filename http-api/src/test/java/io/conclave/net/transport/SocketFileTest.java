package io.conclave.net.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Listening on a Unix socket, and which files that may delete. */
@Timeout(30)
final class SocketFileTest {
  private final EventLoops loops = new EventLoops(true);
  @TempDir Path directory;

  @AfterEach
  void stop() {
    loops.close();
  }

  private Channel listen(Path path) {
    return loops
        .listen(path, 16, client -> client.writeAndFlush(Unpooled.copyBoolean(true)))
        .toCompletableFuture()
        .join();
  }

  private String refusal(Path path) {
    return assertThrows(CompletionException.class, () -> listen(path)).getCause().getMessage();
  }

  private static void assertServed(Path path) throws IOException {
    try (var client = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
      assertEquals(1, client.read(ByteBuffer.allocate(1)));
    }
  }

  private static void close(Channel listener) {
    EventLoops.close(List.of(listener)).toCompletableFuture().join();
  }

  @Test
  void aStaleSocketIsReplacedAndOursIsDeletedAtTheEnd() throws Exception {
    Path path = directory.resolve("a:0");
    ServerSocketChannel.open(StandardProtocolFamily.UNIX)
        .bind(UnixDomainSocketAddress.of(path))
        .close();
    Channel listener = listen(path);
    assertServed(path);
    close(listener);
    assertFalse(Files.exists(path));
  }

  /** The client connects, and the loop polls its sockets, before any further task runs. */
  @Test
  void aConnectionThatArrivesWhileTheListenerIsSetUpIsServed() throws Exception {
    Path path = directory.resolve("a");
    var queued = new CompletableFuture<Void>();
    loops.all().getFirst().execute(queued::join);
    try (var client = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      var connected =
          loops
              .listen(path, 16, accepted -> accepted.writeAndFlush(Unpooled.copyBoolean(true)))
              .thenRun(() -> connectAndUseUpTheTurn(client, path));
      queued.complete(null);
      connected.toCompletableFuture().join();
      assertEquals(1, client.read(ByteBuffer.allocate(1)));
    }
  }

  private static void connectAndUseUpTheTurn(SocketChannel client, Path path) {
    try {
      client.connect(UnixDomainSocketAddress.of(path));
      Thread.sleep(Duration.ofNanos(2 * EventLoops.TASKS_NANOS_MAX));
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void aSocketInUseIsKept() throws Exception {
    Path path = directory.resolve("a");
    listen(path);
    assertEquals("address already in use", refusal(path));
    assertServed(path);
  }

  @Test
  void otherFilesAreKept() throws Exception {
    Path file = Files.writeString(directory.resolve("file"), "data");
    Path link = Files.createSymbolicLink(directory.resolve("link"), directory.resolve("nothing"));
    assertTrue(refusal(file).contains("not a socket"));
    assertTrue(refusal(link).contains("not a socket"));
    assertEquals("data", Files.readString(file));
  }

  @Test
  void aFileThatHasReplacedOursIsKept() throws Exception {
    Path path = directory.resolve("a");
    Channel listener = listen(path);
    Files.delete(path);
    Files.writeString(path, "data");
    close(listener);
    assertEquals("data", Files.readString(path));
  }

  @Test
  void anUnusablePathIsExplained() {
    assertTrue(refusal(directory.resolve("x".repeat(120))).contains("106 bytes"));
    assertTrue(refusal(directory.resolve("missing/a")).contains("no such directory"));
  }
}
