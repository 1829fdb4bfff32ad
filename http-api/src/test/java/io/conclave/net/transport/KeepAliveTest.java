package io.conclave.net.transport;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class KeepAliveTest {
  /** Linux ends a connection at the first probe that is lost once this time is over. */
  @Test
  void oneLostProbeEndsNoConnection() {
    var connecting = new Bootstrap();
    KeepAlive.on(connecting, true);
    Map<ChannelOption<?>, Object> options = connecting.config().options();
    int idle = (int) options.get(EpollChannelOption.TCP_KEEPIDLE);
    int interval = (int) options.get(EpollChannelOption.TCP_KEEPINTVL);
    int probes = (int) options.get(EpollChannelOption.TCP_KEEPCNT);
    int limit = (int) options.get(EpollChannelOption.TCP_USER_TIMEOUT);
    assertTrue(limit >= 1000 * (idle + probes * interval), "ended after " + limit + " ms");
  }
}
