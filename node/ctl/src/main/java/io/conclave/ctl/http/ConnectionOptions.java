package io.conclave.ctl.http;

import io.conclave.client.ClusterClient.Credentials;
import io.conclave.client.ServiceRecords;
import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Option;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.tls.TlsFiles;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * Reads the endpoints, certificates and credentials of a command from its options and variables.
 */
public final class ConnectionOptions {
  static final String DEFAULT_ENDPOINTS = "http://127.0.0.1:2379,http://127.0.0.1:4001";

  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final Duration TOTAL_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration KEEP_ALIVE = Duration.ofSeconds(10);

  private ConnectionOptions() {}

  static ConnectionSettings settings(Arguments arguments, Console console) throws Failure {
    return new ConnectionSettings(
        tls(arguments, console),
        false,
        credentials(arguments, console),
        arguments.duration(Option.TIMEOUT, TIMEOUT),
        arguments.duration(Option.TOTAL_TIMEOUT, TOTAL_TIMEOUT),
        KEEP_ALIVE,
        KEEP_ALIVE,
        arguments.is(Option.DEBUG) ? Optional.of(console.err()) : Optional.empty());
  }

  static List<Endpoint> endpoints(Arguments arguments, Console console) throws Failure {
    String domain = arguments.text(Option.DISCOVERY_SRV, "ETCDCTL_DISCOVERY_SRV", console);
    if (!domain.isEmpty()) {
      return endpointsOf(domain);
    }
    List<String> candidates =
        List.of(
            arguments.text(Option.ENDPOINTS, "ETCDCTL_ENDPOINTS", console),
            arguments.text(Option.ENDPOINT, "ETCDCTL_ENDPOINT", console),
            arguments.text(Option.PEERS, "ETCDCTL_PEERS", console),
            DEFAULT_ENDPOINTS);
    int first = 0;
    while (candidates.get(first).isEmpty()) {
      first++;
    }
    String scheme =
        tlsFiles(arguments, console).stream().allMatch(String::isEmpty) ? "http" : "https";
    List<Endpoint> endpoints = new ArrayList<>();
    for (String url : candidates.get(first).split(",")) {
      if (!url.isBlank()) {
        endpoints.addAll(Endpoint.parseLenient(url.strip(), scheme));
      }
    }
    if (endpoints.isEmpty()) {
      throw Failure.usage("no endpoint in '" + candidates.get(first) + "'");
    }
    return endpoints;
  }

  private static List<Endpoint> endpointsOf(String domain) throws Failure {
    List<Endpoint> endpoints = new ArrayList<>();
    try {
      for (MemberUrl url : ServiceRecords.urls("client", "", domain)) {
        endpoints.add(new Endpoint(url, ""));
      }
    } catch (IOException unknown) {
      throw new Failure(Failure.REFUSED, unknown.getMessage());
    }
    if (endpoints.isEmpty()) {
      String text = "DNS has no endpoint for " + domain + " (SRV of _etcd-client._tcp)";
      throw new Failure(Failure.REFUSED, text);
    }
    return endpoints;
  }

  /** Builds a TLS context only if files are given. Otherwise the JVM's default CAs apply. */
  static Optional<SSLContext> tls(Arguments arguments, Console console) throws Failure {
    List<String> files = tlsFiles(arguments, console);
    if (files.stream().allMatch(String::isEmpty)) {
      return Optional.empty();
    }
    try {
      return Optional.of(TlsFiles.of(files.get(0), files.get(1), files.get(2)).read().context());
    } catch (IOException unusable) {
      throw new Failure(Failure.REFUSED, unusable.getMessage());
    }
  }

  /** Returns the paths of certificate, key and CA, with empty strings for those not given. */
  private static List<String> tlsFiles(Arguments arguments, Console console) {
    return List.of(
        arguments.text(Option.CERT_FILE, "ETCDCTL_CERT_FILE", console),
        arguments.text(Option.KEY_FILE, "ETCDCTL_KEY_FILE", console),
        arguments.text(Option.CA_FILE, "ETCDCTL_CA_FILE", console));
  }

  /** Returns the user that the variables of etcdctl 3 name, if they include the password. */
  private static Optional<Credentials> v3Credentials(Console console) {
    String user = console.variable("ETCDCTL_USER");
    String password = console.variable("ETCDCTL_PASSWORD");
    List<String> parts = password.isEmpty() ? List.of(user.split(":", 2)) : List.of(user, password);
    return user.isEmpty() || parts.size() < 2
        ? Optional.empty()
        : Optional.of(new Credentials(parts.getFirst(), parts.getLast()));
  }

  /**
   * Parses {@code --username} or else {@code ETCDCTL_USER}, and prompts for a missing password. The
   * password is stored in the arguments, so that a command prompts only once.
   */
  public static Optional<Credentials> credentials(Arguments arguments, Console console)
      throws Failure {
    Optional<String> option = arguments.text(Option.USERNAME);
    String user = option.orElse(console.variable("ETCDCTL_USER"));
    if (user.isEmpty()) {
      return Optional.empty();
    }
    // A variable causes a prompt only at a terminal, because piped input may be a key's value.
    if (option.isEmpty() && (v3Credentials(console).isPresent() || !Console.terminal())) {
      return v3Credentials(console);
    }
    if (user.indexOf(':') < 0) {
      user += ":" + new MissingPassword(user, arguments, console).find();
      arguments.options().put(Option.USERNAME, List.of(user));
    }
    int colon = user.indexOf(':');
    return Optional.of(new Credentials(user.substring(0, colon), user.substring(colon + 1)));
  }
}
