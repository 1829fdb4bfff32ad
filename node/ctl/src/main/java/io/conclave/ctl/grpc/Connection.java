package io.conclave.ctl.grpc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.conclave.base.Bytes;
import io.conclave.client.AnyAddress;
import io.conclave.client.DnsCache;
import io.conclave.client.UnixSocket;
import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.tls.EmptyName;
import io.conclave.net.tls.SystemAuthorities;
import io.conclave.net.tls.TlsPolicy;
import io.conclave.net.transport.IpLiteral;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * An HTTP/2 connection (RFC 9113) that carries one stream at a time. A thread of its own reads the
 * frames, so that pings are answered while the command is busy. Flow control limits what it queues.
 * One thread may send while another receives, and any thread may close the connection.
 */
final class Connection implements Channel {
  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int RST_STREAM = 3;
  private static final int SETTINGS = 4;
  private static final int PING = 6;
  private static final int GOAWAY = 7;
  private static final int WINDOW_UPDATE = 8;
  private static final int CONTINUATION = 9;

  private static final int END_STREAM = 1;
  private static final int ACK = 1;
  private static final int END_HEADERS = 4;
  private static final int PADDED = 8;
  private static final int PRIORITY = 0x20;

  private static final short HEADER_TABLE_SIZE = 1;
  private static final short ENABLE_PUSH = 2;
  private static final short INITIAL_WINDOW_SIZE = 4;

  private static final int FRAME_BYTES_MAX = 16 << 10;
  private static final int HEADER_BYTES_MAX = 1 << 20;
  private static final int DEFAULT_WINDOW = 65_535;
  private static final int WINDOW = 4 << 20;

  /** Servers close the connections of clients that ping more often. gRPC for Go does the same. */
  private static final Duration PING_INTERVAL_MIN = Duration.ofSeconds(10);

  /** The time that opening may take beyond its timeout, for the work of this process. */
  private static final Duration OWN_WORK_MAX = Duration.ofSeconds(3);

  private static final Part FAILED = new Part(Map.of(), Bytes.EMPTY, 0, true);

  private final Address address;
  private final ConnectionSettings settings;
  private final BlockingQueue<Part> parts = new LinkedBlockingQueue<>();
  private final ByteArrayOutputStream headerBlock = new ByteArrayOutputStream();
  private final Object writing = new Object();
  private volatile Socket socket = new Socket(Proxy.NO_PROXY);
  private DataInputStream in;
  private DataOutputStream out;
  private volatile IOException failureOrNull;
  private volatile boolean goingAway;
  private volatile long lastFrameNanos;
  private volatile int stream = -1;
  private boolean headersEndStream;
  private int consumedBytes;

  /** Full frames are used again, because those in the queue would fill the old generation. */
  private final Queue<byte[]> spareFrames = new ConcurrentLinkedQueue<>();

  private Bytes lastData = Bytes.EMPTY;

  // Guarded by this.
  private long connectionWindow = DEFAULT_WINDOW;
  private long initialWindow = DEFAULT_WINDOW;
  private long streamCredit;
  private boolean responseEnded;

  private Connection(Address address, ConnectionSettings settings) {
    this.address = address;
    this.settings = settings;
  }

  /**
   * Connects, and waits until the server has sent its settings.
   *
   * @param timeout the limit of each wait for the server. It does not count this process's part of
   *     the handshake, which takes hundreds of milliseconds in a new JVM
   */
  static Connection open(Address address, ConnectionSettings settings, Duration timeout)
      throws IOException {
    var connection = new Connection(address, settings);
    CompletableFuture<Boolean> timer = connection.failAfter(timeout.plus(OWN_WORK_MAX));
    int timeoutMillis = Math.clamp(timeout.toMillis(), 1, Integer.MAX_VALUE);
    try {
      connection.connect(timeoutMillis);
      connection.socket.setSoTimeout(timeoutMillis);
      connection.handshake();
      connection.socket.setSoTimeout(0);
    } catch (SocketTimeoutException late) {
      throw connection.fail(new SocketTimeoutException(NO_RESPONSE));
    } catch (IOException failed) {
      // A failed write has recorded its bare cause, which lacks the explanation of the handshake.
      throw connection.fail(failed) instanceof SocketTimeoutException late ? late : failed;
    } finally {
      timer.complete(false);
    }
    Thread.ofPlatform().daemon().name("grpc-reader").start(connection::readFrames);
    return connection;
  }

