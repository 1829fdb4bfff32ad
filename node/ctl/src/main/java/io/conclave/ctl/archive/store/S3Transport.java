package io.conclave.ctl.archive.store;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.utils.AttributeMap;

/** Sends the SDK's requests through the right proxy, and ends those that make no progress. */
final class S3Transport implements SdkHttpClient {
  static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final int CONNECT_TIMEOUT_MILLIS = 5000;

  static {
    // By default, Java sends no password to a proxy when it asks for a tunnel.
    System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
    System.setProperty(
        SdkSystemSetting.SYNC_HTTP_SERVICE_IMPL.property(), ForRoles.class.getName());
  }

  private final ProxyRules proxies;
  private final @Nullable SSLSocketFactory tls;
  private final Duration patience;

  /** Java reuses a connection only for the same instance of its authenticator. */
  private final Map<ProxyRules.Route, Authenticator> logins = new ConcurrentHashMap<>();

  private final Map<String, AddressChoice> choices = new ConcurrentHashMap<>();

  /** Serves the clients that the SDK creates itself for a profile with a role. */
  public static final class ForRoles implements SdkHttpService, SdkHttpClient.Builder<ForRoles> {
    @Override
    public ForRoles createHttpClientBuilder() {
      return this;
    }

    @Override
    public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
      return new S3Transport(System.getenv(), null, PATIENCE);
    }
  }

  S3Transport(Map<String, String> variables, @Nullable SSLSocketFactory tls, Duration patience) {
    this.proxies = new ProxyRules(variables, System.getProperties());
    this.tls = tls;
    this.patience = patience;
  }

  @Override
  public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
    return new Attempt(request);
  }

  /** Up to 4 MiB drain unseen from the buffers of sockets, so each of them extends the wait. */
  private Duration patienceAfter(long sentBytes) {
    return patience.plus(patience.multipliedBy(Math.min(sentBytes, 4 << 20)).dividedBy(1 << 20));
  }

  private HttpURLConnection open(URI target) throws IOException {
    var route = proxies.route(target).orElse(null);
    if (route == null) {
      return choiceFor(target).open(target);
    }
    var connection =
        (HttpURLConnection)
            target.toURL().openConnection(new Proxy(Proxy.Type.HTTP, route.address()));
    if (connection instanceof HttpsURLConnection secure) {
      secure.setSSLSocketFactory(socketFactory());
    }
    if (route.user().isEmpty()) {
      return connection;
    }
    if (connection instanceof HttpsURLConnection) {
      // A header would pass through the tunnel to the S3 server.
      connection.setAuthenticator(logins.computeIfAbsent(route, S3Transport::login));
    } else {
      byte[] login = (route.user() + ":" + route.password()).getBytes(StandardCharsets.UTF_8);
      connection.setRequestProperty(
          "Proxy-Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
    }
    return connection;
  }

  private AddressChoice choiceFor(URI target) {
    return choices.computeIfAbsent(
        target.getScheme() + target.getRawAuthority(),
        server -> new AddressChoice(target, this::socketFactory));
  }

  private SSLSocketFactory socketFactory() {
    return tls == null ? HttpsURLConnection.getDefaultSSLSocketFactory() : tls;
  }

  private static Authenticator login(ProxyRules.Route route) {
    return new Authenticator() {
      @Override
      protected @Nullable PasswordAuthentication getPasswordAuthentication() {
        return getRequestorType() == RequestorType.PROXY
            ? new PasswordAuthentication(route.user(), route.password().toCharArray())
            : null;
      }
    };
  }

  /**
   * Sockets have no write timeout, and closing one with TLS waits for a blocked write. So a request
   * runs in a virtual thread, whose socket an interrupt closes.
   */
  private final class Attempt implements ExecutableHttpRequest {
    private final FutureTask<HttpExecuteResponse> response;
    private volatile long deadline;

    Attempt(HttpExecuteRequest request) {
      response = new FutureTask<>(() -> send(request));
    }

    private HttpExecuteResponse send(HttpExecuteRequest request) throws IOException {
      var head = request.httpRequest();
      long length = Long.parseLong(head.firstMatchingHeader("Content-Length").orElse("0"));
      HttpURLConnection connection = open(head.getUri());
      connection.setConnectTimeout(CONNECT_TIMEOUT_MILLIS);
      connection.setReadTimeout((int) patienceAfter(length).toMillis());
      var observed = HttpExecuteRequest.builder().request(head);
      request
          .contentStreamProvider()
          .ifPresent(body ->
              observed.contentStreamProvider(
                  () -> new ObservedStream(body.newStream(), this::extend)));
      try {
        return UrlConnectionHttpClient.create(uri -> connection)
            .prepareRequest(observed.build())
            .call();
      } catch (IOException failed) {
        if (proxies.route(head.getUri()).isEmpty()) {
          choiceFor(head.getUri()).onFailure(CONNECT_TIMEOUT_MILLIS);
        }
        throw failed;
      }
    }

    private void extend(long sentBytes) {
      deadline = System.nanoTime() + patienceAfter(sentBytes).toNanos();
    }

    @Override
    public HttpExecuteResponse call() throws IOException {
      extend(0);
      Thread sender = Thread.startVirtualThread(response);
      try {
        while (!sender.join(Duration.ofNanos(deadline - System.nanoTime()))) {
          if (deadline - System.nanoTime() <= 0) {
            throw new SocketTimeoutException("the request timed out, because it made no progress");
          }
        }
        return response.get();
      } catch (ExecutionException failure) {
        throw failure.getCause() instanceof IOException cause
            ? cause
            : new IOException(failure.getCause());
      } catch (InterruptedException stopped) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("the request was interrupted");
      } finally {
        abort();
      }
    }

    @Override
    public void abort() {
      response.cancel(true);
    }
  }

  @Override
  public void close() {}
}
