package io.conclave.testkit.bench;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.CompactionRequest;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;

/**
 * Writes objects of 2 KB with Kubernetes' transactions at all members of a cluster, while the first
 * member serves a watch of them. One thread drives all connections, because the client shares the
 * cores with the servers. The connections take turns, so that even a single client uses all
 * members.
 */
final class TransactionLoad implements AutoCloseable {
  static final int VALUE_BYTES = 2000;
  static final int CLIENTS_MAX = 1000;

  private static final int OBJECTS = 2000;
  private static final int WRITES_PER_COMPACTION = 50_000;
  private static final int WINDOW_BYTES = 4 << 20;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final SplittableRandom random = new SplittableRandom();
  private final String directory = "/conclave-bench-v3/pods-" + Long.toHexString(random.nextLong());
  private final ByteBuffer scratch = ByteBuffer.allocateDirect(64 * 1024);
  private final List<Connection> connections = new ArrayList<>();
  private final Queue<Writer> idleWriters = new ArrayDeque<>();
  private final Queue<Version> idleObjects = new ArrayDeque<>();
  private final List<Target> members;
  private final Selector selector;
  private LatencyRecorder latencies = new LatencyRecorder();
  private int inFlight;
  private long writes;
  private long events;
  private long watchedRevision;
  private long writesAtCompaction;

  private record Version(String key, long revision) {}

  TransactionLoad(List<Target> members) throws IOException {
    this.members = List.copyOf(members);
    selector = Selector.open();
    for (int object = 0; object < OBJECTS; object++) {
      idleObjects.add(new Version(directory + "/workload-" + object, 0));
    }
  }

  /** Starts the watch, and opens and uses the connections for that many clients. */
  void connect(int clients) throws IOException {
    var watcher = new Watcher();
    watcher.connect();
    var create =
        new WatchCreateRequest().key(directory + "/").rangeEnd(directory + "0").prevKv(true);
    watcher.send(V3Messages.framed(new WatchRequest().createRequest(create)));
    while (watcher.calls.events() < 0) {
      poll();
    }
    while (idleWriters.size() < clients) {
      for (Target member : members) {
        var writer = new Writer(member);
        writer.connect();
        writer.write();
      }
      drain();
    }
  }

  /**
   * Keeps that many writes in flight. The rate counts the time until the watcher has all events.
   */
  LoadResult run(int clients, Duration length) throws IOException {
    latencies = new LatencyRecorder();
    long begun = System.nanoTime();
    do {
      while (inFlight < clients) {
        idleWriters.remove().write();
      }
      poll();
    } while (System.nanoTime() - begun < length.toNanos());
    drain();
    return new LoadResult(
        latencies.count() * 1e9 / (System.nanoTime() - begun),
        latencies,
        new LatencyRecorder(),
        Map.of());
  }

  /** Drops the history of the whole store once this load has added 100 MB to it. */
  void compactIfDue() throws IOException {
    if (writes - writesAtCompaction >= WRITES_PER_COMPACTION) {
      try (var client = new GrpcClient(members.getFirst().url(), TIMEOUT, WINDOW_BYTES)) {
        client.call(
            KvService.COMPACT, new CompactionRequest().revision(watchedRevision).physical(true));
      }
      writesAtCompaction = writes;
    }
  }

  /** Closes the connections, and deletes the objects. */
  @Override
  public void close() throws IOException {
    connections.forEach(connection -> connection.socket.close());
    selector.close();
    if (writes + inFlight > 0) {
      try (var client = new GrpcClient(members.getFirst().url(), TIMEOUT, WINDOW_BYTES)) {
        client.call(
            KvService.DELETE_RANGE,
            new DeleteRangeRequest().key(directory + "/").rangeEnd(directory + "0"));
      }
    }
  }

  private void drain() throws IOException {
    while (inFlight > 0 || events < writes) {
      poll();
    }
    if (events != writes) {
      throw new IOException("the watch had %d events for %d writes".formatted(events, writes));
    }
  }

