package io.conclave.node;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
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
    try (Arena arena = Arena.ofConfined()) {
      long length = Short.BYTES + path.length + (isAbstract ? 0 : 1);
      MemorySegment address = arena.allocate(length, Short.BYTES);
      address.set(JAVA_SHORT, 0, (short) UNIX_FAMILY);
      MemorySegment.copy(path, 0, address, JAVA_BYTE, Short.BYTES, path.length);
      if (isAbstract) {
        address.set(JAVA_BYTE, Short.BYTES, (byte) 0);
      }
      return send(arena.allocateFrom(JAVA_BYTE, READY), address);
    }
  }

  private static boolean send(MemorySegment message, MemorySegment address) {
    try {
      int socket =
          (int)
              function("socket", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT)
                  .invokeExact(UNIX_FAMILY, DATAGRAMS_CLOSED_ON_EXEC, 0);
      if (socket < 0) {
        return false;
      }
      long sent =
          (long)
              function(
                      "sendto", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT, ADDRESS,
                      JAVA_INT)
                  .invokeExact(
                      socket,
                      message,
                      message.byteSize(),
                      NO_WAIT,
                      address,
                      (int) address.byteSize());
      int closed = (int) function("close", JAVA_INT, JAVA_INT).invokeExact(socket);
      return sent == message.byteSize() && closed == 0;
    } catch (Throwable unexpected) { // C functions don't throw, but invokeExact declares it
      throw new IllegalStateException(unexpected);
    }
  }

  /** Returns a handle for a function of the C library. */
  @SuppressWarnings("restricted") // the JVM is started with access to native code
  static MethodHandle function(String name, MemoryLayout result, MemoryLayout... parameters) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow(name), FunctionDescriptor.of(result, parameters));
  }
}
