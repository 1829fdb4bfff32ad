package io.conclave.loopback;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Chooses ports that will be bound later, or bound again after a while, by members that the build
 * and the tests start. The ports lie outside the ephemeral range, from which the system assigns
 * ports to outgoing connections and to sockets bound to port 0: a port in that range could be taken
 * before it is bound.
 *
 * <p>JVMs whose variable {@code CONCLAVE_PORT_CLAIMS} names the same file never get the same port.
 */
public final class FreePort {
  private static final int LOWEST = 10_000;
  private static final int COUNT = (1 << 16) - LOWEST;
  private static final Path EPHEMERAL = Path.of("/proc/sys/net/ipv4/ip_local_port_range");

  /** Covers the default ephemeral ranges of Linux and macOS. */
  private static final String EPHEMERAL_DEFAULT = "32768 65535";

  /**
   * The shared instance. It starts at a random port, so that two JVMs seldom choose the same ones.
   */
  private static final FreePort OF_THIS_JVM = withRandomStart(ephemeral());

  private static final IntPredicate CLAIMS =
      Optional.ofNullable(System.getenv("CONCLAVE_PORT_CLAIMS"))
          .filter(file -> !file.isEmpty())
          .map(file -> claimsIn(Path.of(file)))
          .orElse(port -> true);

  private final Range avoided;
  private final int start;
  private int tried;

  /** All ports from {@code first} to {@code last}. */
  record Range(int first, int last) {
    boolean contains(int port) {
      return first <= port && port <= last;
    }
  }

  /**
   * @param avoided the range to skip; ignored if it covers all ports from 10,000 up
   * @param start offset from port 10,000 at which to begin, below 55,536
   */
  FreePort(Range avoided, int start) {
    boolean all = avoided.contains(LOWEST) && avoided.contains(LOWEST + COUNT - 1);
    this.avoided = all ? new Range(0, 0) : avoided;
    this.start = start;
  }

  /**
   * Picks a random start outside the avoided range. With a start inside it, half of all JVMs would
   * begin at the first port after the range.
   */
  private static FreePort withRandomStart(Range avoided) {
    var ports = new FreePort(avoided, ThreadLocalRandom.current().nextInt(COUNT));
    return ports.avoided.contains(LOWEST + ports.start) ? withRandomStart(avoided) : ports;
  }

  /**
   * Returns a port on which nothing listens at the loopback address now. It never returns the same
   * port twice in this JVM.
   *
   * @throws IllegalStateException if all ports have been returned or are in use
   */
  public static int take() {
    return IntStream.generate(OF_THIS_JVM::next).filter(CLAIMS).findFirst().orElseThrow();
  }

  /**
   * Returns a test that claims a port, unless it is claimed already. A claim is a lock on the
   * file's byte of that number, so it ends with the process.
   */
  static IntPredicate claimsIn(Path file) {
    try {
      FileChannel claims =
          FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      return port -> claim(claims, port);
    } catch (IOException e) {
      throw new UncheckedIOException("CONCLAVE_PORT_CLAIMS must name a writable file", e);
    }
  }

  private static boolean claim(FileChannel claims, int port) {
    try {
      return claims.tryLock(port, 1, false) != null;
    } catch (OverlappingFileLockException claimedInThisJvm) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException("CONCLAVE_PORT_CLAIMS must name a file that can be locked", e);
    }
  }

  synchronized int next() {
    while (tried < COUNT) {
      int port = LOWEST + (start + tried++) % COUNT;
      if (!avoided.contains(port) && isFree(port)) {
        return port;
      }
    }
    throw new IllegalStateException("no port is free outside " + avoided);
  }

  /** Returns the system's ephemeral port range, or the usual ones if it can't be read. */
  static Range ephemeral() {
    String[] bounds = ephemeralText().split("\\s+");
    return new Range(Integer.parseInt(bounds[0]), Integer.parseInt(bounds[1]));
  }

  /**
   * Reads the file by lines, which makes one large read: a second read of such a file returns
   * nothing.
   */
  private static String ephemeralText() {
    try {
      return Files.readAllLines(EPHEMERAL).getFirst();
    } catch (IOException noSuchFile) {
      return EPHEMERAL_DEFAULT;
    }
  }

  /**
   * Tests the port by connecting to it. A socket bound as a test would keep the port taken for as
   * long as a child process, started by another thread at that moment, holds a copy of it.
   */
  private static boolean isFree(int port) {
    try (Socket listener = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return !listener.isConnected();
    } catch (IOException notListening) {
      return true;
    }
  }
}
