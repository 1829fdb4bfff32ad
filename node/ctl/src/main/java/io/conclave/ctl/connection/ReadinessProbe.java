package io.conclave.ctl.connection;

import io.conclave.client.ClusterClient;
import io.conclave.client.Exchange;
import io.conclave.net.http.MemberUrl;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Asks a probe over plain HTTP, as a kubelet does. */
public final class ReadinessProbe {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int OK = 200;
  private static final int BODY_BYTES_MAX = 8 << 20;

  private ReadinessProbe() {}

  /** Returns whether the URL responds with 200. */
  public static boolean passes(URI probe) {
    return read(probe).isPresent();
  }

  /** Returns the body if the URL responds with 200. */
  public static Optional<String> read(URI probe) {
    var client =
        new ClusterClient(
            MemberUrl.parse(List.of(probe.getScheme() + "://" + probe.getRawAuthority())),
            ClusterClient.Settings.plain(TIMEOUT, BODY_BYTES_MAX));
    String query = probe.getRawQuery() == null ? "" : "?" + probe.getRawQuery();
    try (Exchange response =
        client.open(ClusterClient.Request.get(probe.getRawPath() + query), TIMEOUT)) {
      return response.status() == OK
          ? Optional.of(
              new String(response.body().readNBytes(BODY_BYTES_MAX), StandardCharsets.UTF_8))
          : Optional.empty();
    } catch (IOException unreachable) {
      return Optional.empty();
    }
  }
}
