package io.conclave.testkit.process;

import io.conclave.loopback.FreePort;
import java.net.URI;

/** A member's client and peer URLs on the loopback address, which it keeps across restarts. */
public record FreePorts(URI clientUrl, URI peerUrl) {

  /** Chooses two free ports. */
  public static FreePorts take() {
    return new FreePorts(url(FreePort.take()), url(FreePort.take()));
  }

  /** Uses {@code clientPort} and the next port, which the caller knows to be free. */
  public static FreePorts from(int clientPort) {
    return new FreePorts(url(clientPort), url(clientPort + 1));
  }

  private static URI url(int port) {
    return URI.create("http://127.0.0.1:" + port);
  }
}
