package io.conclave.junit;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

/**
 * Forwards the connections of clients to one member. It lets a test stall them as a cut cable does,
 * and reset them as the death of a process does.
 */
final class ClientRelay {
  private static final int BACKLOG = 1024;
  private static final int BUFFER_BYTES = 16 * 1024;

  private final InetSocketAddress address;
  private final InetSocketAddress member;
  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();

  /** One future for each stall. Bytes are forwarded only while there is none. */
  private final Set<CompletableFuture<Void>> stalls = ConcurrentHashMap.newKeySet();

  private Listener listenerOrNull;

  private record Listener(ServerSocket socket, CompletableFuture<Void> ended) {}

  ClientRelay(InetSocketAddress address, InetSocketAddress member) {
    this.address = address;
    this.member = member;
  }

  /** Starts to accept connections. */
  synchronized void listen() {
    try {
      var listener = new Listener(new ServerSocket(), new CompletableFuture<>());
      try {
        listener.socket().setReuseAddress(true);
        listener.socket().bind(address, BACKLOG);
      } catch (IOException e) {
        listener.socket().close();
        throw e;
      }
      startThread(() -> accept(listener));
      listenerOrNull = listener;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot listen on " + address + ": " + e.getMessage(), e);
    }
  }

  /** Refuses new connections. Open ones last until the member or the client closes them. */
  synchronized void stopListening() {
    if (listenerOrNull != null) {
      try {
        listenerOrNull.socket().close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      listenerOrNull.ended().join(); // the port stays bound until its thread has left accept()
      listenerOrNull = null;
    }
  }

  /** Refuses new connections, and resets the open ones. */
  void reset() {
    stopListening();
    connections.forEach(Connection::reset);
  }

  /**
   * Holds back all bytes in both directions, also of new connections, until the fault is closed.
   */
  Fault stall() {
    var stall = new CompletableFuture<Void>();
    stalls.add(stall);
    return () -> end(stall);
  }

  void endStalls() {
    stalls.forEach(this::end);
  }

  private void end(CompletableFuture<Void> stall) {
    stalls.remove(stall);
    stall.complete(null);
  }

  private void awaitEndOfStalls() {
    while (!stalls.isEmpty()) {
      stalls.forEach(CompletableFuture::join);
    }
  }

  private void accept(Listener listener) {
    while (!listener.socket().isClosed()) {
      try {
        var connection = new Connection(listener.socket().accept());
        connections.add(connection);
        startThread(connection::run);
      } catch (IOException closedOrOutOfDescriptors) {
        LockSupport.parkNanos(1_000_000);
      }
    }
    listener.ended().complete(null);
  }

  /** A virtual thread would not run while the code under test pins all carrier threads. */
  private static Thread startThread(Runnable work) {
    return Thread.ofPlatform().daemon().name("conclave-relay").start(work);
  }

  private final class Connection {
    private final Socket client;
    private final Socket server = new Socket(Proxy.NO_PROXY);

    private Connection(Socket client) {
      this.client = client;
    }

    private void run() {
      try (client;
          server) {
        awaitEndOfStalls();
        server.connect(member);
        Thread responses = startThread(() -> forward(server, client));
        forward(client, server);
        responses.join();
      } catch (IOException | InterruptedException memberIsGone) {
        // Both sockets are closed now, which the client notices.
      } finally {
        connections.remove(this);
      }
    }

    private void forward(Socket from, Socket to) {
      try {
        to.setTcpNoDelay(true);
        InputStream in = from.getInputStream();
        OutputStream out = to.getOutputStream();
        byte[] buffer = new byte[BUFFER_BYTES];
        for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
          awaitEndOfStalls();
          out.write(buffer, 0, count);
        }
        awaitEndOfStalls();
        to.shutdownOutput();
      } catch (IOException broken) {
        awaitEndOfStalls();
        reset();
      }
    }

    private void reset() {
      for (Socket socket : List.of(client, server)) {
        try (socket) {
          socket.setSoLinger(true, 0);
        } catch (IOException alreadyClosed) {
          // There is nothing left to reset.
        }
      }
    }
  }
}
