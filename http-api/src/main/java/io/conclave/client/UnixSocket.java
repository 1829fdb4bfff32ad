package io.conclave.client;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;

/**
 * A Unix domain socket as a {@link Socket}, which the JDK's blocking TLS needs below it. One thread
 * may read while another writes, and any may close it.
 */
public final class UnixSocket extends Socket {
  private final SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);

  /** A blocking channel has no timeout, so reads and writes wait in selectors. */
  private final Selector readable = Selector.open();

  private final Selector writable = Selector.open();
  private volatile int timeoutMillis;

  public UnixSocket() throws IOException {}

  /**
   * Returns the name that a server's certificate must have. etcd names its sockets like
   * localhost:2379.
   */
  public static String serverName(String path) {
    String file = path.substring(path.lastIndexOf('/') + 1);
    return file.contains(":") ? file.substring(0, file.lastIndexOf(':')) : "localhost";
  }

  public void connect(String path) throws IOException {
    channel.connect(UnixDomainSocketAddress.of(path));
    channel.configureBlocking(false);
    try {
      channel.register(readable, SelectionKey.OP_READ);
      channel.register(writable, SelectionKey.OP_WRITE);
    } catch (ClosedSelectorException closed) {
      throw new SocketException("Socket closed");
    }
  }

  @Override
  public boolean isConnected() {
    return channel.isConnected();
  }

  @Override
  public void setSoTimeout(int millis) {
    timeoutMillis = millis;
  }

  @Override
  public int getSoTimeout() {
    return timeoutMillis;
  }

  @Override
  public InputStream getInputStream() {
    return new InputStream() {
      @Override
      public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
      }

      @Override
      public int read(byte[] into, int offset, int length) throws IOException {
        ByteBuffer room = ByteBuffer.wrap(into, offset, length);
        long begun = System.nanoTime();
        int count = channel.read(room);
        for (; count == 0 && length > 0; count = channel.read(room)) {
          int timeout = timeoutMillis;
          long left = timeout - (System.nanoTime() - begun) / 1_000_000;
          if (timeout > 0 && left <= 0) {
            throw new SocketTimeoutException("Read timed out");
          }
          await(readable, timeout > 0 ? left : 0);
        }
        return count;
      }
    };
  }

  @Override
  public OutputStream getOutputStream() {
    return new OutputStream() {
      @Override
      public void write(int one) throws IOException {
        write(new byte[] {(byte) one}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        for (ByteBuffer rest = ByteBuffer.wrap(bytes, offset, length); rest.hasRemaining(); ) {
          if (channel.write(rest) == 0) {
            await(writable, 0);
          }
        }
      }
    };
  }

  private static void await(Selector selector, long millis) throws IOException {
    try {
      selector.select(ready -> {}, millis);
    } catch (ClosedSelectorException closed) {
      throw new SocketException("Socket closed");
    }
    if (Thread.currentThread().isInterrupted()) {
      throw new SocketException("the thread was interrupted");
    }
  }

  @Override
  public void close() throws IOException {
    try (readable;
        writable;
        channel) {
      super.close();
    }
  }
}
