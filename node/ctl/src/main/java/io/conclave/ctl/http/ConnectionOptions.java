package io.conclave.ctl.http;

import io.conclave.client.ClusterClient.Credentials;
import io.conclave.ctl.connection.CallOptions;
import io.conclave.ctl.connection.ConnectionFlags;
import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.ctl.connection.ConnectionVariables;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Option;
import io.conclave.go.GoText;
import io.conclave.go.TypedDuration;
import io.conclave.net.http.MemberUrl;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Fills the {@link ConnectionFlags} of a command that picocli does not parse, from its options and
 * the variables of both versions of etcdctl, and with the defaults of etcdctl 2.
 */
public final class ConnectionOptions {
  private static final String DEFAULT_ENDPOINTS = "127.0.0.1:2379,127.0.0.1:4001";

  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final Duration TOTAL_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration KEEP_ALIVE = Duration.ofSeconds(10);

  private final Arguments arguments;
  private final Console console;
  private final ConnectionVariables variables;
  private final ConnectionFlags flags = new ConnectionFlags();

  public ConnectionOptions(Arguments arguments, Console console) throws Failure {
    this.arguments = arguments;
    this.console = console;
    this.variables = new ConnectionVariables(console, arguments.text(Option.USERNAME));
    flags.endpoints.add(listedEndpoints());
    flags.domain = text(Option.DISCOVERY_SRV);
    flags.serviceName = text(Option.DISCOVERY_SRV_NAME);
    flags.insecureDiscovery = isOn(Option.INSECURE_DISCOVERY, true);
    flags.certificate = text(Option.CERT_FILE);
    flags.key = text(Option.KEY_FILE);
    flags.authority = text(Option.CA_FILE);
    flags.skipVerify = isOn(Option.INSECURE_SKIP_TLS_VERIFY, false);
    flags.insecureTransport = isOn(Option.INSECURE_TRANSPORT, true);
    flags.user = arguments.text(Option.USERNAME).orElse(variables.valueOf("--user"));
    flags.password = text(Option.PASSWORD);
    flags.token = text(Option.AUTH_JWT_TOKEN);
    flags.requestBytesMax = size(Option.MAX_REQUEST_BYTES);
    flags.responseBytesMax = size(Option.MAX_RECV_BYTES);
    flags.dialTimeout = duration(Option.TIMEOUT, TIMEOUT);
    flags.commandTimeout = duration(Option.TOTAL_TIMEOUT, TOTAL_TIMEOUT);
    flags.keepAliveTime = duration(Option.KEEPALIVE_TIME, KEEP_ALIVE);
    flags.keepAliveTimeout = duration(Option.KEEPALIVE_TIMEOUT, KEEP_ALIVE);
    flags.debug = arguments.is(Option.DEBUG);
    Optional<String> problem = flags.problem();
    if (problem.isPresent()) {
      throw Failure.usage(problem.get());
    }
  }

  /** In etcdctl 2, the variable of a newer name also overrides the option of an older one. */
  private String listedEndpoints() {
    for (Option option : List.of(Option.ENDPOINTS, Option.ENDPOINT, Option.PEERS)) {
      String variable = ConnectionVariables.nameOf(option.dashed());
      String given =
          arguments
              .text(option)
              .filter(text -> !text.isEmpty())
              .orElse(console.prefersV2() ? console.variable(variable) : "");
      if (!given.isEmpty()) {
        return given;
      }
    }
    String listed = variables.valueOf("--endpoints");
    return listed.isEmpty() ? DEFAULT_ENDPOINTS : listed;
  }

  /** Returns the value of an option, or else of its variable, or else an empty string. */
  private String text(Option option) throws Failure {
    String given = arguments.text(option).orElse("");
    String value = variables.valueOf(option.v3Flag());
    if (!given.isEmpty() || value.isEmpty()) {
      return given;
    }
    option.check(ConnectionVariables.nameOf(option.v3Flag()), value);
    return value;
  }

  private boolean isOn(Option option, boolean otherwise) throws Failure {
    return GoText.bool(text(option)).orElse(otherwise);
  }

  private long size(Option option) throws Failure {
    String text = text(option);
    return text.isEmpty() ? 0 : CallOptions.parseSize(text);
  }

  private Duration duration(Option option, Duration otherwise) throws Failure {
    String text = text(option);
    return text.isEmpty() ? otherwise : TypedDuration.parse(text);
  }

  List<X509Certificate> ownCertificates() {
    return flags.ownCertificates();
  }

  boolean usesDefaults() {
    return flags.domain.isEmpty() && flags.endpoints.getFirst().equals(DEFAULT_ENDPOINTS);
  }

  List<Endpoint> endpoints() throws Failure {
    List<Endpoint> endpoints = new ArrayList<>();
    if (!flags.domain.isEmpty()) {
      try {
        for (MemberUrl url : flags.discoveredEndpoints(console)) {
          endpoints.add(new Endpoint(url, ""));
        }
      } catch (IOException unknown) {
        throw new Failure(Failure.REFUSED, unknown.getMessage());
      }
      return endpoints;
    }
    for (String url : flags.listedEndpoints()) {
      endpoints.addAll(Endpoint.parseLenient(url, flags.asksForTls() ? "https" : "http"));
    }
    if (endpoints.isEmpty()) {
      throw Failure.usage("no endpoint in '" + flags.endpoints.getFirst() + "'");
    }
    return endpoints;
  }

  /** Reads the certificates, and prompts for a missing password. */
  ConnectionSettings settings() throws Failure {
    try {
      return flags.settings(flags.readTls(), credentials(), console);
    } catch (IOException unusable) {
      throw new Failure(Failure.REFUSED, unusable.getMessage());
    }
  }

  /** Stores a password from the prompt in the arguments, so that a command prompts only once. */
  public Optional<Credentials> credentials() throws Failure {
    // The commands of etcdctl 2 would take the first line of a piped value for the password.
    if (flags.promptsForPassword()
        && arguments.text(Option.USERNAME).isEmpty()
        && !arguments.command().orElseThrow().isForOperators()
        && !Console.terminal()) {
      throw Failure.usage(
          "ETCDCTL_USER has no password: set ETCDCTL_PASSWORD, or give -u to read it from the"
              + " input");
    }
    Optional<Credentials> login = flags.credentials(console);
    if (flags.promptsForPassword()) {
      flags.user += ":" + login.orElseThrow().password();
      arguments.options().put(Option.USERNAME, List.of(flags.user));
    }
    return login;
  }
}
