package io.conclave.ctl.connection;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;

/** Asks a probe over plain HTTP, as a kubelet does. */
public final class ReadinessProbe {
  private static final int TIMEOUT_MILLIS = 5000;

  private ReadinessProbe() {}

  /** Returns whether the URL responds with 200. */
  public static boolean passes(URI probe) {
    try {
      var connection = (HttpURLConnection) probe.toURL().openConnection(Proxy.NO_PROXY);
      connection.setConnectTimeout(TIMEOUT_MILLIS);
      connection.setReadTimeout(TIMEOUT_MILLIS);
      connection.setInstanceFollowRedirects(false);
      try {
        return connection.getResponseCode() == HttpURLConnection.HTTP_OK;
      } finally {
        connection.disconnect();
      }
    } catch (IOException unreachable) {
      return false;
    }
  }
}
