package io.conclave.ctl.connection;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Asks a probe over plain HTTP, as a kubelet does. */
public final class ReadinessProbe {
  private static final int TIMEOUT_MILLIS = 5000;
  private static final int BODY_BYTES_MAX = 8 << 20;

  private ReadinessProbe() {}

  /** Returns whether the URL responds with 200. */
  public static boolean passes(URI probe) {
    return read(probe).isPresent();
  }

  /** Returns the body if the URL responds with 200. */
  public static Optional<String> read(URI probe) {
    try {
      var connection = (HttpURLConnection) probe.toURL().openConnection(Proxy.NO_PROXY);
      connection.setConnectTimeout(TIMEOUT_MILLIS);
      connection.setReadTimeout(TIMEOUT_MILLIS);
      connection.setInstanceFollowRedirects(false);
      try {
        if (connection.getResponseCode() != HttpURLConnection.HTTP_OK) {
          return Optional.empty();
        }
        byte[] body = connection.getInputStream().readNBytes(BODY_BYTES_MAX);
        return Optional.of(new String(body, StandardCharsets.UTF_8));
      } finally {
        connection.disconnect();
      }
    } catch (IOException unreachable) {
      return Optional.empty();
    }
  }
}
