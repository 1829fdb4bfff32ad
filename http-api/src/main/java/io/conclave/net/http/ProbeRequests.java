package io.conclave.net.http;

import java.util.List;
import java.util.regex.Pattern;

/**
 * The HTTP requests that are served even beyond the limits: probes, diagnosis, and the login that
 * tells users apart.
 */
final class ProbeRequests {
  private static final List<String> READ_PATHS =
      List.of(
          HttpServer.LIVENESS_PATH,
          "/readyz",
          "/health",
          "/metrics",
          "/v2/stats",
          "/v2/members",
          "/v2/machines",
          "/admin",
          "/ui");
  private static final Pattern GATEWAY_PATHS =
      Pattern.compile(
          "/v3(alpha|beta)?/(auth/authenticate|maintenance/(status|alarm)|cluster/member/list)");

  private ProbeRequests() {}

  static boolean includes(String method, String path) {
    return method.equals("GET")
        ? READ_PATHS.stream().anyMatch(root -> path.equals(root) || path.startsWith(root + "/"))
        : GATEWAY_PATHS.matcher(path).matches();
  }
}
