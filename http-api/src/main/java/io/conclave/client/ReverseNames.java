package io.conclave.client;

import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks up all names of an address. The JDK knows the hosts file, but returns only one name, while
 * a pod of Kubernetes has one for each of its services.
 */
public final class ReverseNames {
  private static final Logger LOG = LoggerFactory.getLogger(ReverseNames.class);

  private ReverseNames() {}

  /** Returns the names that can be found. This blocks until the name servers have responded. */
  public static List<String> of(InetAddress address) {
    List<String> names = new ArrayList<>(List.of(address.getCanonicalHostName()));
    names.remove(address.getHostAddress()); // the JDK's result for an address without a name
    if (!address.isLoopbackAddress()) {
      try {
        names.addAll(DnsClient.ofMachine().namesOf(address));
      } catch (IOException unanswered) {
        LOG.debug("a reverse lookup failed", unanswered);
      }
    }
    return names;
  }
}