  private void connect(int timeoutMillis) throws IOException {
    if (address.port() == Address.UNIX) {
      var unix = new UnixSocket();
      socket = unix;
      unix.connect(address.host());
      return;
    }
    if (IpLiteral.parse(address.host()).isEmpty()) {
      DnsCache.shorten(); // even a brief command retries a name that does not exist yet
    }
    try {
      socket = AnyAddress.connect(socket, address.host(), address.port(), timeoutMillis);
    } catch (UnknownHostException unknown) {
      throw new IOException("no such host", unknown);
    }
    if (failureOrNull != null) { // the timer has closed the socket that this one replaces
      socket.close();
    }
    socket.setTcpNoDelay(true);
  }

  private void handshake() throws IOException {
    Socket top = address.usesTls() ? startTls() : socket;
    in = new DataInputStream(new BufferedInputStream(top.getInputStream(), 4 * FRAME_BYTES_MAX));
    out =
        new DataOutputStream(new BufferedOutputStream(top.getOutputStream(), 2 * FRAME_BYTES_MAX));
    try {
      out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
      ByteBuffer ours = ByteBuffer.allocate(18).putShort(HEADER_TABLE_SIZE).putInt(0);
      ours.putShort(ENABLE_PUSH).putInt(0).putShort(INITIAL_WINDOW_SIZE).putInt(WINDOW);
      write(SETTINGS, 0, 0, ours.array());
      write(WINDOW_UPDATE, 0, 0, ByteBuffer.allocate(4).putInt(WINDOW).array());
      in.mark(4);
      if ((in.readInt() & 0xff) != SETTINGS) {
        throw new IOException("the response is not HTTP/2");
      }
      in.reset();
      readFrame();
    } catch (IOException failed) {
      throw failed instanceof SocketTimeoutException ? failed : refusal(failed);
    }
  }

  private IOException refusal(IOException failed) {
    String why = failed instanceof EOFException ? "connection closed" : failed.getMessage();
    String hint =
        address.usesTls()
            ? "it may require a valid client certificate (--cert, --key)"
            : "it may require TLS (https://, --cacert)";
    return new IOException(
        "the server does not accept gRPC ("
            + why
            + "); "
            + hint
            + ", serve only v2 (ETCDCTL_API=2), or be a member that waits, which 'conclavectl"
            + " doctor' explains",
        failed);
  }

  private Socket startTls() throws IOException {
    var factory = settings.tls().orElseGet(SystemAuthorities::context).getSocketFactory();
    var secured =
        (SSLSocket)
            factory.createSocket(socket, address.serverName(), Math.max(0, address.port()), true);
    SSLParameters parameters = secured.getSSLParameters();
    TlsPolicy.DEFAULT.configureClient(parameters);
    parameters.setApplicationProtocols(new String[] {"h2"});
    secured.setSSLParameters(parameters);
    try {
      EmptyName.explainInHandshake(secured);
    } catch (SocketException closed) {
      throw refusal(closed); // The server may close before the client has read its alert.
    }
    return secured;
  }

  @Override
  public Address address() {
    return address;
  }

  @Override
  public boolean isUsable() {
    return failureOrNull == null && !goingAway;
  }

  @Override
  public void begin(Rpc<?, ?> call, List<String> metadata) throws IOException {
    List<String> headers = new ArrayList<>(List.of(":method", "POST", ":path", "/" + call.path()));
    headers.addAll(List.of(":scheme", address.usesTls() ? "https" : "http"));
    headers.addAll(List.of(":authority", address.authority(), "user-agent", "conclavectl"));
    headers.addAll(List.of("content-type", "application/grpc", "te", "trailers"));
    headers.addAll(metadata);
    var block = new ByteArrayOutputStream();
    for (int i = 0; i < headers.size(); i++) {
      if (i % 2 == 0) {
        block.write(0); // a literal header that is not indexed
      }
      int length = headers.get(i).length();
      if (length >= 0x7f) {
        block.write(0x7f);
        for (length -= 0x7f; length >= 0x80; length >>= 7) {
          block.write(length | 0x80);
        }
      }
      block.write(length);
      block.writeBytes(headers.get(i).getBytes(ISO_8859_1));
    }
    synchronized (this) {
      stream += 2;
      streamCredit = 0;
      responseEnded = false;
    }
    write(HEADERS, END_HEADERS, stream, block.toByteArray());
  }

