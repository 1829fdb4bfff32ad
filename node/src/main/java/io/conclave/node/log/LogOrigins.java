package io.conclave.node.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Translates between logger names and origins, the short names that log lines show and that {@code
 * --log-package-levels} takes. The origin of a class is its package: {@code io.conclave.node.log.X}
 * has {@code node/log}, and {@code org.apache.pekko.actor.X} has {@code pekko/actor}. Packages that
 * were moved keep the origin that they were released with.
 */
final class LogOrigins {
  private static final String OURS = "io.conclave.";
  private static final String APACHE = "org.apache.";

  /** Packages with another origin than their name. Operators' flags and filters rely on these. */
  private static final Map<String, String> RELEASED_ORIGINS =
      Map.of(
          "member", "raft",
          "member/peer", "raft/peer",
          "net/http", "http",
          "net/wire", "http/wire",
          "net/tls", "tls",
          "api", "http",
          "api/auth", "http/auth",
          "api/v2", "http/members",
          "api/admin", "http/routes");

  private LogOrigins() {}

  static String of(String loggerName) {
    String name = loggerName;
    for (String common : new String[] {OURS, APACHE}) {
      name = name.startsWith(common) ? name.substring(common.length()) : name;
    }
    int dot = name.lastIndexOf('.');
    boolean endsInClass = dot >= 0 && Character.isUpperCase(name.charAt(dot + 1));
    String path = (endsInClass ? name.substring(0, dot) : name).replace('.', '/');
    return path.startsWith("persistence/")
        ? "persistence"
        : RELEASED_ORIGINS.getOrDefault(path, path);
  }

  /** Returns the loggers that cover an origin and all origins below it. */
  static List<String> loggers(String origin) {
    String path = origin.replace('.', '/');
    List<String> paths = new ArrayList<>(List.of(path));
    RELEASED_ORIGINS.forEach((actual, shown) -> {
      if (shown.equals(path)) {
        paths.add(actual);
      }
    });
    if (path.equals("http")) {
      paths.add("net/wire"); // the only origin whose package is not below those of its parent
    }
    String root = path.startsWith("pekko") ? APACHE : OURS;
    return paths.stream().map(each -> root + each.replace('/', '.')).sorted().toList();
  }
}
