package io.conclave.node.peerport;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Locale;

/** Thrown when a listen address cannot be bound. The message is the one that etcd prints. */
public final class AddressUnavailable extends IOException {
  private static final long serialVersionUID = 1;

  public AddressUnavailable(InetSocketAddress address, IOException cause) {
    super("listen tcp " + text(address) + ": bind: " + reason(cause), cause);
  }

  public AddressUnavailable(Path socketFile, IOException cause) {
    super("listen unix " + socketFile + ": bind: " + reason(cause), cause);
  }

  static String text(InetSocketAddress address) {
    String host =
        address.isUnresolved() ? address.getHostString() : address.getAddress().getHostAddress();
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + address.getPort();
  }

  /**
   * Returns the operating system's error text in lower case, without the suffix that the JDK adds.
   */
  private static String reason(IOException cause) {
    String words = cause.getMessage();
    return words == null || words.isEmpty()
        ? "no such host"
        : words.replaceFirst(" \\(.*", "").toLowerCase(Locale.ROOT);
  }
}
