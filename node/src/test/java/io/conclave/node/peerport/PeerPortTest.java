package io.conclave.node.peerport;

import static java.io.OutputStream.nullOutputStream;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.peer.Boot;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.Origin;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerEnvelopeCodec;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage;
import io.conclave.net.transport.EventLoops;
import io.conclave.node.peerport.PeerPort.ResetReason;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.waiting.Deadline;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Tag("slow")
@Order(1)
@Execution(ExecutionMode.CONCURRENT)
final class PeerPortTest {
  private static final byte[] ARTERY = {1, 'c', 'v', '1', 2};
  private static final byte[] STREAM = {
    1, 'c', 'v', '2', 0, 0, 0, 0, 0, 0, 0, 8, 0, 0, 0, 0, 0, 0, 0, 9
  };
  private static final byte[] FRAME = {1, 0, 0, 0, 5};
  private static final byte[] LARGE_STREAM = {1, 'c', 'v', '1', 3};
  private static final int LARGE = 2 << 20;

  /** Only the tests of these two limits have them. All others have limits of an hour. */
  private static final Duration FIRST_BYTES = Duration.ofMillis(500);

  private static final Duration SILENCE = Duration.ofSeconds(1);

  private static final int PATIENCE_MILLIS = 30_000;

  private final BlockingQueue<ResetReason> refused = new LinkedBlockingQueue<>();
  private final BlockingQueue<InetSocketAddress> closed = new LinkedBlockingQueue<>();
  private final BlockingQueue<Channel> http = new LinkedBlockingQueue<>();
  private final BlockingQueue<String> requests = new LinkedBlockingQueue<>();
  private final BlockingQueue<Map.Entry<PeerLane, PeerEnvelope>> messages =
      new LinkedBlockingQueue<>();
  private final List<AutoCloseable> resources = new ArrayList<>();
  private final AtomicLong aheadNanos = new AtomicLong();
  private Duration firstBytes = Duration.ofHours(1);
  private Duration silence = Duration.ofHours(1);
  private ServerSocket artery;
  private InetSocketAddress arteryAddress;
  private EventLoops loops;
  private PeerPort port;

