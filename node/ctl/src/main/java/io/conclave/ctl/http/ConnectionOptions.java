package io.conclave.ctl.http;

import io.conclave.client.ClusterClient.Credentials;
import io.conclave.client.ServiceRecords;
import io.conclave.ctl.connection.CallOptions;
import io.conclave.ctl.connection.ConnectionFlags;
import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Command;
import io.conclave.ctl.syntax.Option;
import io.conclave.go.GoText;
import io.conclave.go.TypedDuration;
import io.conclave.net.http.MemberUrl;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Fills the {@link ConnectionFlags} of a command that picocli does not parse, from its options and
 * the variables of both versions of etcdctl, and with the defaults of etcdctl 2.
 *
 * <p>Scripts for etcdctl 2 run in shells that are set up for etcdctl 3, perhaps for another
 * cluster. So a variable of etcdctl 3 is ignored where it could only make the command fail.
 */
public final class ConnectionOptions {
  static final String DEFAULT_ENDPOINTS = "http://127.0.0.1:2379,http://127.0.0.1:4001";

  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final Duration TOTAL_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration KEEP_ALIVE = Duration.ofSeconds(10);

  /** A command that has just started needs this long for its first request on a busy machine. */
  private static final Duration USABLE_TIME_MIN = Duration.ofSeconds(1);

  private static final Set<Command> DIAGNOSING =
      Set.of(
          Command.DOCTOR,
          Command.TOP,
          Command.CLIENT_LIST,
          Command.OVERRULED_LIST,
          Command.OVERRULED_GIVE_UP);

  private static final Set<Command> READING =
      Set.of(Command.LS, Command.CLUSTER_HEALTH, Command.DOCTOR, Command.TOP, Command.CLIENT_LIST);

  private final Arguments arguments;
  private final Console console;
  private final ConnectionFlags flags = new ConnectionFlags();

  /** Each ignored variable with the reason. */
  private final Set<String> ignored = new LinkedHashSet<>();

  /**
   * Whether the variables of etcdctl 3 win over those of etcdctl 2, and turn on TLS for an endpoint
   * without a scheme. Otherwise they may have been set for another cluster.
   */
  private final boolean prefersV3;

  public ConnectionOptions(Arguments arguments, Console console) throws Failure {
    this.arguments = arguments;
    this.console = console;
    String api = console.variable("ETCDCTL_API");
    this.prefersV3 =
        api.equals("3")
            || (api.isEmpty() && arguments.command().filter(DIAGNOSING::contains).isPresent());
    flags.endpoints.add(
        firstGiven(Option.ENDPOINTS, Option.ENDPOINT, Option.PEERS).orElse(DEFAULT_ENDPOINTS));
    flags.domain = text(Option.DISCOVERY_SRV, true);
    flags.serviceName = text(Option.DISCOVERY_SRV_NAME, true);
    // A password works with every server, and a token in these commands only with Conclave.
    flags.token = text(Option.AUTH_JWT_TOKEN, !hasUser());
    flags.isTokenOptional = arguments.text(Option.AUTH_JWT_TOKEN).orElse("").isEmpty();
    flags.insecureDiscovery =
        isOn(Option.INSECURE_DISCOVERY, prefersV3 || hasSecret()).orElse(true);
    flags.requestBytesMax = size(Option.MAX_REQUEST_BYTES);
    flags.responseBytesMax = size(Option.MAX_RECV_BYTES);
    flags.dialTimeout = duration(Option.TIMEOUT, TIMEOUT);
    flags.commandTimeout = duration(Option.TOTAL_TIMEOUT, TOTAL_TIMEOUT);
    flags.keepAliveTime = duration(Option.KEEPALIVE_TIME, KEEP_ALIVE);
    flags.keepAliveTimeout = duration(Option.KEEPALIVE_TIMEOUT, KEEP_ALIVE);
    flags.debug = arguments.is(Option.DEBUG);
    readTls(prefersV3);
    Optional<String> problem = flags.problem();
    if (problem.isPresent()) {
      throw Failure.usage(problem.get());
    }
  }

