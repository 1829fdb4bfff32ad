package io.conclave.testkit.torture;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A TCP relay in front of one member's peer port, for injecting network faults. Other members
 * connect to it, and it forwards their bytes unless the link is faulty. A sender is identified by
 * the loopback address from which it connects. Members send in one direction per connection, so a
 * link is one direction.
 */
final class PeerRelay implements AutoCloseable {
  private static final int BACKLOG = 64;
  private static final int BUFFER_BYTES = 64 * 1024;
  private static final int FIRST_ADDRESS = 11;
  private static final int FAR_MILLIS = 75;

  /** The last magic byte of Artery's connections, which distinguishes them from message streams. */
  private static final byte ARTERY = '1';

  private static final int MAGIC_BYTES = 4;

  /** Offset of a stream's lane: after the magic, two numbers, and the first frame's length. */
  private static final int LANE_AT = 24;

  private final ServerSocket listener;
  private final String scheme;
  private final InetSocketAddress target;
  private final Link[] links;
  private final List<RelayedConnection> connections = new ArrayList<>();

  /** The state of the link from one member to another. */
  enum Link {
    OPEN,
    /** Bytes wait and arrive late; connections stay. */
    STALLED,
    /** Like {@link #STALLED}, but only for the connections that carry entries. Needs plain TCP. */
    NARROW,
    /** Bytes wait a moment. */
    FAR,
    /** Connections are closed and new ones refused. */
    CUT,
    /**
     * Existing connections stay open but drop all data for ever; new ones work. This happens when a
     * machine loses power and returns at another address, or when a router restarts.
     */
    FORGOTTEN
  }

  /** The purpose of a peer connection. Without TLS, its first bytes identify it. */
  enum Stream {
    CONTROL,
    ORDINARY,
    /** Artery's stream for large messages, which is unused while {@link #ENTRIES} is connected. */
    LARGE,
    HEARTBEATS,
    ENTRIES
  }

  /** A relayed connection: two sockets whose bytes are forwarded until {@code forgotten} is set. */
  private record RelayedConnection(
      int from,
      Socket sender,
      Socket receiver,
      ByteBuffer first,
      AtomicReference<Stream> stream,
      AtomicBoolean forgotten) {
    /**
     * Identifies the stream from its first bytes. One thread calls it with all the sender's data.
     */
    void note(byte[] bytes, int count) {
      if (stream.get() == null) {
        first.put(bytes, 0, Math.min(count, first.remaining()));
        boolean artery = first.position() > MAGIC_BYTES && first.get(MAGIC_BYTES - 1) == ARTERY;
        if (artery) {
          stream.set(Stream.values()[Math.floorMod(first.get(MAGIC_BYTES) - 1, 3)]);
        } else if (!first.hasRemaining()) {
          stream.set(first.get(LANE_AT) == 0 ? Stream.HEARTBEATS : Stream.ENTRIES);
        }
      }
    }

    void close() throws IOException {
      sender.close();
      receiver.close();
    }
  }

  private PeerRelay(ServerSocket listener, String scheme, InetSocketAddress target, int members) {
    this.listener = listener;
    this.scheme = scheme;
    this.target = target;
    this.links = new Link[members];
    Arrays.fill(links, Link.OPEN);
  }

  /** Listens on a free port for the member whose peer port is at {@code target}. */
  static PeerRelay open(URI target, int members) throws IOException {
    var listener = new ServerSocket(0, BACKLOG, InetAddress.getByName("127.0.0.1"));
    var address = new InetSocketAddress(target.getHost(), target.getPort());
    PeerRelay relay = new PeerRelay(listener, target.getScheme(), address, members);
    Thread.ofVirtual().start(relay::accept);
    return relay;
  }

  /** The address that this member has to send from. */
  static String addressOf(int member) {
    return "127.0.0." + (FIRST_ADDRESS + member);
  }

  /** Returns the relay's URL, which the member advertises as its peer URL. */
  URI url() {
    return URI.create(scheme + "://127.0.0.1:" + listener.getLocalPort());
  }

  /** Sets the state of the link from member {@code from}. */
  synchronized void set(int from, Link link) throws IOException {
    links[from] = link;
    for (RelayedConnection connection : List.copyOf(connections)) {
      if (connection.from() == from && link == Link.CUT) {
        connection.close();
      } else if (connection.from() == from && link == Link.FORGOTTEN) {
        connection.forgotten().set(true);
      }
    }
    notifyAll();
  }

  /** Applies {@link Link#FORGOTTEN} to one stream. Returns false if it has no live connection. */
  synchronized boolean forget(int from, Stream stream) {
    boolean found = false;
    for (RelayedConnection connection : connections) {
      if (connection.from() == from && connection.stream().get() == stream) {
        found |= connection.forgotten().compareAndSet(false, true);
      }
    }
    return found;
  }

  @Override
  public void close() throws IOException {
    listener.close();
    for (int from = 0; from < links.length; from++) {
      set(from, Link.CUT);
    }
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket sender = listener.accept();
        Thread.ofVirtual().start(() -> connect(sender));
      } catch (IOException closed) {
        return;
      }
    }
  }

  private void connect(Socket sender) {
    try (sender;
        Socket receiver = new Socket()) {
      int from = sender.getInetAddress().getAddress()[3] - FIRST_ADDRESS;
      RelayedConnection connection =
          new RelayedConnection(
              from,
              sender,
              receiver,
              ByteBuffer.allocate(LANE_AT + 1),
              new AtomicReference<>(),
              new AtomicBoolean());
      if (!admit(connection)) {
        return;
      }
      try {
        receiver.connect(target);
        receiver.setTcpNoDelay(true);
        sender.setTcpNoDelay(true);
        Thread back = Thread.ofVirtual().start(() -> pass(receiver, sender, connection));
        pass(sender, receiver, connection);
        back.join();
      } finally {
        remove(connection);
      }
    } catch (IOException refused) {
      return;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Copies bytes until either socket ends, then closes both. */
  private void pass(Socket source, Socket sink, RelayedConnection connection) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try (source;
        sink) {
      InputStream in = source.getInputStream();
      OutputStream out = sink.getOutputStream();
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        if (source == connection.sender()) {
          connection.note(buffer, read);
        }
        if (awaitNotStalled(connection) == Link.FAR) {
          Thread.sleep(FAR_MILLIS);
        }
        if (!connection.forgotten().get()) {
          out.write(buffer, 0, read);
        }
      }
    } catch (IOException closed) {
      return;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized boolean admit(RelayedConnection connection) {
    boolean admitted = !isMember(connection.from()) || links[connection.from()] != Link.CUT;
    if (admitted) {
      connections.add(connection);
    }
    return admitted;
  }

  private synchronized void remove(RelayedConnection connection) {
    connections.remove(connection);
  }

  private synchronized Link awaitNotStalled(RelayedConnection connection)
      throws InterruptedException {
    int from = connection.from();
    Stream stream = connection.stream().get();
    if (!isMember(from)) {
      return Link.OPEN;
    }
    while (links[from] == Link.STALLED
        || (links[from] == Link.NARROW && (stream == Stream.ENTRIES || stream == Stream.LARGE))) {
      wait();
    }
    return links[from];
  }

  /** Whether the sender is a member. HTTP requests to the peer port come from other addresses. */
  private boolean isMember(int from) {
    return from >= 0 && from < links.length;
  }
}