  @BeforeEach
  void open() throws IOException {
    artery = keep(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
    artery.setSoTimeout(PATIENCE_MILLIS);
    arteryAddress = (InetSocketAddress) artery.getLocalSocketAddress();
    loops = keep(new EventLoops(true));
    port = openPort(8);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  @Test
  void ourMagicLeadsToArtery() throws Exception {
    Socket peer = connect(ARTERY);
    Socket accepted = keep(artery.accept());
    peer.getOutputStream().write(new byte[] {3, 0, 0, 0, 7, 8, 9});
    assertArrayEquals(
        new byte[] {1, 'c', 'v', '1', 2, 3, 0, 0, 0, 7, 8, 9},
        accepted.getInputStream().readNBytes(12));
  }

  @Test
  void anythingElseLeadsToHttpAndBack() throws Exception {
    Socket client = connect("GET /version HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    Channel served = await(http);
    client.shutdownOutput();
    assertEquals("GET /version HTTP/1.0\r\n\r\n", await(requests));
    served
        .writeAndFlush(Unpooled.copiedBuffer("late answer", StandardCharsets.US_ASCII))
        .addListener(ChannelFutureListener.CLOSE);
    assertEquals("late answer", new String(client.getInputStream().readAllBytes(), "US-ASCII"));
    awaitNoConnections();
  }

  @Test
  void messagesOfAMemberReachTheirLane() throws Exception {
    Socket peer = connect(STREAM);
    assertEquals(1, peer.getInputStream().read(), "it is told that they are taken");
    var origin = new Origin(7, new MemberId(1), new Incarnation(2, 3), new Boot(4, 5), 6);
    var sent =
        new PeerEnvelope(
            origin, new Boot(8, 9), 10, new PeerMessage.SnapshotGone(LogPosition.ORIGIN));
    byte[] envelope = PeerEnvelopeCodec.encode(sent).toArray();
    ByteBuffer frames = ByteBuffer.allocate(2 * (Integer.BYTES + 1 + envelope.length) + 5);
    frames.putInt(1 + envelope.length).put((byte) 0).put(envelope);
    frames.putInt(1).put((byte) 1); // none that can be read: it is dropped
    frames.putInt(1 + envelope.length).put((byte) 1).put(envelope);
    for (byte one : frames.array()) {
      peer.getOutputStream().write(one);
    }
    assertEquals(Map.entry(PeerLane.MEMBER, sent), await(messages));
    assertEquals(Map.entry(PeerLane.BULK, sent), await(messages));
    peer.getOutputStream().write(new byte[] {127, 0, 0, 0});
    assertReset(peer);
    assertEquals(ResetReason.FRAME_LENGTH, await(refused));
  }

  @Test
  void whoDoesNotKnowTheBootIsReset() throws Exception {
    byte[] another = STREAM.clone();
    another[another.length - 1]++;
    assertReset(connect(another));
    assertEquals(ResetReason.UNKNOWN_STREAM, await(refused));
  }

  @Test
  void aClaimOfOneGibibyteIsResetBeforeArterySeesIt() throws Exception {
    assertResetOnHeader(1 << 30);
  }

  @Test
  void aClaimNearTwoToThe31IsResetBeforeArterySeesIt() throws Exception {
    assertResetOnHeader(Integer.MAX_VALUE);
  }

  @Test
  void anUnknownStreamIsReset() throws Exception {
    Socket peer = connect(new byte[] {1, 'c', 'v', '1', 9});
    assertReset(peer);
    assertEquals(ResetReason.UNKNOWN_STREAM, await(refused));
  }

  @Test
  void garbageBehindTheFirstByteIsReset() throws Exception {
    Socket peer = connect(new byte[] {1, 'x', 'y', 'z'});
    assertReset(peer);
    assertEquals(ResetReason.WRONG_MAGIC, await(refused));
    assertEquals(1, port.refused(ResetReason.WRONG_MAGIC));
  }

  @Test
  void silenceIsReset() throws Exception {
    useShortLimits();
    long start = System.nanoTime();
    Socket peer = connect(new byte[0]);
    assertReset(peer);
    assertEquals(ResetReason.SILENT, await(refused));
    // Sockets wait in whole milliseconds.
    long least = FIRST_BYTES.minusMillis(2).toNanos();
    assertTrue(System.nanoTime() - start >= least, "too early");
  }

  @Test
  void aMagicThatTricklesInIsReset() throws Exception {
    useShortLimits();
    Socket peer = connectWithinLimit(new byte[] {1, 'c'});
    assertReset(peer);
    assertEquals(ResetReason.SILENT, await(refused));
  }

  @Test
  void anIdleArteryConnectionMayStay() throws Exception {
    useShortLimits();
    BlockingQueue<Socket> admitted = new LinkedBlockingQueue<>();
    Thread.ofVirtual().start(() -> acceptFirstFrame(admitted));
    Socket peer = connectWithinLimit(arteryWithFrame(FRAME.length));
    await(() -> !admitted.isEmpty() || !refused.isEmpty(), "the port decides");
    while (refused.poll() != null) { // this thread was too slow for the limit
      peer = connectWithinLimit(arteryWithFrame(FRAME.length));
      await(() -> !admitted.isEmpty() || !refused.isEmpty(), "the port decides");
    }
    Socket accepted = keep(await(admitted));
    accepted.setSoTimeout((int) SILENCE.plus(FIRST_BYTES).toMillis());
    assertThrows(SocketTimeoutException.class, () -> accepted.getInputStream().read());
    accepted.setSoTimeout(PATIENCE_MILLIS);
    peer.getOutputStream().write(FRAME);
    assertArrayEquals(FRAME, accepted.getInputStream().readNBytes(5));
  }

  @Test
  void anArteryConnectionWithoutAWholeFrameIsReset() throws Exception {
    useShortLimits();
    Socket silent = connectWithinLimit(ARTERY);
    Socket cutShort = connectWithinLimit(arteryWithFrame(FRAME.length - 1));
    assertReset(silent);
    assertReset(cutShort);
    assertEquals(ResetReason.SILENT, await(refused));
    assertEquals(ResetReason.SILENT, await(refused));
    awaitNoConnections();
  }

  @Test
  void whoHasBeenSilentGivesWayToANewcomer() throws Exception {
    port.close();
    port = openPort(8, 1, new Recorder());
    Socket idle = connect(ARTERY);
    idle.getOutputStream().write(FRAME);
    keep(artery.accept()).getInputStream().readNBytes(10);
    assertReset(connect(ARTERY));
    assertEquals(ResetReason.TOO_MANY_CONNECTIONS, await(refused));
    aheadNanos.set(silence.toNanos());
    connect(ARTERY);
    assertArrayEquals(ARTERY, keep(artery.accept()).getInputStream().readNBytes(ARTERY.length));
    assertReset(idle);
    assertEquals(1, port.refused(ResetReason.GAVE_WAY));
    assertEquals(1, port.arteryConnections());
  }

  @Test
  void theEndOfAnArteryConnectionIsTold() throws Exception {
    Socket peer = connect(ARTERY);
    Socket accepted = keep(artery.accept());
    peer.close();
    assertEquals(peer.getLocalPort(), await(closed).getPort());
    assertEquals(5, accepted.getInputStream().readAllBytes().length);
    awaitNoConnections();
  }

  @Test
  void anEndOnArterysSideClosesBoth() throws Exception {
    Socket peer = connect(ARTERY);
    Socket accepted = keep(artery.accept());
    accepted.getInputStream().readNBytes(5);
    accepted.close();
    assertReset(peer);
    assertEquals(peer.getLocalPort(), await(closed).getPort());
  }

  @Test
  void aProtocolThatIsNotThereIsReset() throws Exception {
    // A closed port could go to a test that runs meanwhile. This one is taken, but refuses.
    Socket taken = keep(new Socket());
    taken.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    arteryAddress = (InetSocketAddress) taken.getLocalSocketAddress();
    port.close();
    port = openPort(8);
    assertReset(connect(ARTERY));
    assertEquals(ResetReason.NO_TARGET, await(refused));
  }

  @Test
  void oneHttpConnectionTooManyEndsTheMostSilentAndNoneOfArterys() throws Exception {
    port.close();
    port = openPort(1);
    Socket member = connect(ARTERY);
    Socket accepted = keep(artery.accept());
    Socket first = connect("GET".getBytes(StandardCharsets.US_ASCII));
    await(http);
    Socket second = connect("GET".getBytes(StandardCharsets.US_ASCII));
    await(http);
    assertReset(first);
    keep(
        new Socket(
            port.addresses().getFirst().getAddress(), port.addresses().getFirst().getPort()));
    assertReset(second);
    assertEquals(2, port.refused(ResetReason.GAVE_WAY));
    member.getOutputStream().write(FRAME);
    assertEquals(10, accepted.getInputStream().readNBytes(10).length);
  }

  @Test
  void nothingOfAnOrdinaryFrameReachesArteryBeforeItsEnd() throws Exception {
    Socket stranger = connect(ARTERY);
    Socket accepted = keep(artery.accept());
    stranger.getOutputStream().write(frame(60_000), 0, 50_000);
    stranger.shutdownOutput();
    assertArrayEquals(ARTERY, accepted.getInputStream().readAllBytes());
  }

  @Test
  void unfinishedFramesOfStrangersMakeRoomForAMembers() throws Exception {
    BlockingQueue<Long> received = new LinkedBlockingQueue<>();
    Thread.ofVirtual().start(() -> countEach(artery, received));
    byte[] frame = frame(LARGE);
    for (int i = 0; i < 6; i++) {
      Socket stranger = connect(LARGE_STREAM);
      stranger.getOutputStream().write(FRAME);
      stranger.getOutputStream().write(frame, 0, LARGE - 10);
    }
    await(() -> port.refused(ResetReason.UNFINISHED_FRAMES) == 4, "two have room");
    Socket member = connect(LARGE_STREAM);
    member.getOutputStream().write(frame);
    member.shutdownOutput();
    long whole = LARGE_STREAM.length + frame.length;
    for (long bytes = 0; bytes != whole; bytes = await(received)) {}
    assertEquals(5, port.refused(ResetReason.UNFINISHED_FRAMES));
  }

  @Test
  void aFailureInAnArteryConnectionGivesItsSlotBack() throws Exception {
    port.close();
    port = openPort(8, 1, failingOn(ResetReason.UNKNOWN_STREAM));
    Socket stranger = connect(new byte[] {1, 'c', 'v', '1', 9});
    keep(artery.accept());
    assertReset(stranger);
    assertEquals(stranger.getLocalPort(), await(closed).getPort());
    awaitNoConnections();
    connect(ARTERY);
    assertArrayEquals(ARTERY, keep(artery.accept()).getInputStream().readNBytes(ARTERY.length));
  }

  @Test
  void aPortInUseIsNamedInEtcdsWords() {
    InetSocketAddress taken = port.addresses().getFirst();
    var unavailable =
        assertThrows(
            AddressUnavailable.class,
            () -> PeerPort.open(loops, plain(taken), targets(), limits(1), new Recorder()));
    assertEquals(
        "listen tcp 127.0.0.1:" + taken.getPort() + ": bind: address already in use",
        unavailable.getMessage());
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
  void itListensOnAllAddressesOrOnNone() throws Exception {
    InetSocketAddress taken = port.addresses().getFirst();
    InetSocketAddress first = new InetSocketAddress("127.0.0.2", taken.getPort());
    assertThrows(
        AddressUnavailable.class,
        () -> PeerPort.open(loops, plain(first, taken), targets(), limits(1), new Recorder()));
    keep(PeerPort.open(loops, plain(first), targets(), limits(1), new Recorder()));
  }

  @Test
  void closingResetsEverything() throws Exception {
    Socket peer = connect(ARTERY);
    keep(artery.accept());
    port.close();
    assertReset(peer);
    awaitNoConnections();
    assertTrue(closed.isEmpty(), "nobody needs to be told of our own end");
  }

  /** Accepts connections as Artery would, until one of them brings a whole frame. */
  private void acceptFirstFrame(BlockingQueue<Socket> admitted) {
    int length = ARTERY.length + FRAME.length;
    while (admitted.isEmpty() && !artery.isClosed()) {
      try {
        Socket accepted = artery.accept();
        if (accepted.getInputStream().readNBytes(length).length == length) {
          admitted.add(accepted);
        } else {
          accepted.close();
        }
      } catch (IOException reset) {
        // The test connects again.
      }
    }
  }

  /** Notes for each connection how many bytes it brought. */
  private static void countEach(ServerSocket server, BlockingQueue<Long> received) {
    while (!server.isClosed()) {
      try {
        Socket accepted = server.accept();
        Thread.ofVirtual()
            .start(() -> {
              try (accepted) {
                received.add(accepted.getInputStream().transferTo(nullOutputStream()));
              } catch (IOException reset) {
                // A connection that was reset is not counted.
              }
            });
      } catch (IOException closed) {
        return;
      }
    }
  }

  private static byte[] frame(int length) {
    ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + length).order(ByteOrder.LITTLE_ENDIAN);
    return frame.putInt(length).array();
  }

  private void assertResetOnHeader(int length) throws Exception {
    Socket stranger = connect(ARTERY);
    Socket accepted = keep(artery.accept());
    assertArrayEquals(ARTERY, accepted.getInputStream().readNBytes(ARTERY.length));
    stranger
        .getOutputStream()
        .write(ByteBuffer.allocate(4).order(ByteOrder.LITTLE_ENDIAN).putInt(length).array());
    assertReset(stranger);
    assertEquals(ResetReason.FRAME_LENGTH, await(refused));
    assertEquals(-1, accepted.getInputStream().read(), "nothing of the frame came through");
  }

  private PeerPort openPort(int httpConnectionsMax) throws IOException {
    return openPort(httpConnectionsMax, 8, new Recorder());
  }

  private PeerPort openPort(
      int httpConnectionsMax, int memberConnectionsMax, PeerPort.Events events) throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    PeerPort.Limits limits = limits(httpConnectionsMax, memberConnectionsMax);
    return keep(
        PeerPort.open(
            loops,
            plain(address),
            targets(),
            limits,
            events,
            () -> System.nanoTime() + aheadNanos.get()));
  }

  private static List<PeerPort.Listen> plain(InetSocketAddress... addresses) {
    return Stream.of(addresses).map(address -> new PeerPort.Listen(address, false)).toList();
  }

  private PeerPort.Targets targets() {
    return new PeerPort.Targets(
        arteryAddress,
        this::serve,
        new PeerPort.Messages() {
          @Override
          public boolean isFor(long counter, long nonce) {
            return counter == 8 && nonce == 9;
          }

          @Override
          public void receive(PeerLane lane, PeerEnvelope message) {
            messages.add(Map.entry(lane, message));
          }
        },
        Optional.empty());
  }

  private void serve(Channel client) {
    client
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object message) {
                requests.add(((ByteBuf) message).toString(StandardCharsets.US_ASCII));
                ReferenceCountUtil.release(message);
              }
            });
    http.add(client);
  }

  private PeerPort.Limits limits(int httpConnectionsMax) {
    return limits(httpConnectionsMax, 8);
  }

  private PeerPort.Limits limits(int httpConnectionsMax, int memberConnectionsMax) {
    return new PeerPort.Limits(
        httpConnectionsMax,
        memberConnectionsMax,
        firstBytes,
        silence,
        new FrameGuard.Limits(256 << 10, LARGE),
        2 * LARGE);
  }

  /** Returns a listener that throws, to simulate a bug in the port's owner. */
  private PeerPort.Events failingOn(ResetReason bad) {
    return new PeerPort.Events() {
      @Override
      public void memberConnectionClosed(InetSocketAddress remote) {
        closed.add(remote);
      }

      @Override
      public void refused(InetSocketAddress remote, ResetReason why) {
        if (why == bad) {
          throw new IllegalStateException("a bug");
        }
      }
    };
  }

  private void useShortLimits() throws IOException {
    port.close();
    firstBytes = FIRST_BYTES;
    silence = SILENCE;
    port = openPort(8);
  }

  /** On a slow machine the port may reset the connection even before these bytes are sent. */
  private Socket connectWithinLimit(byte[] first) throws IOException {
    Socket socket = connect(new byte[0]);
    try {
      socket.getOutputStream().write(first);
    } catch (SocketException reset) {
      // The caller sees the reset when it reads.
    }
    return socket;
  }

  private static byte[] arteryWithFrame(int frameBytes) {
    return ByteBuffer.allocate(ARTERY.length + frameBytes)
        .put(ARTERY)
        .put(FRAME, 0, frameBytes)
        .array();
  }

  private Socket connect(byte[] first) throws IOException {
    InetSocketAddress address = port.addresses().getFirst();
    Socket socket = keep(new Socket(address.getAddress(), address.getPort()));
    socket.setSoTimeout(PATIENCE_MILLIS);
    socket.getOutputStream().write(first);
    return socket;
  }

  private <T extends AutoCloseable> T keep(T resource) {
    resources.add(resource);
    return resource;
  }

  private void awaitNoConnections() {
    await(() -> port.connections() + port.arteryConnections() == 0, "no connection is open");
  }

  private static void await(BooleanSupplier fact, String text) {
    Deadline.after(Duration.ofMillis(PATIENCE_MILLIS)).await(text, fact::getAsBoolean);
  }

  private static void assertReset(Socket socket) {
    assertThrows(
        SocketException.class,
        () -> {
          if (socket.getInputStream().read() == -1) {
            throw new SocketException("ended");
          }
        });
  }

  private static <T> T await(BlockingQueue<T> queue) throws InterruptedException {
    T next = queue.poll(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    assertTrue(next != null, "nothing came");
    return next;
  }

  private final class Recorder implements PeerPort.Events {
    @Override
    public void memberConnectionClosed(InetSocketAddress remote) {
      closed.add(remote);
    }

    @Override
    public void refused(InetSocketAddress remote, ResetReason why) {
      refused.add(why);
    }
  }
}
