package io.conclave.node.flags;

import io.conclave.net.http.MemberUrl;
import io.conclave.net.wire.Http2Limits;
import io.conclave.node.log.StartupLog;
import io.conclave.settings.v3.V3Settings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads the flags that decide what the client URLs serve, and the limits of HTTP/2. */
final class ListenFlags {
  /** etcd's default for {@code --max-concurrent-streams}, which stands for no limit. */
  private static final long STREAMS_UNLIMITED = 0xffff_ffffL;

  private ListenFlags() {}

  /**
   * Returns the URLs that serve HTTP apart from gRPC.
   *
   * @throws StartRefused if one of them has the address of a client URL
   */
  static List<MemberUrl> httpUrls(FlagValues values, List<MemberUrl> clientUrls, StartupLog log)
      throws StartRefused {
    List<MemberUrl> urls = values.urls(Flag.LISTEN_CLIENT_HTTP_URLS);
    for (MemberUrl url : urls) {
      if (clientUrls.stream().anyMatch(url::hasAddressOf)) {
        throw StartRefused.flags(
            "cannot bind both --listen-client-urls and --listen-client-http-urls on the same url "
                + url,
            "Give HTTP a port of its own, or leave --listen-client-http-urls out to serve gRPC and"
                + " HTTP on one port.");
      }
    }
    if (!urls.isEmpty() && values.text(Flag.V3).equals("off")) {
      log.warn(
          "--listen-client-urls serve nothing: --listen-client-http-urls leaves them only gRPC, and"
              + " --v3 is off");
    }
    return urls;
  }

  /** Returns the values of the HTTP/2 flags that were given, by their keys in the configuration. */
  static Map<String, Object> settings(FlagValues values, StartupLog log) {
    Map<String, Object> settings = new HashMap<>();
    Flag streams = Flag.MAX_CONCURRENT_STREAMS;
    long wanted = values.isGiven(streams) ? values.number(streams) : 0;
    if (wanted > 0 && wanted <= Http2Limits.STREAMS_MAX) {
      settings.put("conclave.http.streams-max", (int) wanted);
    } else if (wanted > 0 && wanted < STREAMS_UNLIMITED) {
      log.warn(
          "--max-concurrent-streams=%d is more than one connection may have: the limit is %d"
              .formatted(wanted, Http2Limits.STREAMS_MAX));
    }
    putTime(values, Flag.GRPC_KEEPALIVE_INTERVAL, "conclave.http.ping-interval", settings);
    putTime(values, Flag.GRPC_KEEPALIVE_TIMEOUT, "conclave.http.ping-timeout", settings);
    return settings;
  }

  /** Zero selects the default, as in etcd. */
  private static void putTime(FlagValues values, Flag flag, String key, Map<String, Object> into) {
    if (values.isGiven(flag) && values.duration(flag).isPositive()) {
      Duration time = values.duration(flag);
      into.put(key, time.compareTo(V3Settings.DURATION_MAX) > 0 ? V3Settings.DURATION_MAX : time);
    }
  }
}
