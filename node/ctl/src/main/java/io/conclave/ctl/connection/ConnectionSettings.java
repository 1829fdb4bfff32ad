package io.conclave.ctl.connection;

import io.conclave.client.ClusterClient.Credentials;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * How the HTTP client and the gRPC client connect, in whichever syntax the user said it.
 *
 * @param tls the certificates; if empty, https endpoints are verified with the machine's CAs
 * @param tlsByDefault whether endpoints without a scheme use TLS
 * @param dialTimeout the time after which the next endpoint is tried
 * @param commandTimeout the time for all endpoints together
 * @param debug where each call is logged
 * @param options the token and the limits of each request
 */
public record ConnectionSettings(
    Optional<SSLContext> tls,
    boolean tlsByDefault,
    Optional<Credentials> credentials,
    Duration dialTimeout,
    Duration commandTimeout,
    Duration keepAliveTime,
    Duration keepAliveTimeout,
    Optional<PrintStream> debug,
    CallOptions options) {
  /** Why an endpoint without TLS is not used. */
  public static final String NO_SECRETS_WITHOUT_TLS =
      "credentials are not sent without TLS, because another endpoint uses it";

  /**
   * The least time for a client's first request. A new JVM spends much of it on loading its own
   * code, above all with a limit on the CPU, so a shorter timeout would fail at a healthy member.
   */
  private static final Duration FIRST_REQUEST_MIN = Duration.ofSeconds(1);

  /** Returns the timeout of a first request. One that is not positive still fails at once. */
  public static Duration ofFirstRequest(Duration timeout) {
    return timeout.isPositive() && timeout.compareTo(FIRST_REQUEST_MIN) < 0
        ? FIRST_REQUEST_MIN
        : timeout;
  }

  /** Returns whether there is a password or a token. */
  public boolean hasSecret() {
    return credentials.isPresent() || !options.token().isEmpty();
  }

  public ConnectionSettings withOptions(CallOptions other) {
    return new ConnectionSettings(
        tls,
        tlsByDefault,
        credentials,
        dialTimeout,
        commandTimeout,
        keepAliveTime,
        keepAliveTimeout,
        debug,
        other);
  }

  /** Returns settings for a probe, which has no credentials and only the dial timeout. */
  public ConnectionSettings forProbe() {
    return new ConnectionSettings(
        tls,
        tlsByDefault,
        Optional.empty(),
        dialTimeout,
        dialTimeout,
        keepAliveTime,
        keepAliveTimeout,
        Optional.empty(),
        CallOptions.NONE);
  }

  public ConnectionSettings withTls(Optional<SSLContext> other) {
    return new ConnectionSettings(
        other,
        tlsByDefault,
        credentials,
        dialTimeout,
        commandTimeout,
        keepAliveTime,
        keepAliveTimeout,
        debug,
        options);
  }

  public ConnectionSettings withoutDebug() {
    return new ConnectionSettings(
        tls,
        tlsByDefault,
        credentials,
        dialTimeout,
        commandTimeout,
        keepAliveTime,
        keepAliveTimeout,
        Optional.empty(),
        options);
  }
}
