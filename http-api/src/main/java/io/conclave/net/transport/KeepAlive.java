package io.conclave.net.transport;

import static io.conclave.net.transport.SocketKeepAlive.IDLE_SECONDS;
import static io.conclave.net.transport.SocketKeepAlive.INTERVAL_SECONDS;
import static io.conclave.net.transport.SocketKeepAlive.PROBES;
import static io.conclave.net.transport.SocketKeepAlive.TIMES;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.unix.IntegerUnixChannelOption;

/** Gives Netty's sockets the settings of {@link SocketKeepAlive}. */
public final class KeepAlive {
  private static final int ALL_SECONDS = IDLE_SECONDS + PROBES * INTERVAL_SECONDS;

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
}
