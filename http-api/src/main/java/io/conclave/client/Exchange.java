package io.conclave.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Credentials;
import io.conclave.client.ClusterClient.Request;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.tls.EmptyName;
import io.conclave.net.tls.SystemAuthorities;
import io.conclave.net.transport.SocketKeepAlive;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * One HTTP/1.1 request of a {@link ClusterClient} and its response, on a connection of their own
 * (RFC 9112). Not thread-safe, except for {@link #close}.
 */
public final class Exchange implements AutoCloseable {
  private static final int HEAD_BYTES_MAX = 64 << 10;
  private static final int CHUNK_LINE_BYTES_MAX = 4 << 10;

  /**
   * Hint added to errors: in TLS 1.3 a client finishes its handshake before it learns whether the
   * server accepts its certificate.
   */
  private static final String CLIENT_CERTIFICATE_HINT =
      " (if the server closed the connection, it may require a valid client certificate)";

  private final MemberUrl endpoint;
  private final ClusterClient.Settings settings;
  private final Optional<HttpProxy> proxy;
  private final Map<String, String> headers = new HashMap<>();
  private Socket socket = new Socket(Proxy.NO_PROXY);
  private final Duration totalTimeout;

  /** Completes when the exchange ends, which closes the socket: true if it timed out. */
  private final CompletableFuture<Boolean> timedOut = new CompletableFuture<>();

  private boolean sent;
  private int status;
  private InputStream in = InputStream.nullInputStream();
  private InputStream body = InputStream.nullInputStream();
  private Bytes responseBody = Bytes.EMPTY;

  /**
   * @param totalTimeout the time limit from {@link #send} until {@link #readWhole} returns; zero
   *     for none
   */
  Exchange(
      MemberUrl endpoint,
      ClusterClient.Settings settings,
      Optional<HttpProxy> proxy,
      Duration totalTimeout) {
    this.endpoint = endpoint;
    this.settings = settings;
    this.proxy = proxy;
    this.totalTimeout = totalTimeout;
  }

  /** Connects, sends the request, and returns once the response head has been read. */
  void send(Request request) throws IOException {
    if (!totalTimeout.isZero()) {
      timedOut.completeOnTimeout(true, totalTimeout.toNanos(), TimeUnit.NANOSECONDS);
    }
    try {
      exchange(request);
    } catch (IOException failed) {
      throw asTimeoutIfExpired(failed);
    }
  }

  /**
   * Reports a failure as a timeout if the overall time limit closed the connection. That limit
   * stops a server that trickles bytes, which the read timeout would never catch.
   */
  private IOException asTimeoutIfExpired(IOException failed) {
    return timedOut.getNow(false) ? new SocketTimeoutException("the response timed out") : failed;
  }

  private void exchange(Request request) throws IOException {
    connect();
    socket.setSoTimeout(millis(settings.readTimeout()));
    in = new BufferedInputStream(socket.getInputStream());
    IOException broken = write(request);
    try {
      do {
        readHead();
      } while (status / 100 == 1);
      body = bodyOf(request.method());
    } catch (SSLException | SocketTimeoutException noResponse) {
      throw noResponse;
    } catch (IOException noResponse) {
      IOException failed = broken == null ? noResponse : broken;
      throw status == 0 && endpoint.isHttps()
          ? new IOException(failed.getMessage() + CLIENT_CERTIFICATE_HINT, failed)
          : failed;
    }
  }

  /** Returns whether the endpoint may have received the request. */
  boolean sent() {
    return sent;
  }

  /** Prepares for a streamed body: sets the read timeout (zero for none) and enables keep-alive. */
  void startStreaming(Duration readTimeout) throws IOException {
    socket.setSoTimeout(millis(readTimeout));
    if (!endpoint.isUnix()) {
      SocketKeepAlive.on(socket);
    }
  }

  /** Reads the body and closes the connection. */
  void readWhole() throws IOException {
    int bytesMax = settings.responseBytesMax();
    try {
      byte[] bytes = body.readNBytes(bytesMax);
      if (body.read() >= 0) {
        throw new IOException("the response is longer than " + bytesMax + " bytes");
      }
      responseBody = Bytes.adopt(bytes);
    } catch (IOException failed) {
      throw asTimeoutIfExpired(failed);
    }
    close();
  }

  /** Returns the response that {@link #readWhole} has read. */
  ClusterClient.Response response() {
    return new ClusterClient.Response(endpoint, status, Map.copyOf(headers), responseBody);
  }

  /** Returns the endpoint that responds. */
  public MemberUrl endpoint() {
    return endpoint;
  }

  public int status() {
    return status;
  }

  /** Returns the value of a response header; repeated headers are joined by commas. */
  public Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name.toLowerCase(Locale.ROOT)));
  }

  /**
   * Returns the response body, with chunked encoding removed. A read blocks only until the first
   * byte is available, and fails if the response is truncated.
   */
  public InputStream body() {
    return body;
  }

  @Override
  public void close() {
    close(socket);
    timedOut.complete(false);
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException broken) {
      // Nothing is left to release.
    }
  }

  private void connectTcp(MemberUrl first, int timeoutMillis) throws IOException {
    if (first.portNumber().isEmpty()) {
      throw new IOException("the port is out of range");
    }
    socket = AnyAddress.connect(socket, first.host(), first.portNumber().get(), timeoutMillis);
    socket.setTcpNoDelay(true);
  }

  private void connect() throws IOException {
    MemberUrl first = proxy.isPresent() ? proxy.get().url() : endpoint;
    int timeoutMillis = millis(settings.connectTimeout());
    if (first.isUnix()) {
      var unix = new UnixSocket();
      socket = unix;
      unix.connect(first.socketFile().toString());
    } else {
      connectTcp(first, timeoutMillis);
    }
    Socket connected = socket; // the raw socket: TLS blocks until it has a whole record
    timedOut.thenRun(
        new Runnable() { // no lambda, to start fast: see ClusterClient
          @Override
          public void run() {
            close(connected);
          }
        });
    socket.setSoTimeout(timeoutMillis);
    if (proxy.isPresent() && first.isHttps()) {
      startTls(first);
    }
    if (proxy.isPresent() && endpoint.isHttps()) {
      openTunnel(proxy.get());
    }
    if (endpoint.isHttps()) {
      startTls(endpoint);
    }
  }

  /** Opens a CONNECT tunnel through the proxy, for TLS to the endpoint. */
  private void openTunnel(HttpProxy through) throws IOException {
    String to = endpoint.hostPort();
    var head = new StringBuilder(256);
    head.append("CONNECT ").append(to).append(" HTTP/1.1\r\n");
    line(head, "Host", to);
    addProxyAuthorization(through, head);
    socket.getOutputStream().write(head.append("\r\n").toString().getBytes(ISO_8859_1));
    in = socket.getInputStream(); // unbuffered: the bytes that follow belong to TLS
    readHead();
    if (status / 100 != 2) {
      throw new IOException(through.url() + " does not connect to " + to + ": status " + status);
    }
    status = 0;
  }

  private static void addProxyAuthorization(HttpProxy proxy, StringBuilder head) {
    if (proxy.credentials().isPresent()) {
      line(head, "Proxy-Authorization", basic(proxy.credentials().get()));
    }
  }

  private void startTls(MemberUrl server) throws IOException {
    SSLContext context = settings.tls().orElseGet(SystemAuthorities::context);
    String name =
        server.isUnix() ? UnixSocket.serverName(server.socketFile().toString()) : server.host();
    SSLSocket secured =
        (SSLSocket)
            context
                .getSocketFactory()
                .createSocket(socket, name, server.portNumber().orElse(0), true);
    SSLParameters parameters = secured.getSSLParameters();
    settings.tlsPolicy().configureClient(parameters);
    secured.setSSLParameters(parameters);
    socket = secured;
    EmptyName.explainInHandshake(secured);
  }

  /**
   * Writes the request. A failure is returned instead of thrown, because a server may respond and
   * close the connection before it has read the whole request, and that response is valid.
   *
   * @return the write failure, or null
   */
  private IOException write(Request request) {
    var head = new StringBuilder(256);
    boolean isPassedOn = proxy.isPresent() && !endpoint.isHttps();
    head.append(request.method()).append(' ').append(isPassedOn ? endpoint : "");
    head.append(request.target()).append(" HTTP/1.1\r\n");
    head.append("Host: ")
        .append(endpoint.isUnix() ? "localhost" : endpoint.hostPort())
        .append("\r\nConnection: close\r\n");
    if (isPassedOn) {
      addProxyAuthorization(proxy.get(), head);
    }
    if (settings.credentials().isPresent() && !request.headers().containsKey("Authorization")) {
      line(head, "Authorization", basic(settings.credentials().get()));
    }
    for (Map.Entry<String, String> header : request.headers().entrySet()) {
      line(head, header.getKey(), header.getValue());
    }
    if (!Request.isSafe(request.method()) || !request.body().isEmpty()) {
      line(head, "Content-Length", Integer.toString(request.body().length()));
    }
    try {
      OutputStream out = socket.getOutputStream();
      sent = true;
      out.write(head.append("\r\n").toString().getBytes(ISO_8859_1));
      out.write(request.body().unsafeArray());
      return null;
    } catch (IOException broken) {
      return broken;
    }
  }

  private static void line(StringBuilder head, String name, String value) {
    head.append(name).append(": ").append(value).append("\r\n");
  }

  private static String basic(Credentials of) {
    byte[] pair = (of.user() + ":" + of.password()).getBytes(UTF_8);
    return "Basic " + Base64.getEncoder().encodeToString(pair);
  }

  private void readHead() throws IOException {
    int left = HEAD_BYTES_MAX;
    String first = readLine(left);
    status = statusOf(first);
    left -= first.length();
    headers.clear();
    for (String line = readLine(left); !line.isEmpty(); line = readLine(left)) {
      int colon = line.indexOf(':');
      if (colon < 1) {
        throw new IOException("the response is not HTTP");
      }
      String name = line.substring(0, colon).toLowerCase(Locale.ROOT);
      String value = line.substring(colon + 1).strip();
      String before = headers.put(name, value);
      if (before != null) {
        headers.put(name, before + ", " + value);
      }
      left -= line.length();
    }
  }

  private static int statusOf(String line) throws IOException {
    if (line.startsWith("HTTP/1.") && line.length() >= 12 && line.charAt(8) == ' ') {
      try {
        return Integer.parseUnsignedInt(line, 9, 12, 10);
      } catch (NumberFormatException noStatus) {
        // Reported below.
      }
    }
    throw new IOException("the response is not HTTP");
  }

  /** Reads one line, and returns it without its terminator. */
  private String readLine(int bytesMax) throws IOException {
    var line = new StringBuilder(80);
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the response ended early");
      }
      if (line.length() == bytesMax) {
        throw new IOException("the response headers are too long");
      }
      line.append((char) next);
    }
    int end = line.length();
    return line.substring(0, end > 0 && line.charAt(end - 1) == '\r' ? end - 1 : end);
  }

  private InputStream bodyOf(String method) throws IOException {
    if (method.equals("HEAD") || status == 204 || status == 304) {
      return InputStream.nullInputStream();
    }
    if (headers.getOrDefault("transfer-encoding", "identity").equals("identity")) {
      String length = headers.get("content-length");
      return length == null ? in : new Body(length(length, 10), false);
    }
    return new Body(0, true);
  }

  private static long length(String digits, int radix) throws IOException {
    try {
      long length = Long.parseLong(digits, radix);
      if (length >= 0) {
        return length;
      }
    } catch (NumberFormatException noLength) {
      // Reported below.
    }
    throw new IOException("the response is not HTTP");
  }

  private static int millis(Duration limit) {
    return limit.isZero() ? 0 : Math.clamp(limit.toMillis(), 1, Integer.MAX_VALUE);
  }

  /** A response body that has a fixed length or is chunked. */
  private final class Body extends InputStream {
    private final boolean chunked;
    private long left;

    /** Whether the line terminator after the current chunk is still unread. */
    private boolean endDue;

    private boolean ended;

    Body(long length, boolean chunked) {
      this.left = length;
      this.chunked = chunked;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      if (length == 0) {
        return 0;
      }
      if (left == 0 && !beginChunk()) {
        return -1;
      }
      int count = in.read(into, offset, (int) Math.min(length, left));
      if (count < 0) {
        throw new EOFException("the response ended early");
      }
      left -= count;
      return count;
    }

    /** Reads the size line of the next chunk. Returns false if the body has ended. */
    private boolean beginChunk() throws IOException {
      if (!chunked || ended) {
        return false;
      }
      if (endDue) {
        readLine(1);
        endDue = false;
      }
      // The state is consistent here, so a read that times out can be retried.
      left = length(readLine(CHUNK_LINE_BYTES_MAX).split(";", 2)[0].strip(), 16);
      endDue = true;
      ended = left == 0;
      return !ended;
    }
  }
}
