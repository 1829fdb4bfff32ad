package io.conclave.testkit.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.security.NoSuchAlgorithmException;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLParameters;

/**
 * A non-blocking client socket, with optional TLS, that can be reopened. Only the selector's thread
 * may call it. The selection key carries the attachment given to the constructor.
 */
final class ClientConnection {
  private final Selector selector;
  private final Target target;
  private final Object attachment;
  private SocketChannel channel;
  private SelectionKey key;
  private ByteBuffer unsent;
  private Optional<Secured> secured = Optional.empty();

  ClientConnection(Selector selector, Target target, Object attachment) {
    this.selector = selector;
    this.target = target;
    this.attachment = attachment;
  }

  /**
   * Begins to connect.
   *
   * @return whether it is connected already, as happens on the loopback interface; otherwise the
   *     key becomes connectable
   */
  boolean open() throws IOException {
    channel = SocketChannel.open();
    channel.configureBlocking(false);
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    secured = target.tls() ? Optional.of(new Secured()) : Optional.empty();
    if (target.from().isPresent()) {
      channel.bind(target.from().get());
    }
    boolean connected = channel.connect(target.address());
    key =
        channel.register(
            selector, connected ? SelectionKey.OP_READ : SelectionKey.OP_CONNECT, attachment);
    return connected;
  }

  /** Completes the connect that {@link #open} began, and registers for reads. */
  void finishConnect() throws IOException {
    channel.finishConnect();
    key.interestOps(SelectionKey.OP_READ);
  }

  /** Sends the request. Bytes that the socket does not accept now are kept for {@link #flush}. */
  void send(ByteBuffer request) throws IOException {
    if (secured.isPresent()) {
      secured.get().send(request);
    } else {
      write(request);
    }
  }

  private void write(ByteBuffer bytes) throws IOException {
    if (unsent == null) {
      channel.write(bytes);
    }
    if (bytes.hasRemaining()) {
      int before = unsent == null ? 0 : unsent.remaining();
      ByteBuffer all = ByteBuffer.allocate(before + bytes.remaining());
      unsent = (before == 0 ? all : all.put(unsent)).put(bytes).flip();
      key.interestOps(SelectionKey.OP_READ | SelectionKey.OP_WRITE);
    }
  }

  /** Continues sending when the key is writable. */
  void flush() throws IOException {
    channel.write(unsent);
    if (!unsent.hasRemaining()) {
      unsent = null;
      key.interestOps(SelectionKey.OP_READ);
    }
  }

  /** Reads into the buffer and flips it. Returns a negative number at the end of the stream. */
  int read(ByteBuffer scratch) throws IOException {
    scratch.clear();
    int read = secured.isPresent() ? secured.get().read(scratch) : channel.read(scratch);
    scratch.flip();
    return read;
  }

  /** Closes the socket, if there is one. */
  void close() {
    unsent = null;
    if (channel != null) {
      try {
        channel.close();
      } catch (IOException e) {
        throw new UncheckedIOException("a socket could not be closed", e);
      }
    }
  }

  /** The TLS layer, on the JDK's engine. The first request starts the handshake. */
  private final class Secured {
    private final SSLEngine engine = context().createSSLEngine();
    private final ByteBuffer incoming;
    private final ByteBuffer outgoing;
    private ByteBuffer request = ByteBuffer.allocate(0);

    Secured() {
      engine.setUseClientMode(true);
      if (!target.grpcPath().isEmpty()) {
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        engine.setSSLParameters(parameters);
      }
      incoming = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
      outgoing = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
    }

    void send(ByteBuffer next) throws IOException {
      request = next;
      wrap();
      if (request.hasRemaining()) {
        request = request.duplicate(); // other connections send the same one during the handshake
      }
    }

    /** Encrypts and sends until the request is sent or the handshake needs data from the server. */
    private void wrap() throws IOException {
      while (true) {
        switch (engine.getHandshakeStatus()) {
          case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
            return;
          }
          case NEED_TASK -> engine.getDelegatedTask().run();
          case NEED_WRAP, FINISHED, NOT_HANDSHAKING -> {
            boolean idle = engine.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING;
            if (idle && !request.hasRemaining()) {
              return;
            }
            engine.wrap(request, outgoing.clear());
            write(outgoing.flip());
          }
        }
      }
    }

    int read(ByteBuffer plain) throws IOException {
      int read = channel.read(incoming);
      incoming.flip();
      boolean goesOn = true;
      while (goesOn) {
        SSLEngineResult result = engine.unwrap(incoming, plain);
        goesOn = result.getStatus() == Status.OK && (incoming.hasRemaining() || isBusy());
        wrap();
      }
      incoming.compact();
      return plain.position() > 0 ? plain.position() : engine.isInboundDone() ? -1 : read;
    }

    private boolean isBusy() {
      return engine.getHandshakeStatus() == HandshakeStatus.NEED_TASK
          || engine.getHandshakeStatus() == HandshakeStatus.NEED_UNWRAP_AGAIN;
    }

    private static SSLContext context() {
      try {
        return SSLContext.getDefault();
      } catch (NoSuchAlgorithmException broken) {
        throw new IllegalStateException("the JVM has no TLS", broken);
      }
    }
  }
}