  private boolean hasUser() {
    return !arguments.text(Option.USERNAME).orElse(console.variable("ETCDCTL_USER")).isEmpty();
  }

  private boolean hasSecret() {
    return hasUser() || !flags.token.isEmpty();
  }

  private void readTls(boolean withV3Variables) throws Failure {
    flags.certificate = text(Option.CERT_FILE, withV3Variables);
    flags.key = text(Option.KEY_FILE, withV3Variables);
    flags.authority = text(Option.CA_FILE, withV3Variables);
    flags.skipVerify = isOn(Option.INSECURE_SKIP_TLS_VERIFY, withV3Variables).orElse(false);
    flags.insecureTransport = isOn(Option.INSECURE_TRANSPORT, withV3Variables).orElse(true);
  }

  private Optional<String> firstGiven(Option... options) throws Failure {
    for (Option option : options) {
      if (!text(option, true).isEmpty()) {
        return Optional.of(text(option, true));
      }
    }
    return Optional.empty();
  }

  /** Returns the value of an option, or else of one of its variables, or else an empty string. */
  private String text(Option option, boolean withV3Variable) throws Failure {
    String given = arguments.text(option).orElse("");
    List<String> variables =
        List.of(option.v2Variable(), withV3Variable ? option.v3Variable() : "");
    for (String variable : prefersV3 ? variables.reversed() : variables) {
      if (given.isEmpty() && !console.variable(variable).isEmpty()) {
        given = usableValue(option, variable);
      }
    }
    return given;
  }

  /** Returns the value of a variable, or an empty string if the command ignores it. */
  private String usableValue(Option option, String variable) throws Failure {
    String value = console.variable(variable);
    if (prefersV3 && (option == Option.TIMEOUT || option == Option.TOTAL_TIMEOUT)) {
      option.check(variable, value);
      return value;
    }
    Optional<String> problem = option.problem(value).or(() -> reasonToIgnore(option, value));
    problem.ifPresent(text -> ignored.add(variable + " " + text));
    return problem.isPresent() ? "" : value;
  }

  private static Optional<String> reasonToIgnore(Option option, String value) {
    return switch (option) {
      case TIMEOUT, TOTAL_TIMEOUT, KEEPALIVE_TIMEOUT ->
          Optional.of("is below 1s; for a shorter time, use " + option.dashed())
              .filter(reason -> TypedDuration.parse(value).compareTo(USABLE_TIME_MIN) < 0);
      case MAX_REQUEST_BYTES, MAX_RECV_BYTES ->
          Optional.of("is for the v3 commands; use " + option.dashed());
      case AUTH_JWT_TOKEN -> ConnectionFlags.problemOfToken(value);
      default -> Optional.empty();
    };
  }

  /** Names the ignored variables at a terminal or with {@code --debug}, but not to a script. */
  void reportIgnored() {
    if (!ignored.isEmpty() && (flags.debug || System.console() != null)) {
      ignored.forEach(text -> console.err().println("Ignored: " + text));
    }
  }

  /**
   * Returns these options without the TLS variables of etcdctl 3 that may be meant for another
   * cluster, or empty if no such variable has an effect.
   */
  Optional<ConnectionOptions> withoutDoubtfulTls() throws Failure {
    List<String> doubtful =
        doubtfulTls().stream()
            .map(Option::v3Variable)
            .filter(variable -> !console.variable(variable).isEmpty())
            .toList();
    if (doubtful.isEmpty()) {
      return Optional.empty();
    }
    var other = new ConnectionOptions(arguments, console.without(doubtful));
    doubtful.forEach(variable -> other.ignored.add(variable + " does not fit the endpoints"));
    boolean differs =
        prefersV3
            ? flags.asksForTls() != other.flags.asksForTls()
            : !hasTlsFilesOfV2() && endpoints().stream().anyMatch(one -> one.url().isHttps());
    return differs ? Optional.of(other) : Optional.empty();
  }

