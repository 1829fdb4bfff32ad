package io.conclave.node;

import io.conclave.net.http.HostWhitelist;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.flags.Flag;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Finds the names in the default {@link HostWhitelist} of a member or proxy on loopback. */
final class OwnHosts {
  /** The names of loopback in the files {@code /etc/hosts} of Debian and Red Hat. */
  private static final List<String> LOOPBACK =
      List.of(
          "127.0.0.1",
          "localhost",
          "localhost.localdomain",
          "localhost4",
          "localhost4.localdomain4",
          "localhost6",
          "localhost6.localdomain6",
          "ip6-localhost",
          "ip6-loopback");

  private OwnHosts() {}

  /**
   * Returns the names, or none if the client URLs are not {@linkplain #areOnLoopback on loopback}.
   * The usual address is among them, because a lookup is faster than parsing it.
   */
  static List<String> of(NodeSettings settings) {
    if (!areOnLoopback(settings.allClientUrls())) {
      return List.of();
    }
    Stream<String> inUrls =
        Stream.of(
                settings.clientAndMetricsUrls(),
                settings.advertiseClientUrls(),
                settings.listenPeerUrls(),
                settings.advertisePeerUrls())
            .flatMap(List::stream)
            .filter(url -> !url.isUnix())
            .map(MemberUrl::host);
    String name = settings.name().equals(Flag.NAME.defaultText()) ? "" : settings.name();
    return Stream.of(LOOPBACK.stream(), Stream.of(machine(), name), inUrls)
        .flatMap(hosts -> hosts)
        .toList();
  }

  /**
   * Whether there are {@code http} URLs, and only this machine can reach them. Other kinds of URL
   * do not count, because a foreign page can use neither a Unix socket nor TLS.
   */
  static boolean areOnLoopback(List<MemberUrl> listenUrls) {
    List<MemberUrl> plain = listenUrls.stream().filter(url -> url.scheme().equals("http")).toList();
    return !plain.isEmpty() && plain.stream().allMatch(OwnHosts::isOnLoopback);
  }

  private static boolean isOnLoopback(MemberUrl url) {
    try {
      return ListenCheck.address(url).getAddress().isLoopbackAddress();
    } catch (StartRefused reportedByListenCheck) {
      return false;
    }
  }

  /** Returns the machine's host name without DNS, which may be slow; "" if it is unknown. */
  private static String machine() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException notLinux) {
      return System.getenv().getOrDefault("HOSTNAME", "");
    }
  }
}
