package io.conclave.node.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.systemd.Priority;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/**
 * Writes log lines with their priorities to systemd's journal, over the stream socket that
 * systemd-cat(1) uses. Not thread-safe.
 */
final class Journal implements LogOutputs.Output {
  static final Path SOCKET = Path.of("/run/systemd/journal/stdout");

  /**
   * The lines that open a stream: the identifier, no unit, the default priority, that lines begin
   * with their priority, and no forwarding to syslog, the kernel's log or the console.
   */
  private static final String HEADER = "etcd\n\n6\n1\n0\n0\n0\n";

  private final Path socket;
  private SocketChannel channel;

  Journal(Path socket) throws IOException {
    this.socket = socket;
    connect();
  }

  private void connect() throws IOException {
    channel = SocketChannel.open(UnixDomainSocketAddress.of(socket));
    send(HEADER);
  }

  @Override
  public void write(char level, String text) throws IOException {
    if (!channel.isOpen()) {
      connect();
    }
    send(Priority.ofLevel(level).mark(text));
  }

  /** A failure closes the channel, so that the next line connects again. */
  private void send(String text) throws IOException {
    try {
      channel.write(ByteBuffer.wrap(text.getBytes(UTF_8)));
    } catch (IOException broken) {
      channel.close();
      throw broken;
    }
  }
}