  private List<Option> doubtfulTls() {
    if (!prefersV3) {
      return List.of(Option.CA_FILE, Option.CERT_FILE, Option.KEY_FILE);
    }
    // A user who demands TLS must be sure that no password, token or value is sent without it.
    return hasSecret() || arguments.command().filter(READING::contains).isEmpty()
        ? List.of(Option.INSECURE_SKIP_TLS_VERIFY)
        : List.of(Option.INSECURE_SKIP_TLS_VERIFY, Option.INSECURE_TRANSPORT);
  }

  private Optional<Boolean> isOn(Option option, boolean withV3Variable) throws Failure {
    return GoText.bool(text(option, withV3Variable));
  }

  private long size(Option option) throws Failure {
    String text = text(option, true);
    return text.isEmpty() ? 0 : CallOptions.parseSize(text);
  }

  private Duration duration(Option option, Duration otherwise) throws Failure {
    String text = text(option, true);
    return text.isEmpty() ? otherwise : TypedDuration.parse(text);
  }

  List<Endpoint> endpoints() throws Failure {
    List<Endpoint> endpoints = new ArrayList<>();
    if (!flags.domain.isEmpty()) {
      try {
        dropUnknownServiceName();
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

  /** The name in a variable may belong to another domain. A failure of DNS is no sign of that. */
  private void dropUnknownServiceName() throws IOException {
    if (!prefersV3
        && !flags.serviceName.isEmpty()
        && arguments.text(Option.DISCOVERY_SRV_NAME).isEmpty()
        && ServiceRecords.urls("client", flags.serviceName, flags.domain).isEmpty()) {
      flags.serviceName = "";
      ignored.add(Option.DISCOVERY_SRV_NAME.v3Variable() + " has no records in " + flags.domain);
    }
  }

  /**
   * Reads the certificates, and prompts for a missing password.
   *
   * @param usesTls whether any of the {@link #endpoints} does
   */
  ConnectionSettings settings(boolean usesTls) throws Failure {
    readTls(prefersV3 || (usesTls && !hasTlsFilesOfV2()));
    try {
      return flags.settings(flags.readTls(), credentials(), console);
    } catch (IOException unusable) {
      throw new Failure(Failure.REFUSED, unusable.getMessage());
    }
  }

  /** A script for etcdctl 2 names all its files, so it needs no variable of etcdctl 3. */
  private boolean hasTlsFilesOfV2() {
    return Stream.of(Option.CERT_FILE, Option.KEY_FILE, Option.CA_FILE)
        .anyMatch(file ->
            arguments.spellings().contains(file.dashed().substring(2))
                || !console.variable(file.v2Variable()).isEmpty());
  }

  /** Returns the user that the variables of etcdctl 3 name, if they include the password. */
  private Optional<Credentials> credentialsOfVariables() {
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
  public Optional<Credentials> credentials() throws Failure {
    Optional<String> option = arguments.text(Option.USERNAME);
    String user = option.orElse(console.variable("ETCDCTL_USER"));
    if (user.isEmpty() || !flags.token.isEmpty()) {
      return Optional.empty();
    }
    // As in release 1.3.0, only -u considers that the variable may be another user's password.
    String password = text(Option.PASSWORD, prefersV3 && !arguments.spellings().contains("u"));
    if (!password.isEmpty() && user.indexOf(':') < 0) {
      return Optional.of(new Credentials(user, password));
    }
    // A variable causes a prompt only at a terminal, because piped input may be a key's value.
    if (option.isEmpty()
        && !prefersV3
        && (credentialsOfVariables().isPresent() || !Console.terminal())) {
      return credentialsOfVariables();
    }
    if (user.indexOf(':') < 0) {
      user += ":" + new MissingPassword(user, arguments, console).find();
      arguments.options().put(Option.USERNAME, List.of(user));
    }
    int colon = user.indexOf(':');
    return Optional.of(new Credentials(user.substring(0, colon), user.substring(colon + 1)));
  }
}
