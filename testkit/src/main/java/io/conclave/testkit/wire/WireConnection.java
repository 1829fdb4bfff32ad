package io.conclave.testkit.wire;

import io.conclave.base.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;

/**
 * A blocking HTTP/1.1 client connection for tests, which sends requests verbatim and exposes
 * responses unaltered. A read that times out throws {@link java.net.SocketTimeoutException} and may
 * be repeated without losing data. In methods that take or return raw text, a character is one
 * byte. Not thread-safe.
 */
public final class WireConnection implements AutoCloseable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration DEFAULT_READ_TIMEOUT = Duration.ofMinutes(2);
  private static final int BUFFER_BYTES_MIN = 64 * 1024;
  private static final int POLL_MILLIS = 1;
  private static final int LINE_BYTES_MAX = 1 << 20;
  private static final int BODY_BYTES_MAX = 1 << 28;
  private static final Pattern STATUS_LINE = Pattern.compile("HTTP/1\\.[01] (\\d{3}).*");

  private enum Framing {
    NONE,
    LENGTH,
    CHUNKED,
    TO_END
  }

  private final Socket socket;
  private final String authority;
  private byte[] buffer = new byte[0];
  private int start;
  private int end;
  private Framing framing = Framing.NONE;
  private long left;
  private boolean betweenChunks;

  private WireConnection(Socket socket, String authority) {
    this.socket = socket;
    this.authority = authority;
  }

  /** Connects to a port of this machine. */
  public static WireConnection to(int port) throws IOException {
    return open(local(port), DEFAULT_READ_TIMEOUT);
  }

  /** Like {@link #to}, with the smallest receive buffer that the OS allows. */
  public static WireConnection withSmallBuffer(int port) throws IOException {
    return open(local(port), DEFAULT_READ_TIMEOUT, 1);
  }

  private static URI local(int port) {
    return URI.create("http://127.0.0.1:" + port);
  }

  /** Connects to the server of a URL such as {@code http://127.0.0.1:2379}. */
  public static WireConnection open(URI base, Duration timeout) throws IOException {
    return open(base, timeout, 0);
  }

  /**
   * Connects with a given receive buffer size, to simulate a slow reader.
   *
   * @param receiveBytes requested size of the socket's receive buffer, which the OS may adjust; 0
   *     for the default
   */
  public static WireConnection open(URI base, Duration timeout, int receiveBytes)
      throws IOException {
    Socket socket = SocketChannel.open().socket();
    try {
      if (receiveBytes > 0) {
        socket.setReceiveBufferSize(receiveBytes);
      }
      InetSocketAddress address = new InetSocketAddress(base.getHost(), base.getPort());
      socket.connect(address, Math.toIntExact(CONNECT_TIMEOUT.toMillis()));
      socket.setTcpNoDelay(true);
      String authority = base.getHost() + ":" + base.getPort();
      WireConnection connection = new WireConnection(secured(socket, base), authority);
      connection.setReadTimeout(timeout);
      return connection;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /** Wraps the socket in TLS for an https URL, using the JVM's default context. */
  private static Socket secured(Socket socket, URI base) throws IOException {
    if (!"https".equals(base.getScheme())) {
      return socket;
    }
    try {
      return SSLContext.getDefault()
          .getSocketFactory()
          .createSocket(socket, base.getHost(), base.getPort(), true);
    } catch (NoSuchAlgorithmException broken) {
      throw new IOException("the JVM has no TLS", broken);
    }
  }

  /** Sends one request on a new connection and reads the whole response. */
  public static WireResponse exchange(URI base, WireRequest request, Duration timeout)
      throws IOException {
    try (WireConnection connection = open(base, timeout)) {
      return connection.exchange(request);
    }
  }

  /** Sends one request and reads the whole response; the connection stays open. */
  public WireResponse exchange(WireRequest request) throws IOException {
    send(request);
    return withBody(readHead(), request.method());
  }

  /** Sends a {@link #request} on a new connection and reads the whole response. */
  public static WireResponse ask(int port, String method, String target, String... headers)
      throws IOException {
    try (WireConnection connection = to(port)) {
      return connection.request(method, target, headers).readResponse(method);
    }
  }

  /** Sends a {@link #form} on a new connection and reads the whole response. */
  public static WireResponse askForm(int port, String method, String target, String form)
      throws IOException {
    try (WireConnection connection = to(port)) {
      return connection.form(method, target, form);
    }
  }

  /** Sends a request with the raw text of a form as its body, and reads the whole response. */
  public WireResponse form(String method, String target, String form) throws IOException {
    request(
        method,
        target,
        "Content-Type: application/x-www-form-urlencoded",
        "Content-Length: " + form.length());
    return send(form).readResponse(method);
  }

  /**
   * Sends the head of a request as raw text. It adds only {@code Host: test.localhost} to the
   * header lines.
   */
  public WireConnection request(String method, String target, String... headers)
      throws IOException {
    StringBuilder head =
        new StringBuilder(method + " " + target + " HTTP/1.1\r\nHost: test.localhost\r\n");
    for (String header : headers) {
      head.append(header).append("\r\n");
    }
    return send(head.append("\r\n").toString());
  }

  /** Reads the next whole response to a request with the given method, even an interim one. */
  public WireResponse readResponse(String method) throws IOException {
    return withBody(readAnyHead(), method);
  }

  private WireResponse withBody(WireHead head, String method) throws IOException {
    boolean empty = method.equals("HEAD") || List.of(100, 204, 304).contains(head.status());
    return new WireResponse(head, empty ? Bytes.EMPTY : readBody());
  }

  /** Sets how long later reads wait for the next byte. */
  public void setReadTimeout(Duration timeout) throws IOException {
    socket.setSoTimeout(Math.toIntExact(Math.max(1, timeout.toMillis())));
  }

  /**
   * Sends all of a request.
   *
   * @throws ConnectionDropped when the server has closed the connection
   */
  public void send(WireRequest request) throws IOException {
    write(request.render(authority).unsafeArray());
  }

  /** Sends raw text, which need not be valid HTTP. */
  public WireConnection send(String text) throws IOException {
    write(text.getBytes(StandardCharsets.ISO_8859_1));
    return this;
  }

  private void write(byte[] bytes) throws ConnectionDropped {
    try {
      socket.getOutputStream().write(bytes);
    } catch (IOException reset) {
      throw new ConnectionDropped(reset.getMessage());
    }
  }

  /**
   * Sends as many bytes as the server accepts within {@code patience}. That may be none: a server
   * stops reading while its responses are unread.
   *
   * @return the number of bytes sent
   */
  public int offer(Bytes bytes, Duration patience) throws IOException, InterruptedException {
    SocketChannel channel = socket.getChannel();
    ByteBuffer left = ByteBuffer.wrap(bytes.unsafeArray());
    long begun = System.nanoTime();
    channel.configureBlocking(false);
    try {
      while (left.hasRemaining()) {
        if (channel.write(left) == 0) {
          if (System.nanoTime() - begun > patience.toNanos()) {
            break;
          }
          Thread.sleep(POLL_MILLIS);
        }
      }
    } finally {
      channel.configureBlocking(true);
    }
    return left.position();
  }

  /** Whether response bytes can be read without blocking. */
  public boolean hasResponse() throws IOException {
    return start < end || socket.getInputStream().available() > 0;
  }

  /** Half-closes the connection; responses can still be read. */
  public void endOutput() throws IOException {
    socket.shutdownOutput();
  }

  /** Closes the connection with a TCP reset, so the server's next write or read fails. */
  public void reset() throws IOException {
    socket.setOption(StandardSocketOptions.SO_LINGER, 0);
    close();
  }

  /**
   * Reads the head of the next response; interim ones (100) are skipped.
   *
   * @throws ConnectionDropped when the connection ends within it
   */
  public WireHead readHead() throws IOException {
    WireHead head = readAnyHead();
    while (head.status() == 100) {
      head = readAnyHead();
    }
    return head;
  }

  /** Reads the head of the next response, even of an interim one. */
  public WireHead readAnyHead() throws IOException {
    String line = line();
    Matcher status = STATUS_LINE.matcher(line);
    if (!status.matches()) {
      throw new ProtocolException("bad status line " + line);
    }
    List<WireHeader> headers = new ArrayList<>();
    for (String field = line(); !field.isEmpty(); field = line()) {
      int colon = Math.max(0, field.indexOf(':'));
      headers.add(
          new WireHeader(field.substring(0, colon).strip(), field.substring(colon + 1).strip()));
    }
    WireHead head = new WireHead(Integer.parseInt(status.group(1)), headers);
    expectBody(head);
    return head;
  }

  /** Returns the next piece of the body as soon as it arrives, or empty at the end of the body. */
  public Optional<Bytes> readSome() throws IOException {
    return switch (framing) {
      case NONE -> Optional.empty();
      case LENGTH -> {
        Bytes piece = piece();
        framing = left == 0 ? Framing.NONE : Framing.LENGTH;
        yield Optional.of(piece);
      }
      case CHUNKED -> pieceOfChunk();
      case TO_END -> {
        left = BODY_BYTES_MAX;
        if (start == end && !fill()) {
          framing = Framing.NONE;
          yield Optional.empty();
        }
        yield Optional.of(piece());
      }
    };
  }

  /** Reads one whole chunk as raw text. The last chunk is empty. */
  public String readChunk() throws IOException {
    if (framing != Framing.CHUNKED) {
      throw new ProtocolException("no chunked body is being read");
    }
    StringBuilder chunk = new StringBuilder();
    do {
      chunk.append(rawText(pieceOfChunk().orElse(Bytes.EMPTY)));
    } while (left > 0);
    return chunk.toString();
  }

  /** Reads the next event of a watch, which has chunks of its own. It is empty at the end. */
  public String readEvent() throws IOException {
    StringBuilder event = new StringBuilder();
    String chunk;
    do {
      chunk = readChunk();
      event.append(chunk);
    } while (!chunk.isEmpty() && !chunk.endsWith("\n"));
    return event.toString();
  }

  /** Discards at least this many bytes of the body. */
  public void skip(int bytes) throws IOException {
    for (int skipped = 0; skipped < bytes; ) {
      skipped += readSome().orElseThrow(() -> new ProtocolException("the body has ended")).length();
    }
  }

  /** Waits for more bytes, and returns whether the server closed its side instead. */
  public boolean isAtEnd() throws IOException {
    return start == end && !fill();
  }

  /** Reads the rest of the body. */
  public Bytes readBody() throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    for (Optional<Bytes> piece = readSome(); piece.isPresent(); piece = readSome()) {
      body.write(piece.get().unsafeArray());
      if (body.size() > BODY_BYTES_MAX) {
        throw new ProtocolException("body larger than " + BODY_BYTES_MAX + " bytes");
      }
    }
    return Bytes.adopt(body.toByteArray());
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException("a socket could not be closed", e);
    }
  }

  private void expectBody(WireHead head) throws ProtocolException {
    Optional<String> length = head.header("Content-Length");
    betweenChunks = false;
    if (head.header("Transfer-Encoding").orElse("").contains("chunked")) {
      framing = Framing.CHUNKED;
      left = 0;
    } else if (length.isPresent()) {
      left = number(length.get(), 10);
      framing = left == 0 ? Framing.NONE : Framing.LENGTH;
    } else {
      framing = Framing.TO_END;
    }
  }

  private Optional<Bytes> pieceOfChunk() throws IOException {
    if (left == 0) {
      if (betweenChunks) {
        line();
        betweenChunks = false;
      }
      left = number(line().split(";", 2)[0].strip(), 16);
      if (left == 0) {
        while (!line().isEmpty()) {
          left = 0;
        }
        framing = Framing.NONE;
        return Optional.empty();
      }
    }
    Bytes piece = piece();
    betweenChunks = left == 0;
    return Optional.of(piece);
  }

  /** Reads the available part of the {@code left} remaining bytes, waiting for at least one. */
  private Bytes piece() throws IOException {
    if (start == end && !fill()) {
      throw new ProtocolException("connection closed in the body");
    }
    int taken = (int) Math.min(left, end - start);
    Bytes piece = Bytes.adopt(Arrays.copyOfRange(buffer, start, start + taken));
    start += taken;
    left -= taken;
    return piece;
  }

  private String line() throws IOException {
    int searched = start;
    while (true) {
      for (; searched < end; searched++) {
        if (buffer[searched] == '\n') {
          int stop = searched > start && buffer[searched - 1] == '\r' ? searched - 1 : searched;
          String line = new String(buffer, start, stop - start, StandardCharsets.UTF_8);
          start = searched + 1;
          return line;
        }
      }
      if (end - start > LINE_BYTES_MAX) {
        throw new ProtocolException("line longer than " + LINE_BYTES_MAX + " bytes");
      }
      int offset = searched - start;
      if (!fill()) {
        throw new ConnectionDropped("connection closed in the head");
      }
      searched = start + offset;
    }
  }

  /** Reads from the socket once. Returns false at the end of the stream. */
  private boolean fill() throws IOException {
    if (start > 0) {
      System.arraycopy(buffer, start, buffer, 0, end - start);
      end -= start;
      start = 0;
    }
    if (end == buffer.length) {
      buffer = Arrays.copyOf(buffer, Math.max(BUFFER_BYTES_MIN, buffer.length * 2));
    }
    int read = socket.getInputStream().read(buffer, end, buffer.length - end);
    end += Math.max(0, read);
    return read > 0;
  }

  static String rawText(Bytes bytes) {
    return new String(bytes.unsafeArray(), StandardCharsets.ISO_8859_1);
  }

  private static long number(String text, int radix) throws ProtocolException {
    try {
      return Long.parseUnsignedLong(text, radix) & Long.MAX_VALUE;
    } catch (NumberFormatException e) {
      throw new ProtocolException("not a number: " + text);
    }
  }
}
