package io.conclave.testkit.wire;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.conclave.waiting.Deadline;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import javax.net.ServerSocketFactory;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/** Relays clients to real members, and falsifies exactly one of all their responses. */
public final class TamperingRelay implements AutoCloseable {
  private static final int FRAME_HEADER_BYTES = 9;
  private static final int BUFFER_BYTES = 1 << 16;

  private final Edit edit;
  private final Duration promptness;
  private final AtomicBoolean tampered = new AtomicBoolean();
  private final Queue<Closeable> sockets = new ConcurrentLinkedQueue<>();

  /** Falsifies a response. The texts have one character for each byte. */
  public interface Edit {
    /**
     * Returns the piece unchanged if it does not suit.
     *
     * @param request what the client sent last
     * @param piece the bytes of HTTP/1 that arrived together, or the data of one frame of HTTP/2
     */
    String apply(String request, String piece);

    /** Returns whether the relay shall add the next bytes of HTTP/1 to this piece first. */
    default boolean needsMore(String request, String piece) {
      return false;
    }
  }

  private record Request(String text, Deadline prompt) {}

  public TamperingRelay(Edit edit) {
    this(edit, ChronoUnit.FOREVER.getDuration());
  }

  /** Falsifies only a response of HTTP/1 that follows its request within this time. */
  public TamperingRelay(Edit edit, Duration promptness) {
    this.promptness = promptness;
    this.edit = edit;
  }

  /** Returns an edit that overwrites the first character of each value in a JSON response. */
  public static Edit wrongValue(String inRequest) {
    return (request, piece) ->
        request.contains(inRequest) ? piece.replaceAll("(\"value\":\")\\w", "$1Z") : piece;
  }

  /** Returns an edit that drops a chunk of a JSON stream, if that has the given text. */
  public static Edit lostLine(String inRequest, String inLine) {
    Pattern chunk =
        Pattern.compile("(?m)^\\p{XDigit}+\r\n\\{.*" + Pattern.quote(inLine) + ".*\n\r\n");
    return (request, piece) ->
        request.contains(inRequest) ? chunk.matcher(piece).replaceFirst("") : piece;
  }

  public boolean hasTampered() {
    return tampered.get();
  }

  /** Returns a URL that leads to the member through this relay. */
  public URI route(URI member) {
    return route(member, ServerSocketFactory.getDefault());
  }

  /** Listens on a socket of this factory, which must use TLS if the member does. */
  public URI route(URI member, ServerSocketFactory factory) {
    try {
      ServerSocket listener =
          factory.createServerSocket(0, 0, InetAddress.getByName(member.getHost()));
      start(
          listener,
          () -> {
            while (!listener.isClosed()) {
              Socket client = listener.accept();
              var prompt = Deadline.after(promptness);
              start(client, () -> relay(client, member, prompt));
            }
          });
      return URI.create(
          member.getScheme() + "://" + member.getHost() + ":" + listener.getLocalPort());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void relay(Socket client, URI member, Deadline prompt) throws IOException {
    try (Socket server = connect(client, member)) {
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      String first = read(client);
      var request = new AtomicReference<>(new Request(first, prompt));
      start(
          server,
          () -> {
            server.getOutputStream().write(first.getBytes(ISO_8859_1));
            while (true) {
              String piece = read(client);
              request.set(new Request(piece, Deadline.after(promptness)));
              server.getOutputStream().write(piece.getBytes(ISO_8859_1));
            }
          });
      while (true) {
        if (first.startsWith("PRI ")) {
          relayFrame(server, client);
        } else {
          String piece = read(server);
          Request last = Objects.requireNonNull(request.get());
          while (!hasTampered() && edit.needsMore(last.text(), piece)) {
            piece += read(server);
          }
          byte[] response =
              last.prompt().hasPassed() ? piece.getBytes(ISO_8859_1) : tamper(last.text(), piece);
          client.getOutputStream().write(response);
        }
      }
    }
  }

  private static Socket connect(Socket client, URI member) throws IOException {
    if (!(client instanceof SSLSocket secured)) {
      return new Socket(member.getHost(), member.getPort());
    }
    secured.setHandshakeApplicationProtocolSelector((socket, offered) -> offered.getFirst());
    secured.startHandshake();
    var server =
        (SSLSocket) SSLSocketFactory.getDefault().createSocket(member.getHost(), member.getPort());
    if ("h2".equals(secured.getApplicationProtocol())) {
      SSLParameters parameters = server.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2"});
      server.setSSLParameters(parameters);
    }
    return server;
  }

  /** A frame begins with three bytes of length and one of type, which is 0 for data. */
  private void relayFrame(Socket server, Socket client) throws IOException {
    var in = new DataInputStream(server.getInputStream());
    ByteBuffer header = ByteBuffer.allocate(FRAME_HEADER_BYTES);
    in.readFully(header.array());
    byte[] payload = new byte[header.getInt(0) >>> 8];
    in.readFully(payload);
    if (header.get(3) == 0) {
      payload = tamper("", new String(payload, ISO_8859_1));
      header.putInt(0, payload.length << 8);
    }
    client.getOutputStream().write(header.array());
    client.getOutputStream().write(payload);
  }

  private byte[] tamper(String request, String piece) {
    String edited = tampered.get() ? piece : edit.apply(request, piece);
    boolean isFirst = !edited.equals(piece) && tampered.compareAndSet(false, true);
    return (isFirst ? edited : piece).getBytes(ISO_8859_1);
  }

  private static String read(Socket socket) throws IOException {
    byte[] buffer = new byte[BUFFER_BYTES];
    int count = socket.getInputStream().read(buffer);
    if (count < 0) {
      throw new EOFException();
    }
    return new String(buffer, 0, count, ISO_8859_1);
  }

  private interface Work {
    void run() throws IOException;
  }

  private void start(Closeable socket, Work work) {
    sockets.add(socket);
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          try (socket) {
            work.run();
          } catch (IOException closed) {
            sockets.remove(socket);
          }
        });
  }

  @Override
  public void close() throws IOException {
    for (Closeable socket : sockets) {
      socket.close();
    }
  }
}
