package io.conclave.net.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollSocketChannel;
import java.net.InetSocketAddress;

/** Asks the operating system about an open TCP connection. */
public final class SocketFacts {
  private static final int ETHERNET_BYTES = 1500;
  private static final int ETHERNET_SEGMENT_BYTES = 1448;
  private static final int JUMBO_BYTES = 9216;
  private static final int FRAMING_BYTES = 36;

  private SocketFacts() {}

  public static boolean leavesHost(Channel channel) {
    return channel.remoteAddress() instanceof InetSocketAddress remote
        && channel.localAddress() instanceof InetSocketAddress local
        && !remote.getAddress().isLoopbackAddress()
        && !remote.getAddress().equals(local.getAddress());
  }

  /** Returns a number of bytes that fills at least one packet. Only Linux tells the actual MTU. */
  public static int packetBytes(Channel channel) {
    return channel instanceof EpollSocketChannel linux
        ? (int) Math.min(linux.tcpInfo().pmtu(), JUMBO_BYTES)
        : ETHERNET_BYTES;
  }

  /** Returns a number of bytes that nearly fills one packet, and leaves room for TLS. */
  public static int lonePacketBytes(Channel channel) {
    long segment =
        channel instanceof EpollSocketChannel linux
            ? linux.tcpInfo().sndMss()
            : ETHERNET_SEGMENT_BYTES;
    return Math.clamp(segment - FRAMING_BYTES, 0, JUMBO_BYTES);
  }

  /**
   * Returns how many packets were sent again, or 0 after a close and on other systems than Linux.
   */
  public static long retransmissions(Channel channel) {
    try {
      return channel instanceof EpollSocketChannel linux && linux.isOpen()
          ? linux.tcpInfo().totalRetrans()
          : 0;
    } catch (ChannelException closedMeanwhile) {
      return 0;
    }
  }
}
