package io.conclave.testkit.wire;

import io.conclave.base.Bytes;

/** A complete response, with the transfer encoding of its body removed. */
public record WireResponse(WireHead head, Bytes body) {
  public int status() {
    return head.status();
  }

  /** Returns the value of the first header with that name, or "" if there is none. */
  public String header(String name) {
    return head.header(name).orElse("");
  }

  public boolean has(String name) {
    return head.header(name).isPresent();
  }

  /** Returns the body with one character for each byte. */
  public String text() {
    return WireConnection.rawText(body);
  }
}
