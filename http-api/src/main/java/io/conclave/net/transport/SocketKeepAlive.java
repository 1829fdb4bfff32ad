package io.conclave.net.transport;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketOption;
import java.net.StandardSocketOptions;
import java.util.LinkedHashMap;
import java.util.Map;
import jdk.net.ExtendedSocketOptions;

/**
 * Enables TCP keep-alive on sockets. A client that lost its power, or its entry in a router, never
 * closes its watch. With these settings the kernel closes the connection after 30 seconds of
 * silence and 5 probes, about a minute in total. etcd also starts probing after 30 seconds.
 *
 * <p>This class must not use Netty, which the class path of the brief commands lacks.
 */
public final class SocketKeepAlive {
  static final int IDLE_SECONDS = 30;
  static final int INTERVAL_SECONDS = 6;
  static final int PROBES = 5;

  /** The timing options. Where one is unsupported the system's default applies, often two hours. */
  static final Map<SocketOption<Integer>, Integer> TIMES = new LinkedHashMap<>();

  static {
    TIMES.put(ExtendedSocketOptions.TCP_KEEPIDLE, IDLE_SECONDS);
    TIMES.put(ExtendedSocketOptions.TCP_KEEPINTERVAL, INTERVAL_SECONDS);
    TIMES.put(ExtendedSocketOptions.TCP_KEEPCOUNT, PROBES);
  }

  private SocketKeepAlive() {}

  /** Enables keep-alive on one connection. Does nothing if the connection is already broken. */
  public static void on(Socket connection) {
    try {
      connection.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
      for (Map.Entry<SocketOption<Integer>, Integer> time : TIMES.entrySet()) {
        if (connection.supportedOptions().contains(time.getKey())) {
          connection.setOption(time.getKey(), time.getValue());
        }
      }
    } catch (IOException gone) {
      // The next read reports the error.
    }
  }
}
