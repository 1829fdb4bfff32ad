package io.conclave.ctl.v3.command;

import static picocli.CommandLine.ScopeType.INHERIT;

import io.conclave.client.ClusterClient.Credentials;
import io.conclave.client.ServiceRecords;
import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.ctl.grpc.CallOptions;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.tls.AllowedNames;
import io.conclave.net.tls.TlsFiles;
import io.conclave.net.tls.TlsPolicy;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import picocli.CommandLine.Option;

/**
 * The flags that all v3 commands have, and the client and printer that they describe. The first
 * long name of a flag is that of etcdctl 3; further names are those of the v2 commands.
 */
public final class GlobalFlags {
  /** The headers of a call must fit into one HTTP/2 frame of 16 KiB. */
  private static final int TOKEN_LENGTH_MAX = 15_000;

  @Option(
      names = {"--endpoints", "--endpoint", "--peers", "-C"},
      scope = INHERIT,
      paramLabel = "URL,...",
      description = "client URLs or host:port of the members (127.0.0.1:2379)")
  public List<String> endpoints = new ArrayList<>();

  @Option(
      names = {"--discovery-srv", "-d", "-D"},
      scope = INHERIT,
      paramLabel = "DOMAIN",
      description = "find the endpoints in the domain's SRV records")
  public String domain = "";

  @Option(
      names = "--discovery-srv-name",
      scope = INHERIT,
      paramLabel = "NAME",
      description = "suffix of the service name in the SRV records")
  public String serviceName = "";

  @Option(
      names = "--insecure-discovery",
      scope = INHERIT,
      description = "accept SRV records of endpoints without TLS (true)")
  Boolean insecureDiscovery;

  @Option(
      names = {"--cacert", "--ca-file"},
      scope = INHERIT,
      paramLabel = "FILE",
      description = "CA that signs the members' certificates")
  public String authority = "";

  @Option(
      names = {"--cert", "--cert-file"},
      scope = INHERIT,
      paramLabel = "FILE",
      description = "client certificate for TLS")
  public String certificate = "";

  @Option(
      names = {"--key", "--key-file"},
      scope = INHERIT,
      paramLabel = "FILE",
      description = "private key of the client certificate")
  public String key = "";

  @Option(
      names = "--insecure-transport",
      scope = INHERIT,
      description = "use no TLS for host:port unless a certificate is given (true)")
  public Boolean insecureTransport;

  @Option(
      names = "--insecure-skip-tls-verify",
      scope = INHERIT,
      description = "accept any server certificate; for tests only")
  public boolean skipVerify;

  @Option(
      names = {"--user", "--username", "-u"},
      scope = INHERIT,
      paramLabel = "NAME[:PASSWORD]",
      description = "user to authenticate as; prompts for a missing password")
  public String user = "";

  @Option(
      names = "--password",
      scope = INHERIT,
      paramLabel = "PASSWORD",
      description = "the password; --user is then only the name")
  public String password = "";

  @Option(
      names = "--auth-jwt-token",
      scope = INHERIT,
      paramLabel = "TOKEN",
      description = "token to authenticate with; overrides --user")
  String token = "";

  @Option(
      names = "--max-request-bytes",
      scope = INHERIT,
      paramLabel = "BYTES",
      description = "largest message to send; 0 for any size (0)")
  long requestBytesMax;

  @Option(
      names = "--max-recv-bytes",
      scope = INHERIT,
      paramLabel = "BYTES",
      description = "largest message to receive; 0 for any size (0)")
  long responseBytesMax;

  @Option(
      names = {"--dial-timeout", "--timeout"},
      scope = INHERIT,
      paramLabel = "TIME",
      description = "timeout for connecting, before the next endpoint is tried (2s)")
  Duration dialTimeout = Duration.ofSeconds(2);

  @Option(
      names = {"--command-timeout", "--total-timeout"},
      scope = INHERIT,
      paramLabel = "TIME",
      description = "timeout for a request, except for those that wait (5s)")
  Duration commandTimeout = Duration.ofSeconds(5);

  @Option(
      names = "--keepalive-time",
      scope = INHERIT,
      paramLabel = "TIME",
      description = "silence after which a member is pinged, at least 10s; 0 for never")
  Duration keepAliveTime = Duration.ofSeconds(2);

