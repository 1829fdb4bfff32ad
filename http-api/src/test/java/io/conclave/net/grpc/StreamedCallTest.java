package io.conclave.net.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.metrics.GrpcMetrics;
import io.conclave.net.clients.ClientConnection;
import io.conclave.net.clients.ClientTable;
import io.conclave.net.clients.ClientTracking;
import io.conclave.net.clients.Limit;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.transport.EventLoops;
import io.conclave.net.wire.Connections;
import io.conclave.net.wire.Http2Limits;
import io.conclave.net.wire.Http2Setup;
import io.conclave.net.wire.TransferBudget;
import io.conclave.reading.ReadThreads;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http2.Http2Settings;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests bidirectional streams, with a service that counts down from the number in the request. */
final class StreamedCallTest {
  private static final int LARGE = 20 << 10;
  private static final int ALL_ANSWERS = 1 << 20;

  /** A count whose first response is larger than the whole budget for responses. */
  private static final long TOO_LARGE = Integer.MAX_VALUE;

  private final EventLoops loops = new EventLoops(true);
  private final AtomicInteger asked = new AtomicInteger();
  private final AtomicBoolean hasLeader = new AtomicBoolean(true);
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile int answerBytes = LARGE;
  private final CompletableFuture<Channel> accepted = new CompletableFuture<>();
  private volatile Runnable whenAsked = () -> {};
  private final Connections connections =
      new Connections(new TransferBudget(1, Duration.ZERO, System::nanoTime), 1, false);
  private GrpcServer server;
  private int port;
  private GrpcClient client;

  @BeforeEach
  void start() throws Exception {
    Duration minute = Duration.ofMinutes(1);
    ResponseBudget answers = new ResponseBudget(ALL_ANSWERS, minute);
    server =
        new GrpcServer(
            new Counting(),
            new ClientTable(System::nanoTime).newLimit(Limit.CALLS, GrpcServer.CALLS_MAX),
            new GrpcServer.Limits(1 << 20, ReadLimits.VALUES_MAX),
            new TransferBudget(1 << 20, minute, System::nanoTime),
            new LongResponses(answers, () -> KeySpace.initial(1), 1 << 20, new ReadThreads(2)),
            new CallCounters(new GrpcMetrics(new PrometheusRegistry()), false),
            hasLeader::get,
            new ClientMoves(Optional::empty));
    var limits = new Http2Limits(Http2Limits.STREAMS_MAX, minute, minute, Duration.ofMinutes(10));
    var setup =
        new Http2Setup(
            limits,
            connections,
            new ClientConnection(ClientTracking.withoutUsers(), InetAddress.getLoopbackAddress()),
            Optional::empty,
            () -> true);
    Channel listener =
        loops
            .listen(
                new InetSocketAddress("127.0.0.1", 0),
                16,
                connection -> {
                  accepted.complete(connection);
                  connections.addHttp2(connection);
                  server.accept(connection, setup);
                })
            .toCompletableFuture()
            .get();
    port = ((InetSocketAddress) listener.localAddress()).getPort();
    client = new GrpcClient(port);
  }

  @AfterEach
  void stop() {
    client.close();
    loops.close();
  }

  private final class Counting implements Calls {
    @Override
    public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
      throw new AssertionError(call);
    }

