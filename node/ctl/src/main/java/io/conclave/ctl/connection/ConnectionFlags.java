package io.conclave.ctl.connection;

import static picocli.CommandLine.ScopeType.INHERIT;

import io.conclave.client.ClusterClient.Credentials;
import io.conclave.client.ServiceRecords;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.tls.AllowedNames;
import io.conclave.net.tls.TlsFiles;
import io.conclave.net.tls.TlsMaterial;
import io.conclave.net.tls.TlsPolicy;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/**
 * The flags with which every command reaches a cluster, and what they mean. picocli sets the fields
 * for the v3 commands, and {@code ConnectionOptions} for the others, which start without picocli.
 * The first long name of a flag and its default are those of etcdctl 3.
 */
public class ConnectionFlags {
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
  public @Nullable Boolean insecureDiscovery;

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
  public @Nullable Boolean insecureTransport;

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
  public String token = "";

  @Option(
      names = "--max-request-bytes",
      scope = INHERIT,
      paramLabel = "BYTES",
      converter = Size.class,
      description = "largest message to send; 0 for any size (0)")
  public long requestBytesMax;

  @Option(
      names = "--max-recv-bytes",
      scope = INHERIT,
      paramLabel = "BYTES",
      converter = Size.class,
      description = "largest message to receive; 0 for any size (0)")
  public long responseBytesMax;

  @Option(
      names = {"--dial-timeout", "--timeout"},
      scope = INHERIT,
      paramLabel = "TIME",
      description = "timeout for connecting, before the next endpoint is tried (2s)")
  public Duration dialTimeout = Duration.ofSeconds(2);

  @Option(
      names = {"--command-timeout", "--total-timeout"},
      scope = INHERIT,
      paramLabel = "TIME",
      description = "timeout for a request, except for those that wait (5s)")
  public Duration commandTimeout = Duration.ofSeconds(5);

  @Option(
      names = "--keepalive-time",
      scope = INHERIT,
      paramLabel = "TIME",
      description = "silence after which a member is pinged, at least 10s; 0 for never")
  public Duration keepAliveTime = Duration.ofSeconds(2);

  @Option(
      names = "--keepalive-timeout",
      scope = INHERIT,
      paramLabel = "TIME",
      description = "timeout for the response to a ping (6s)")
  public Duration keepAliveTimeout = Duration.ofSeconds(6);

  @Option(
      names = "--debug",
      scope = INHERIT,
      description = "print each call and its endpoint to stderr")
  public boolean debug;

  private List<X509Certificate> ownCertificates = List.of();

  /** Reads a number as Go does, or a size with its unit. */
  static final class Size implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      try {
        return CallOptions.parseSize(text);
      } catch (IllegalArgumentException malformed) {
        throw new TypeConversionException("it must be a whole number, or a size such as 2MiB");
      }
    }
  }

  /** Whether endpoints without a scheme use TLS. */
  public final boolean asksForTls() {
    return hasTlsContext() || Boolean.FALSE.equals(insecureTransport);
  }

  private boolean hasTlsContext() {
    return skipVerify || !(certificate + key + authority).isEmpty();
  }

  /** Reads the certificates. Returns empty if the machine's CAs apply. */
  public final Optional<SSLContext> readTls() throws IOException {
    if (!hasTlsContext()) {
      return Optional.empty();
    }
    TlsMaterial material = TlsFiles.of(certificate, key, authority).read();
    ownCertificates = material.chain();
    return Optional.of(material.context(TlsPolicy.DEFAULT.checking(AllowedNames.ANY, !skipVerify)));
  }

  /** Returns the client's certificate and its issuers, as {@link #readTls} has last read them. */
  public final List<X509Certificate> ownCertificates() {
    return ownCertificates;
  }

  /** Returns the listed endpoints as they were typed. */
  public final List<String> listedEndpoints() {
    List<String> all = new ArrayList<>();
    for (String endpoint : String.join(",", endpoints).split(",", -1)) {
      if (!endpoint.isBlank()) {
        all.add(endpoint.strip());
      }
    }
    return all;
  }

  /** Returns the endpoints in the SRV records of the domain, and fails if there are none. */
  public final List<MemberUrl> discoveredEndpoints(Console console) throws IOException {
    List<MemberUrl> all = new ArrayList<>();
    for (MemberUrl url : ServiceRecords.urls("client", serviceName, domain)) {
      if (url.isHttps() || !Boolean.FALSE.equals(insecureDiscovery)) {
        all.add(url);
      } else {
        console.err().println("ignoring discovered insecure endpoint \"" + url + "\"");
      }
    }
    if (all.isEmpty()) {
      throw new IOException("DNS has no endpoint for " + domain + " (SRV of _etcd-client._tcp)");
    }
    return all;
  }

  /** Returns why the token or a limit on messages is unusable. */
  public final Optional<String> problem() {
    if (requestBytesMax < 0 || responseBytesMax < 0) {
      return Optional.of(
          "--max-request-bytes and --max-recv-bytes must not be negative; 0 allows any size");
    }
    return token.isEmpty() || (token.length() <= TOKEN_LENGTH_MAX && token.matches("[ -~]*"))
        ? Optional.empty()
        : Optional.of(
            "--auth-jwt-token must be one line of at most "
                + TOKEN_LENGTH_MAX
                + " ASCII characters");
  }

  /** Whether {@link #credentials} reads a password from the standard input. */
  public final boolean promptsForPassword() {
    return !user.isEmpty() && token.isEmpty() && password.isEmpty() && !user.contains(":");
  }

  /** Returns the user with its password, unless there is a token. It prompts for a missing one. */
  public final Optional<Credentials> credentials(Console console) throws Failure {
    if (user.isEmpty() || !token.isEmpty()) {
      return Optional.empty();
    }
    if (promptsForPassword()) {
      return Optional.of(new Credentials(user, console.secret("Password: ")));
    }
    int colon = user.indexOf(':');
    return Optional.of(
        password.isEmpty()
            ? new Credentials(user.substring(0, colon), user.substring(colon + 1))
            : new Credentials(user, password));
  }

  public final ConnectionSettings settings(
      Optional<SSLContext> tls, Optional<Credentials> credentials, Console console) {
    return new ConnectionSettings(
        tls,
        asksForTls(),
        credentials,
        dialTimeout,
        commandTimeout,
        keepAliveTime,
        keepAliveTimeout,
        debug ? Optional.of(console.err()) : Optional.empty(),
        new CallOptions(token, requestBytesMax, responseBytesMax));
  }
}
