package io.conclave.node.peerport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.peer.Boot;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.Origin;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerEnvelopeCodec;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage;
import io.conclave.metrics.PeerMetrics.Traffic;
import io.conclave.net.tls.TlsFiles;
import io.conclave.net.tls.TlsPolicy;
import io.conclave.net.transport.EventLoops;
import io.conclave.node.peerport.PeerPort.ResetReason;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.waiting.Deadline;
import io.netty.channel.Channel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Needs(Program.ANY_OPENSSL)
final class MessageStreamsTest {
  private static final long PATIENCE_SECONDS = 60;
  private static final Boot BOOT = new Boot(8, 9);
  private static final InetAddress HERE = InetAddress.getLoopbackAddress();

  @TempDir private static Path directory;

  private final BlockingQueue<Double> roundTrips = new LinkedBlockingQueue<>();
  private final Traffic traffic = new Traffic(roundTrips::add);
  private final EventLoops loops = new EventLoops(true);
  private final List<AutoCloseable> opened = new ArrayList<>(List.of(loops));
  private final BlockingQueue<Map.Entry<PeerLane, PeerEnvelope>> received =
      new LinkedBlockingQueue<>();

  @BeforeAll
  static void makeCertificates() throws Exception {
    PeerCertificates.make(directory, "ours", "--member", "m1=127.0.0.1", "--client", "alice");
    PeerCertificates.make(directory, "strangers", "--member", "m1=127.0.0.1");
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable one : opened.reversed()) {
      one.close();
    }
  }

  private <T extends AutoCloseable> T keep(T resource) {
    opened.add(resource);
    return resource;
  }

  @Test
  void messagesArriveInTheirOrderOnTheirLane() throws Exception {
    PeerPort port = port(Optional.empty());
    MessageStreams streams = new MessageStreams(new PeerRoutes(), loops, Optional.empty(), "");
    assertArrive(streams, port);
  }

  @Test
  void theSenderCountsItsBytesAndMeasuresTheRoundTrip() throws Exception {
    String address = address(port(Optional.empty()));
    MessageStreams streams = new MessageStreams(new PeerRoutes(), loops, Optional.empty(), "");
    streams.connect(address, BOOT, traffic);
    await(() -> streams.send(address, PeerLane.MEMBER, message(1)));
    assertEquals(PeerEnvelopeCodec.encode(message(1)).length(), traffic.sentBytes().sum());
    await(() -> streams.send(address, PeerLane.MEMBER, message(2)) && !roundTrips.isEmpty());
    assertTrue(roundTrips.remove() > 0);
  }

  /** From release 1.4.0 on, members on different hosts send pings that fill a packet. */
  @Test
  void aPaddedPingKeepsItsBytesAndGetsAPong() throws Exception {
    String greeting = "01637632" + "0000000000000008" + "0000000000000009";
    String ping = "00000579" + "ff" + "00".repeat(1400);
    try (var peer = new Socket(HERE, port(Optional.empty()).addresses().getFirst().getPort())) {
      peer.setSoTimeout((int) TimeUnit.SECONDS.toMillis(PATIENCE_SECONDS));
      peer.getOutputStream().write(HexFormat.of().parseHex(greeting));
      assertEquals(1, peer.getInputStream().read());
      peer.getOutputStream().write(HexFormat.of().parseHex(ping));
      int response = peer.getInputStream().read();
      while (response == 1) { // a further acknowledgement
        response = peer.getInputStream().read();
      }
      assertEquals(2, response);
    }
  }

  @Test
  void theyArriveOnNewConnectionsWhenTheOldOnesHaveEnded() throws Exception {
    PeerPort port = port(Optional.empty());
    String address = address(port);
    MessageStreams streams = new MessageStreams(new PeerRoutes(), loops, Optional.empty(), "");
    assertArrive(streams, port);
    streams.reconnect(address);
    assertArrive(streams, port);
    port.close();
    await(() -> !streams.send(address, PeerLane.MEMBER, message(0)));
    received.clear();
    InetSocketAddress same = port.addresses().getFirst();
    assertArrive(streams, port(same, Optional.empty()));
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
  void membersWithCertificatesHearEachOtherAndNobodyElse() throws Exception {
    PeerPort port = port(Optional.of(tls("ours/m1")));
    assertArrive(
        new MessageStreams(new PeerRoutes(), loops, Optional.of(tls("ours/m1")), "127.0.0.3"),
        port);
    for (String stranger : List.of("strangers/m1", "ours/alice")) {
      long before = port.refused(ResetReason.TLS);
      MessageStreams streams =
          new MessageStreams(new PeerRoutes(), loops, Optional.of(tls(stranger)), "");
      streams.connect(address(port), BOOT, traffic);
      assertFalse(streams.send(address(port), PeerLane.MEMBER, message(0)));
      await(() -> port.refused(ResetReason.TLS) > before);
      assertFalse(streams.send(address(port), PeerLane.MEMBER, message(0)));
    }
    assertTrue(received.isEmpty());
  }

  /** The peer stops responding, as when the network has dropped the connection's state. */
  @Test
  @Tag("gate")
  void aConnectionThatLeadsNowhereIsGivenUp() throws Exception {
    try (ServerSocket frozen = new ServerSocket(0, 1, HERE)) {
      frozen.setSoTimeout((int) TimeUnit.SECONDS.toMillis(PATIENCE_SECONDS));
      MessageStreams streams = new MessageStreams(new PeerRoutes(), loops, Optional.empty(), "");
      String address = "127.0.0.1:" + frozen.getLocalPort();
      streams.connect(address, BOOT, traffic);
      assertFalse(streams.send(address, PeerLane.MEMBER, message(1)));
      Socket accepted = keep(frozen.accept());
      assertEquals(20, accepted.getInputStream().readNBytes(20).length);
      accepted.getOutputStream().write(1);
      await(() -> streams.send(address, PeerLane.MEMBER, message(1)));
      await(() -> !streams.send(address, PeerLane.MEMBER, message(1)));
      frozen.setSoTimeout(100);
      await(() -> {
        streams.send(address, PeerLane.MEMBER, message(1));
        try {
          return keep(frozen.accept()).isConnected();
        } catch (SocketTimeoutException notYet) {
          return false;
        }
      });
    }
  }

  /** A peer that refuses the stream is left alone for a while. */
  @Test
  @Tag("gate")
  void arteryCarriesTheMessagesIfThePeerRefusesTheStream() throws Exception {
    try (ServerSocket earlier = new ServerSocket(0, 1, HERE)) {
      MessageStreams streams = new MessageStreams(new PeerRoutes(), loops, Optional.empty(), "");
      String address = "127.0.0.1:" + earlier.getLocalPort();
      streams.connect(address, BOOT, traffic);
      assertFalse(streams.send(address, PeerLane.BULK, message(1)));
      earlier.setSoTimeout((int) TimeUnit.SECONDS.toMillis(PATIENCE_SECONDS));
      earlier.accept().close();
      earlier.setSoTimeout(2000);
      assertThrows(
          SocketTimeoutException.class,
          () -> {
            while (!streams.send(address, PeerLane.BULK, message(1))) {
              earlier.accept();
            }
          });
    }
  }

  @Test
  @Tag("gate")
  void aStreamMustComeFromAnAddressInItsCertificate() throws Exception {
    PeerCertificates.make(directory, "hosts", "--member", "m1");
    PeerCertificates.makeFor(directory.resolve("hosts"), "far", "IP:127.0.0.99");
    PeerCertificates.makeFor(directory.resolve("hosts"), "named", "DNS:localhost");
    PeerPort strict = port(Optional.of(tls("hosts/m1", true, "revoked.crl")));
    var far = new MessageStreams(new PeerRoutes(), loops, Optional.of(tls("hosts/far")), "");
    far.connect(address(strict), BOOT, traffic);
    await(() -> {
      assertFalse(far.send(address(strict), PeerLane.BULK, message(1)));
      return strict.refused(ResetReason.TLS) > 0;
    });
    assertArrive(
        new MessageStreams(new PeerRoutes(), loops, Optional.of(tls("hosts/named")), ""), strict);
    assertArrive(far, port(Optional.of(tls("hosts/m1"))));
  }

  @Test
  @Tag("gate")
  void aRevocationAtEitherEndClosesAnIdleStream() throws Exception {
    PeerCertificates.make(directory, "later", "--member", "m1", "--member", "gone");
    Files.copy(directory.resolve("later/revoked.crl"), directory.resolve("later/empty.crl"));
    Optional<PeerTls> own = Optional.of(tls("later/m1", false, "revoked.crl"));
    Optional<PeerTls> gone = Optional.of(tls("later/gone", false, "empty.crl"));
    PeerPort ownPort = port(own);
    PeerPort gonePort = port(gone);
    assertArrive(new MessageStreams(new PeerRoutes(), loops, gone, ""), ownPort);
    assertArrive(new MessageStreams(new PeerRoutes(), loops, own, ""), gonePort);

    PeerCertificates.make(directory, "later", "--revoke", "gone");
    await(() -> ownPort.arteryConnections() == 0 && gonePort.arteryConnections() == 0);
  }

  private void assertArrive(MessageStreams streams, PeerPort port) throws Exception {
    String address = address(port);
    streams.connect(address, BOOT, traffic);
    for (PeerLane lane : PeerLane.values()) {
      await(() -> streams.send(address, lane, message(0)));
      for (int number = 1; number <= 1000; number++) {
        assertTrue(streams.send(address, lane, message(number)));
      }
      for (int number = 0; number <= 1000; number++) {
        var next = received.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
        assertEquals(Map.entry(lane, message(number)), next);
      }
    }
  }

  private static PeerEnvelope message(long number) {
    var origin = new Origin(7, new MemberId(1), new Incarnation(2, 3), new Boot(4, 5), 6);
    var gone = new PeerMessage.SnapshotGone(new LogPosition(number, 1));
    return new PeerEnvelope(origin, BOOT, number, gone);
  }

  private PeerPort port(Optional<PeerTls> tls) throws Exception {
    return port(new InetSocketAddress(HERE, 0), tls);
  }

  private PeerPort port(InetSocketAddress address, Optional<PeerTls> tls) throws Exception {
    return keep(
        PeerPort.open(
            loops,
            List.of(new PeerPort.Listen(address, tls.isPresent())),
            new PeerPort.Targets(
                new InetSocketAddress(HERE, 1),
                Channel::close,
                new PeerPort.Messages() {
                  @Override
                  public boolean isFor(long counter, long nonce) {
                    return counter == BOOT.counter() && nonce == BOOT.nonce();
                  }

                  @Override
                  public void receive(PeerLane lane, PeerEnvelope message) {
                    received.add(Map.entry(lane, message));
                  }
                },
                tls.map(own -> new PeerPort.Secured(Channel::close, own))),
            new PeerPort.Limits(
                8, 8, Duration.ofSeconds(10), Duration.ofSeconds(10), ArteryMember.FRAMES, 8 << 20),
            new PeerPort.Events() {
              @Override
              public void memberConnectionClosed(InetSocketAddress remote) {}

              @Override
              public void refused(InetSocketAddress remote, ResetReason why) {}
            }));
  }

  private static String address(PeerPort port) {
    return "127.0.0.1:" + port.addresses().getFirst().getPort();
  }

  private PeerTls tls(String certificate) throws Exception {
    return tls(certificate, false, "revoked.crl");
  }

  private PeerTls tls(String certificate, boolean checksAddress, String list) throws Exception {
    Path own = directory.resolve(certificate);
    List<String> trusted = List.of(own.resolveSibling("ca.crt").toString());
    return keep(
        PeerTls.open(
            new TlsFiles(
                own + ".crt", own + ".key", trusted, List.of(own.resolveSibling(list).toString())),
            Optional.empty(),
            TlsPolicy.DEFAULT,
            true,
            checksAddress,
            false));
  }

  private static void await(Callable<Boolean> fact) {
    Deadline.after(Duration.ofSeconds(PATIENCE_SECONDS)).await("the streams", fact);
  }
}