  /** Sends a request. The rest is dropped if the server has already ended its response. */
  @Override
  public void send(Message request, boolean isLast) throws IOException {
    Bytes data = Channel.framed(request);
    for (int at = 0; at < data.length(); ) {
      int length = reserve(Math.min(FRAME_BYTES_MAX, data.length() - at));
      if (length == 0) {
        goingAway = true; // the stream stays open
        return;
      }
      int flags = isLast && at + length == data.length() ? END_STREAM : 0;
      write(DATA, flags, stream, data.slice(at, at + length).unsafeArray());
      at += length;
    }
  }

  private synchronized int reserve(int wanted) throws IOException {
    while (!responseEnded) {
      if (failureOrNull != null) {
        throw failureOrNull;
      }
      long length = Math.min(wanted, Math.min(connectionWindow, initialWindow + streamCredit));
      if (length > 0) {
        connectionWindow -= length;
        streamCredit -= length;
        return (int) length;
      }
      try {
        wait();
      } catch (InterruptedException interrupted) {
        throw interrupted();
      }
    }
    return 0;
  }

  @Override
  public boolean hasPart() {
    return !parts.isEmpty();
  }

  /** Waits for the next part of the response. Pings detect a server that has disappeared. */
  @Override
  public Part receive() throws IOException {
    if (lastData.length() == FRAME_BYTES_MAX) {
      spareFrames.add(lastData.unsafeArray());
    }
    lastData = Bytes.EMPTY;
    try {
      Part part = parts.poll();
      while (part == null) {
        part = awaitPartOrPing();
      }
      if (part == FAILED) {
        parts.add(FAILED);
        throw failureOrNull;
      }
      lastData = part.data();
      consumedBytes += part.frameBytes();
      if (consumedBytes > WINDOW / 4) {
        grantWindow(part.isLast());
      }
      return part;
    } catch (InterruptedException interrupted) {
      throw interrupted();
    }
  }

  private void grantWindow(boolean streamEnded) {
    byte[] increment = ByteBuffer.allocate(4).putInt(consumedBytes).array();
    consumedBytes = 0;
    try {
      write(WINDOW_UPDATE, 0, 0, increment);
      if (!streamEnded) {
        write(WINDOW_UPDATE, 0, stream, increment);
      }
    } catch (IOException failed) {
      // The failure is queued behind the parts that have arrived.
    }
  }

  /** Returns the next part, or null if the server is silent but alive. */
  private Part awaitPartOrPing() throws InterruptedException, IOException {
    if (!settings.keepAliveTime().isPositive() || !settings.keepAliveTimeout().isPositive()) {
      return parts.take();
    }
    long interval = Math.max(settings.keepAliveTime().toNanos(), PING_INTERVAL_MIN.toNanos());
    Part part = parts.poll(interval, TimeUnit.NANOSECONDS);
    if (part == null) {
      long before = lastFrameNanos;
      write(PING, 0, 0, new byte[8]);
      part = parts.poll(settings.keepAliveTimeout().toNanos(), TimeUnit.NANOSECONDS);
      if (part == null && lastFrameNanos == before) {
        throw fail(new IOException("no response to a keepalive ping"));
      }
    }
    return part;
  }

  private IOException interrupted() {
    Thread.currentThread().interrupt();
    return fail(new IOException("interrupted"));
  }

  private void write(int type, int flags, int id, byte[] payload) throws IOException {
    synchronized (writing) {
      try {
        out.writeInt(payload.length << 8 | type);
        out.write(flags);
        out.writeInt(id);
        out.write(payload);
        out.flush();
      } catch (IOException failed) {
        throw fail(failed);
      }
    }
  }

