package io.conclave.net.clients;

import java.util.Locale;

/** The limits that all clients of a member share. */
public enum Limit {
  CONNECTIONS("connections"),
  HTTP2_REQUESTS("HTTP/2 requests"),
  CALLS("gRPC calls"),
  WATCH_BYTES("memory for v3 watches"),
  WATCHERS("v1 and v2 watches"),
  WATCHER_BYTES("memory for v1 and v2 watches");

  private final String text;

  Limit(String text) {
    this.text = text;
  }

  /** Returns the name in metrics and in the log. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns the words that complete "the limit on". */
  public String text() {
    return text;
  }
}
