package io.conclave.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.conclave.libc.CLibrary;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests the notification against a real socket of the kind that systemd opens. */
final class SupervisorNoticeTest {
  private static final int NO_WAIT = 0x40;

  @TempDir private Path directory;

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "uses Linux's socket addresses and flags")
  void aSocketWithAFileGetsTheMessage() {
    String path = directory.resolve("notify").toString();
    assertEquals("READY=1", received(path, path + "\0"));
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "uses Linux's socket addresses and flags")
  void aSocketWithoutAFileGetsTheMessage() {
    String name = "conclave-test-" + ProcessHandle.current().pid();
    assertEquals("READY=1", received("@" + name, "\0" + name));
  }

  @Test
  void whoeverDoesNotWaitIsNotTold() {
    assertEquals(List.of(), warnings(Optional.empty()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"/nosuch/socket", "relative"})
  void aSocketThatIsNotThereIsAWarning(String socket) {
    assertEquals(
        List.of("can't send the readiness notification to systemd"),
        warnings(Optional.of(socket)),
        socket);
    assertEquals(1, warnings(Optional.of("/" + "x".repeat(200))).size());
  }

  private static List<String> warnings(Optional<String> socket) {
    // SLF4J hands out stand-ins for as long as the test that needed it first is starting it.
    while (!(LoggerFactory.getILoggerFactory() instanceof LoggerContext)) {
      Thread.onSpinWait();
    }
    Logger log = (Logger) LoggerFactory.getLogger(SupervisorNotice.class);
    var lines = new ListAppender<ILoggingEvent>();
    lines.start();
    log.addAppender(lines);
    try {
      SupervisorNotice.ready(socket);
    } finally {
      log.detachAppender(lines);
    }
    return lines.list.stream().map(ILoggingEvent::getMessage).toList();
  }

  /**
   * Notifies the socket {@code name}, and returns what a socket bound to {@code bytes} receives.
   */
  private static String received(String name, String bytes) {
    int socket = CLibrary.socket(1, 2, 0);
    try {
      byte[] path = bytes.getBytes(UTF_8);
      ByteBuffer address =
          ByteBuffer.allocateDirect(2 + path.length).order(ByteOrder.nativeOrder());
      address.putShort((short) 1).put(path).flip();
      assertEquals(0, CLibrary.call(Integer.class, "bind", socket, address, address.limit()));
      SupervisorNotice.ready(Optional.of(name));
      ByteBuffer message = ByteBuffer.allocateDirect(100);
      long length = CLibrary.call(Long.class, "recv", socket, message, 100L, NO_WAIT);
      return UTF_8.decode(message.limit((int) Math.max(0, length))).toString();
    } finally {
      assertEquals(0, CLibrary.close(socket));
    }
  }
}