  private void readFrames() {
    try {
      while (true) {
        readFrame();
      }
    } catch (EOFException closed) {
      fail(new IOException("the server closed the connection"));
    } catch (IOException failed) {
      fail(failed);
    }
  }

  private void readFrame() throws IOException {
    int lengthAndType = in.readInt();
    int flags = in.readUnsignedByte();
    int id = in.readInt() & Integer.MAX_VALUE;
    if (lengthAndType >>> 8 > FRAME_BYTES_MAX) {
      throw new IOException("the server sent an HTTP/2 frame that is too long");
    }
    byte[] spare = lengthAndType >>> 8 == FRAME_BYTES_MAX ? spareFrames.poll() : null;
    byte[] payload = spare == null ? new byte[lengthAndType >>> 8] : spare;
    in.readFully(payload);
    lastFrameNanos = System.nanoTime();
    try {
      if (id == 0) {
        onConnectionFrame(lengthAndType & 0xff, flags, ByteBuffer.wrap(payload));
      } else if (id == stream) {
        onStreamFrame(lengthAndType & 0xff, flags, id, ByteBuffer.wrap(payload));
      }
    } catch (BufferUnderflowException | NegativeArraySizeException malformed) {
      throw new IOException("the server sent a malformed HTTP/2 frame", malformed);
    }
  }

  private void onConnectionFrame(int type, int flags, ByteBuffer payload) throws IOException {
    synchronized (this) {
      while (type == SETTINGS && payload.hasRemaining()) {
        boolean isWindow = payload.getShort() == INITIAL_WINDOW_SIZE;
        int value = payload.getInt();
        initialWindow = isWindow ? value : initialWindow;
      }
      connectionWindow += type == WINDOW_UPDATE ? payload.getInt() : 0;
      notifyAll();
    }
    if (type == GOAWAY) {
      goingAway = true;
    } else if ((type == SETTINGS || type == PING) && (flags & ACK) == 0) {
      write(type, ACK, 0, type == PING ? payload.array() : new byte[0]);
    }
  }

  private synchronized void onStreamFrame(int type, int flags, int id, ByteBuffer payload)
      throws IOException {
    if (responseEnded || id != stream) {
      return;
    }
    switch (type) {
      case DATA -> {
        responseEnded = (flags & END_STREAM) != 0;
        parts.add(
            new Part(
                Map.of(),
                Bytes.adopt(content(flags & PADDED, payload)),
                payload.limit(),
                responseEnded));
      }
      case HEADERS, CONTINUATION -> {
        headersEndStream = type == HEADERS ? (flags & END_STREAM) != 0 : headersEndStream;
        headerBlock.writeBytes(content(type == HEADERS ? flags : 0, payload));
        if (headerBlock.size() > HEADER_BYTES_MAX) {
          throw new IOException("the headers of the response are too long");
        }
        if ((flags & END_HEADERS) != 0) {
          responseEnded = headersEndStream;
          parts.add(
              new Part(
                  ResponseHeaders.decode(headerBlock.toByteArray()),
                  Bytes.EMPTY,
                  0,
                  responseEnded));
          headerBlock.reset();
        }
      }
      case WINDOW_UPDATE -> streamCredit += payload.getInt();
      case RST_STREAM ->
          throw new IOException("the server reset the call with HTTP/2 error " + payload.getInt());
      default -> {}
    }
    notifyAll();
  }

  /** Returns a payload without its padding and priority. */
  private static byte[] content(int flags, ByteBuffer payload) {
    if ((flags & (PADDED | PRIORITY)) == 0) {
      return payload.array();
    }
    int padding = (flags & PADDED) == 0 ? 0 : payload.get() & 0xff;
    payload.get(new byte[(flags & PRIORITY) == 0 ? 0 : 5]);
    byte[] content = new byte[payload.remaining() - padding];
    payload.get(content);
    return content;
  }

  @Override
  public synchronized IOException fail(IOException why) {
    if (failureOrNull == null) {
      failureOrNull = why;
      parts.add(FAILED);
      notifyAll();
    }
    try {
      socket.close();
    } catch (IOException broken) {
      failureOrNull.addSuppressed(broken);
    }
    return failureOrNull;
  }
}
