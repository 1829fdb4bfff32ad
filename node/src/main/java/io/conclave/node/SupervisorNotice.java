package io.conclave.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.libc.CLibrary;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies systemd that the start is complete, for units of {@code Type=notify} (man page
 * sd_notify(3)). The message goes to a Unix datagram socket, which Java's channels don't support,
 * so this class calls the C library. The constants below are those of Linux.
 */
final class SupervisorNotice {
  /** The environment variable that names the socket. */
  static final String SOCKET = "NOTIFY_SOCKET";

  private static final Logger LOG = LoggerFactory.getLogger(SupervisorNotice.class);
  private static final byte[] READY = "READY=1".getBytes(UTF_8);
  private static final int UNIX_FAMILY = 1;
  private static final int DATAGRAMS_CLOSED_ON_EXEC = 2 | 1 << 19;
  private static final int NO_WAIT = 0x40;

  /** Maximum length of a socket path, including its terminating zero. */
  private static final int PATH_BYTES_MAX = 108;

  private SupervisorNotice() {}

  /**
   * Sends the message, or logs a warning if that fails.
   *
   * @param socket the socket's path, or {@code @} followed by an abstract name; empty if no
   *     supervisor waits
   */
  static void ready(Optional<String> socket) {
    if (socket.isPresent() && !send(socket.get())) {
      LOG.atWarn()
          .addKeyValue(SOCKET, socket.get())
          .log("can't send the readiness notification to systemd");
    }
  }

  private static boolean send(String name) {
    byte[] path = name.getBytes(UTF_8);
    boolean isAbstract = name.startsWith("@");
    if (!isAbstract && !name.startsWith("/") || path.length >= PATH_BYTES_MAX) {
      return false;
    }
    ByteBuffer address = ByteBuffer.allocate(Short.BYTES + path.length + (isAbstract ? 0 : 1));
    address.order(ByteOrder.nativeOrder()).putShort((short) UNIX_FAMILY).put(path);
    if (isAbstract) {
      address.put(Short.BYTES, (byte) 0);
    }
    int socket = CLibrary.socket(UNIX_FAMILY, DATAGRAMS_CLOSED_ON_EXEC, 0);
    if (socket < 0) {
      return false;
    }
    long sent = CLibrary.sendTo(socket, READY, NO_WAIT, address.array());
    return CLibrary.close(socket) == 0 && sent == READY.length;
  }
}