  private void poll() throws IOException {
    if (selector.select(TIMEOUT.toMillis()) == 0) {
      throw new IOException(
          "the cluster of %s was silent for %d s"
              .formatted(members.getFirst().label(), TIMEOUT.toSeconds()));
    }
    for (SelectionKey key : selector.selectedKeys()) {
      var connection = (Connection) Objects.requireNonNull(key.attachment());
      try {
        connection.onReady(key);
      } catch (IOException | MalformedMessage e) {
        throw new IOException(connection.member.label() + ": " + e.getMessage(), e);
      }
    }
    selector.selectedKeys().clear();
  }

  private abstract class Connection {
    final Queue<Bytes> messages = new ArrayDeque<>();
    final Target member;
    final ClientConnection socket;
    final GrpcCalls calls;
    private boolean connected;

    Connection(Target member) {
      this.member = member;
      calls = new GrpcCalls(member, Optional.of(messages::add));
      socket = new ClientConnection(selector, member, this);
    }

    abstract void onBytes(boolean callEnded) throws IOException, MalformedMessage;

    void connect() throws IOException {
      connections.add(this);
      connected = socket.open();
      while (!connected) {
        poll();
      }
    }

    void send(ByteBuffer request) throws IOException {
      socket.send(calls.beginRequest(request));
    }

    void onReady(SelectionKey key) throws IOException, MalformedMessage {
      if (key.isConnectable()) {
        socket.finishConnect();
        connected = true;
      }
      if (key.isWritable()) {
        socket.flush();
      }
      if (key.isReadable()) {
        if (socket.read(scratch) < 0) {
          throw new IOException("the server closed the connection");
        }
        onBytes(calls.feed(scratch));
      }
    }
  }

  private final class Writer extends Connection {
    /** The key that is being written; empty between writes. */
    private String key = "";

    private long sentNanos;

    Writer(Target member) {
      super(member.calling(Workload.V3_TXN.grpcPath()));
    }

    void write() throws IOException {
      Version object = idleObjects.remove();
      byte[] value = new byte[VALUE_BYTES];
      random.nextBytes(value);
      key = object.key();
      inFlight++;
      sentNanos = System.nanoTime();
      send(
          V3Messages.framed(
              KubernetesClient.putIfUnchanged(key, object.revision(), Bytes.adopt(value))));
    }

    @Override
    void onBytes(boolean callEnded) throws IOException, MalformedMessage {
      if (!callEnded || key.isEmpty()) {
        return;
      }
      if (calls.failure().isPresent() || messages.size() != 1) {
        throw new IOException(
            "a transaction failed; check the server's log, permissions and quota");
      }
      var response = KvService.TXN.parseResponse(messages.remove());
      if (!response.succeeded()) {
        throw new IOException(key + " is not as it was last written");
      }
      latencies.record(System.nanoTime() - sentNanos);
      idleObjects.add(new Version(key, response.headerOrEmpty().revision()));
      idleWriters.add(this);
      key = "";
      inFlight--;
      writes++;
    }
  }

  private final class Watcher extends Connection {
    Watcher() {
      super(members.getFirst().calling(V3Messages.WATCH));
    }

    @Override
    void onBytes(boolean callEnded) throws IOException, MalformedMessage {
      if (callEnded) {
        throw new IOException("the watch ended");
      }
      while (!messages.isEmpty()) {
        check(WatchService.WATCH.parseResponse(messages.remove()));
      }
      if (calls.hasReplies()) {
        socket.send(calls.replies());
      }
    }

    private void check(WatchResponse response) throws IOException {
      if (response.canceled()) {
        throw new IOException("the watch was canceled: " + response.cancelReason());
      }
      if (response.created()) {
        calls.widenWindow(WINDOW_BYTES);
      }
      for (var event : response.events()) {
        long revision = event.kvOrEmpty().modRevision();
        if (revision <= watchedRevision) {
          throw new IOException(
              "the watch went from revision %d to %d".formatted(watchedRevision, revision));
        }
        watchedRevision = revision;
        events++;
      }
    }
  }
}
