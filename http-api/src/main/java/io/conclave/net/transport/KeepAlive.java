package io.conclave.net.transport;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.unix.IntegerUnixChannelOption;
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
 */
public final class KeepAlive {
  private static final int IDLE_SECONDS = 30;
  private static final int INTERVAL_SECONDS = 6;
  private static final int PROBES = 5;
  private static final int ALL_SECONDS = IDLE_SECONDS + PROBES * INTERVAL_SECONDS;

  /** The timing options. Where one is unsupported the system's default applies, often two hours. */
  private static final Map<SocketOption<Integer>, Integer> TIMES = new LinkedHashMap<>();

  static {
    TIMES.put(ExtendedSocketOptions.TCP_KEEPIDLE, IDLE_SECONDS);
    TIMES.put(ExtendedSocketOptions.TCP_KEEPINTERVAL, INTERVAL_SECONDS);
    TIMES.put(ExtendedSocketOptions.TCP_KEEPCOUNT, PROBES);
  }

  private KeepAlive() {}

  /**
   * Enables keep-alive on every connection that {@code listener} accepts.
   *
   * @param epoll whether the listener uses Netty's native Linux transport. Connections then inherit
   *     the options, which saves four system calls for each
   */
  public static void on(ServerBootstrap listener, boolean epoll) {
    if (epoll) {
      listener.option(linux("SO_KEEPALIVE", 1, 9), 1);
      listener.option(linux("TCP_KEEPIDLE", 6, 4), IDLE_SECONDS);
      listener.option(linux("TCP_KEEPINTVL", 6, 5), INTERVAL_SECONDS);
      listener.option(linux("TCP_KEEPCNT", 6, 6), PROBES);
    } else {
      listener.childOption(ChannelOption.SO_KEEPALIVE, true);
      TIMES.forEach((time, value) -> listener.childOption(NioChannelOption.of(time), value));
    }
  }

  /**
   * Enables keep-alive on outgoing connections. With epoll, sent data must also be acknowledged
   * within the idle time plus the time of all probes; with a shorter limit the kernel would close a
   * connection after one lost probe.
   */
  public static void on(Bootstrap connecting, boolean epoll) {
    connecting.option(ChannelOption.SO_KEEPALIVE, true);
    if (epoll) {
      connecting
          .option(EpollChannelOption.TCP_KEEPIDLE, IDLE_SECONDS)
          .option(EpollChannelOption.TCP_KEEPINTVL, INTERVAL_SECONDS)
          .option(EpollChannelOption.TCP_KEEPCNT, PROBES)
          .option(EpollChannelOption.TCP_USER_TIMEOUT, ALL_SECONDS * 1000);
    } else {
      TIMES.forEach((time, value) -> connecting.option(NioChannelOption.of(time), value));
    }
  }

  /** Defines a socket option by its Linux numbers. Netty has these options only for connections. */
  static ChannelOption<Integer> linux(String name, int level, int number) {
    return new IntegerUnixChannelOption("conclave " + name, level, number);
  }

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
