package io.conclave.client;

import io.conclave.net.transport.IpLiteral;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The DNS resolver settings of this machine, parsed from {@code /etc/resolv.conf} as in
 * resolver(5).
 *
 * @param search the domains that are appended to a relative name
 * @param dotsMin a name with at least this many dots is tried as it is first, any other name last
 * @param timeout the timeout of one query to one server
 * @param attempts the number of rounds through all servers
 */
record ResolvConf(
    List<InetSocketAddress> servers,
    List<String> search,
    int dotsMin,
    Duration timeout,
    int attempts) {
  private static final Path FILE = Path.of("/etc/resolv.conf");

  /** The JDK's property for overriding the servers: {@code dns://10.0.0.1:53 dns://10.0.0.2}. */
  private static final String SERVERS_PROPERTY = "java.naming.provider.url";

  private static final int PORT = 53;
  private static final int SERVERS_MAX = 3;

  /** Reads this machine's settings. Without the file, the name server on loopback is used. */
  static ResolvConf ofMachine() throws IOException {
    List<String> lines =
        Files.exists(FILE) ? Files.readAllLines(FILE, StandardCharsets.ISO_8859_1) : List.of();
    return parse(lines, System.getProperty(SERVERS_PROPERTY, ""));
  }

  /**
   * @param otherServers server URLs that replace those in {@code lines}, unless the text is blank
   */
  static ResolvConf parse(List<String> lines, String otherServers) {
    List<InetSocketAddress> servers = new ArrayList<>();
    List<String> search = List.of();
    int dotsMin = 1;
    int timeoutSeconds = 5;
    int attempts = 2;
    for (String line : lines) {
      List<String> words = List.of(line.strip().split("\\s+"));
      List<String> values = words.subList(1, words.size());
      switch (words.getFirst()) {
        case "nameserver" -> {
          if (!values.isEmpty() && servers.size() < SERVERS_MAX) {
            address(values.getFirst()).ifPresent(servers::add);
          }
        }
        case "search", "domain" -> search = values;
        case "options" -> {
          for (String option : values) {
            dotsMin = number(option, "ndots:", dotsMin, 0, 15);
            timeoutSeconds = number(option, "timeout:", timeoutSeconds, 1, 30);
            attempts = number(option, "attempts:", attempts, 1, 5);
          }
        }
        default -> {}
      }
    }
    if (!otherServers.isBlank()) {
      servers.clear();
      for (String url : otherServers.strip().split("\\s+")) {
        URI server = URI.create(url);
        int port = server.getPort() < 0 ? PORT : server.getPort();
        servers.add(new InetSocketAddress(server.getHost(), port));
      }
    }
    if (servers.isEmpty()) {
      servers.add(new InetSocketAddress(InetAddress.getLoopbackAddress(), PORT));
    }
    return new ResolvConf(servers, search, dotsMin, Duration.ofSeconds(timeoutSeconds), attempts);
  }

  /** Parses an IP literal. Returns empty if it is invalid; the system ignores such a line, too. */
  private static Optional<InetSocketAddress> address(String text) {
    return IpLiteral.parse(text).map(ip -> new InetSocketAddress(ip, PORT));
  }

  private static int number(String option, String name, int otherwise, int min, int max) {
    return option.matches(name + "\\d{1,9}")
        ? Math.clamp(Integer.parseInt(option.substring(name.length())), min, max)
        : otherwise;
  }

  /** Returns the full names that {@code name} may stand for, in the order in which to try them. */
  List<String> candidates(String name) {
    if (name.endsWith(".")) {
      return List.of(name);
    }
    List<String> candidates = new ArrayList<>();
    for (String domain : search) {
      candidates.add(name + "." + domain);
    }
    boolean isLong = name.chars().filter(c -> c == '.').count() >= dotsMin;
    candidates.add(isLong ? 0 : candidates.size(), name);
    return candidates;
  }
}