  @Option(
      names = "--keepalive-timeout",
      scope = INHERIT,
      paramLabel = "TIME",
      description = "timeout for the response to a ping (6s)")
  Duration keepAliveTimeout = Duration.ofSeconds(6);

  @Option(
      names = {"--write-out", "-w", "--output", "-o"},
      scope = INHERIT,
      paramLabel = "FORMAT",
      description = "simple, json, table, fields or protobuf")
  public String format = "simple";

  @Option(names = "--hex", scope = INHERIT, description = "print keys and values in hexadecimal")
  public boolean hex;

  @Option(
      names = "--debug",
      scope = INHERIT,
      description = "print each call and its endpoint to stderr")
  boolean debug;

  /** The v3 commands always use only the given endpoints. */
  @Option(names = "--no-sync", scope = INHERIT, hidden = true)
  boolean noSync;

  @Option(
      names = {"--help", "-h"},
      scope = INHERIT,
      usageHelp = true,
      description = "show this help")
  public boolean help;

  public Client client(Console console) throws Failure {
    Optional<SSLContext> tls = tls();
    return new Client(
        domain.isEmpty() ? givenEndpoints() : discoveredEndpoints(console),
        new ConnectionSettings(
            tls,
            tls.isPresent() || Boolean.FALSE.equals(insecureTransport),
            credentials(console),
            dialTimeout,
            commandTimeout,
            keepAliveTime,
            keepAliveTimeout,
            debug ? Optional.of(console.err()) : Optional.empty()),
        callOptions());
  }

  private CallOptions callOptions() throws Failure {
    if (requestBytesMax < 0 || responseBytesMax < 0) {
      throw Exit.BAD_ARGUMENTS.because(
          "--max-request-bytes and --max-recv-bytes must not be negative; 0 allows any size");
    }
    if (token.length() > TOKEN_LENGTH_MAX || !token.matches("[ -~]*")) {
      throw Exit.BAD_ARGUMENTS.because(
          "--auth-jwt-token must be one line of at most " + TOKEN_LENGTH_MAX + " ASCII characters");
    }
    return new CallOptions(token, requestBytesMax, responseBytesMax);
  }

  private List<String> givenEndpoints() throws Failure {
    List<String> all = new ArrayList<>();
    for (String list : endpoints.isEmpty() ? List.of("127.0.0.1:2379") : endpoints) {
      for (String endpoint : list.split(",")) {
        if (!endpoint.isBlank()) {
          all.add(endpoint.strip());
        }
      }
    }
    if (all.isEmpty()) {
      throw Exit.BAD_CONNECTION.because("etcdclient: no available endpoints");
    }
    return all;
  }

  private List<String> discoveredEndpoints(Console console) throws Failure {
    List<String> all = new ArrayList<>();
    try {
      for (MemberUrl url : ServiceRecords.urls("client", serviceName, domain)) {
        if (url.isHttps() || !Boolean.FALSE.equals(insecureDiscovery)) {
          all.add(url.toString());
        } else {
          console.err().println("ignoring discovered insecure endpoint \"" + url + "\"");
        }
      }
    } catch (IOException unknown) {
      throw Exit.ERROR.because(unknown.getMessage());
    }
    if (all.isEmpty()) {
      throw Exit.ERROR.because("DNS has no endpoint for " + domain + " (SRV of _etcd-client._tcp)");
    }
    return all;
  }

  public Optional<SSLContext> tls() throws Failure {
    TlsFiles files = TlsFiles.of(certificate, key, authority);
    if (files.isEmpty() && !skipVerify) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          files.read().context(TlsPolicy.DEFAULT.checking(AllowedNames.ANY, !skipVerify)));
    } catch (IOException unusable) {
      throw Exit.BAD_ARGUMENTS.because(unusable.getMessage());
    }
  }

  private Optional<Credentials> credentials(Console console) throws Failure {
    if (user.isEmpty() || !token.isEmpty()) {
      return Optional.empty();
    }
    int colon = user.indexOf(':');
    Credentials given =
        !password.isEmpty()
            ? new Credentials(user, password)
            : colon < 0
                ? new Credentials(user, console.secret("Password: "))
                : new Credentials(user.substring(0, colon), user.substring(colon + 1));
    // Like etcdctl, a command with an empty name or password does not authenticate.
    return given.user().isEmpty() || given.password().isEmpty()
        ? Optional.empty()
        : Optional.of(given);
  }
}