    @Override
    public StreamedCall open(Rpc<?, ?> call, Credentials from, Runnable wakeUp) {
      return new StreamedCall() {
        private long left;
        private boolean over;

        @Override
        public void receive(Message request) {
          left = ((WatchRequest) request).cancelRequest().orElseThrow().watchId();
          over = left < 0;
        }

        @Override
        public void clientEnds() {
          CompletableFuture.runAsync(() -> {
            over = true;
            wakeUp.run();
          });
        }

        @Override
        public Optional<Message> next() {
          if (left <= 0) {
            return Optional.empty();
          }
          asked.incrementAndGet();
          whenAsked.run();
          int bytes = left == TOO_LARGE ? 2 * ALL_ANSWERS : answerBytes;
          return Optional.of(
              new WatchResponse().watchId(left--).cancelReason(Bytes.adopt(new byte[bytes])));
        }

        @Override
        public void takeBack() {
          left++;
        }

        @Override
        public Optional<Status> end() {
          return over ? Optional.of(new Status(Code.OK, "")) : Optional.empty();
        }

        @Override
        public void close() {
          closed.countDown();
        }
      };
    }
  }

  private static WatchRequest count(long from) {
    return new WatchRequest().cancelRequest(new WatchCancelRequest().watchId(from));
  }

  @Test
  void bothSidesGoOnUntilTheClientIsDone() throws Exception {
    var stream = client.open(WatchService.WATCH);
    for (int from : new int[] {2, 1}) {
      stream.send(count(from));
      for (long each = from; each > 0; each--) {
        assertEquals(each, stream.next().watchId());
      }
    }
    stream.end();
    assertEquals("0", stream.status());
    assertTrue(closed.await(20, TimeUnit.SECONDS));
  }

  @Test
  void theServiceMayEndIt() throws Exception {
    var stream = client.open(WatchService.WATCH);
    stream.send(count(-1));
    assertEquals("0", stream.status());
  }

  /** For a client that does not read, only the first messages are buffered, and none is lost. */
  @Test
  void theServiceIsAskedOnlyWhileTheClientReads() throws Exception {
    int all = 1_000;
    var stream = client.open(WatchService.WATCH);
    stream.read(false);
    stream.send(count(all));
    try (var other = new GrpcClient(port)) {
      var reader = other.open(WatchService.WATCH);
      reader.send(count(all));
      for (long each = all; each > 0; each--) {
        assertEquals(each, reader.next().watchId());
      }
    }
    int unread = asked.get() - all;
    assertTrue(unread < 50, "messages for somebody who does not read: " + unread);
    assertFalse(stream.hasNext());
    stream.read(true);
    for (long each = all; each > 0; each--) {
      assertEquals(each, stream.next().watchId());
    }
  }

  /** Each short message takes far more memory than its length. */
  @Test
  void oneShortMessageWaitsForAClientWithoutAWindow() throws Exception {
    answerBytes = 1;
    var settings = Http2Settings.defaultSettings().initialWindowSize(0);
    try (var stalled = new GrpcClient(port, settings)) {
      stalled.open(WatchService.WATCH).send(count(10_000));
      var behind = stalled.open(WatchService.WATCH);
      behind.send(count(TOO_LARGE));
      assertTrue(behind.status().startsWith("8 "));
      assertEquals(2, asked.get(), "one for each");
    }
  }

  /** Otherwise the response would wait for memory for ever. */
  @Test
  void anAnswerThatNeverHasRoomEndsIt() throws Exception {
    var stream = client.open(WatchService.WATCH);
    stream.send(count(TOO_LARGE));
    assertTrue(stream.status().startsWith("8 etcdserver: the response needs 2 MiB"));
  }

  /** Some clients open a stream for each watch. */
  @Test
  @Tag("gate")
  void oneConnectionHasThousands() throws Exception {
    List<GrpcStream<WatchResponse>> streams = new ArrayList<>();
    for (int i = 0; i < 2_000; i++) {
      streams.add(client.open(WatchService.WATCH));
    }
    for (var stream : streams.reversed()) {
      stream.send(count(1));
      assertEquals(1, stream.next().watchId());
    }
  }

  /** A watch from the past may have the whole history to look through. */
  @Test
  void othersHaveTheirTurnsBetweenTheCallsOfOneConnection() throws Exception {
    int calls = 20;
    answerBytes = 1;
    var askedBeforeOthers = new CompletableFuture<Integer>();
    var allSent = new CompletableFuture<Void>();
    List<GrpcStream<WatchResponse>> streams = new ArrayList<>();
    for (int i = 0; i < calls; i++) {
      streams.add(client.open(WatchService.WATCH));
    }
    streams.getFirst().send(count(1));
    streams.getFirst().next();
    EventLoop loop = accepted.join().eventLoop();
    loop.execute(allSent::join);
    whenAsked =
        () -> {
          loop.execute(() -> askedBeforeOthers.complete(asked.get() - 1));
          LockSupport.parkNanos(2 * EventLoops.TASKS_NANOS_MAX);
        };
    try {
      for (var stream : streams) {
        stream.send(count(1));
      }
      client.open(WatchService.WATCH); // waits for the client's thread
    } finally {
      allSent.complete(null);
    }
    for (var stream : streams) {
      assertEquals(1, stream.next().watchId());
    }
    assertTrue(askedBeforeOthers.get() < calls / 2, "in a row: " + askedBeforeOthers.get());
  }

  @Test
  void aServiceThatFailsEndsIt() throws Exception {
    whenAsked =
        () -> {
          throw new IllegalStateException("planted");
        };
    var stream = client.open(WatchService.WATCH);
    stream.send(count(1));
    assertEquals("13 etcdserver: java.lang.IllegalStateException: planted", stream.status());
  }

  @Test
  void aClientThatGoesEndsIt() throws Exception {
    var stream = client.open(WatchService.WATCH);
    stream.send(count(1));
    stream.next();
    stream.close();
    assertTrue(closed.await(20, TimeUnit.SECONDS));
  }

  /** A member that is cut off would send no more events, and its clients would not notice. */
  @Test
  void aStreamThatNeedsALeaderEndsWithoutOne() throws Exception {
    var other = client.open(WatchService.WATCH);
    client.setHeader("hasleader", "true");
    var stream = client.open(WatchService.WATCH);
    stream.send(count(1));
    stream.next();
    hasLeader.set(false);
    server.sweep();
    server.sweep();
    stream.send(count(1));
    stream.next();
    server.sweep();
    assertEquals("14 etcdserver: no leader", stream.status());
    assertEquals("14 etcdserver: no leader", client.open(WatchService.WATCH).status());
    other.send(count(1));
    other.next();
  }

  /** A stream gets none of the minutes of grace that other calls have. */
  @Test
  void aServerThatStopsEndsIt() throws Exception {
    var stream = client.open(WatchService.WATCH);
    stream.send(count(1));
    stream.next();
    connections.drain();
    assertEquals("14 etcdserver: server stopped", stream.status());
    assertTrue(client.closed().await(20, TimeUnit.SECONDS));
  }
}
