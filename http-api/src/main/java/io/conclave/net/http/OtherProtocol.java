package io.conclave.net.http;

import io.netty.channel.Channel;
import java.util.concurrent.CompletionStage;

/**
 * The protocol served on the HTTP/1.1 ports to clients that open with the HTTP/2 preface. Its
 * connections count against the same connection limit.
 */
public interface OtherProtocol {
  /** Takes over a connection, starting from its first byte. Called on the channel's event loop. */
  void accept(Channel channel);

  /** Returns the number of open connections. */
  int connections();

  /** Lets calls in progress finish within the server's grace period, and closes all connections. */
  CompletionStage<Void> stop();
}
