package io.conclave.node.peerport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.tls.AllowedNames;
import io.conclave.net.tls.TlsFiles;
import io.conclave.net.tls.TlsPolicy;
import io.conclave.node.peerport.PeerPort.ResetReason;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.apache.pekko.actor.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Artery over TLS behind the peer port, between whole actor systems. */
@Tag("slow")
@Order(1)
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
@Needs(Program.ANY_OPENSSL)
final class PeerTlsTest {
  private static final long PATIENCE_SECONDS = 60;

  /** How a member of ours begins where there is no TLS: magic, ordinary stream, a frame. */
  private static final byte[] PLAIN_FRAME = {1, 'c', 'v', '1', 2, 1, 0, 0, 0, 7};

  @TempDir private static Path directory;

  private final List<PeerTls> opened = new ArrayList<>();
  private final List<ArteryMember> members = new ArrayList<>();

  @BeforeAll
  static void makeCertificates() throws Exception {
    PeerCertificates.make(
        directory, "ours", "--member", "m1=127.0.0.2", "--member", "m2=127.0.0.2");
    PeerCertificates.make(
        directory, "ours", "--member", "elsewhere=10.0.0.1,shop_etcd", "--client", "alice");
    PeerCertificates.make(directory, "ours", "--member", "gone=127.0.0.2", "--revoke", "gone");
    PeerCertificates.make(directory, "strangers", "--member", "m1=127.0.0.2");
  }

  @AfterEach
  void stop() throws Exception {
    for (ArteryMember member : members) {
      member.stop();
    }
    opened.forEach(PeerTls::close);
  }

  /**
   * @param certificate authority and name
   */
  private ArteryMember member(String certificate, boolean https) throws IOException {
    ArteryMember member = ArteryMember.with(tls(certificate, https), https);
    members.add(member);
    return member;
  }

  private PeerTls tls(String certificate, boolean https) throws IOException {
    Path own = directory.resolve(certificate);
    return tls(own + ".crt", own + ".key", own.getParent(), https);
  }

  private PeerTls tls(String certificate, String key, Path authority, boolean https)
      throws IOException {
    List<String> trusted = List.of(authority.resolve("ca.crt").toString());
    List<String> revoked = List.of(authority.resolve("revoked.crl").toString());
    PeerTls tls =
        PeerTls.open(
            new TlsFiles(certificate, key, trusted, revoked),
            Optional.empty(),
            TlsPolicy.DEFAULT,
            true,
            false,
            !https);
    opened.add(tls);
    return tls;
  }

  private static void assertHears(ArteryMember from, ArteryMember to, String text)
      throws InterruptedException {
    from.ref(to, "/user/member").tell(text, ActorRef.noSender());
    assertEquals(text, to.received().poll(PATIENCE_SECONDS, TimeUnit.SECONDS));
  }

  @Test
  @Tag("gate")
  void membersWithCertificatesHearEachOtherAndNobodyElse() throws Exception {
    ArteryMember one = member("ours/m1", true);
    ArteryMember other = member("ours/m2", true);
    assertHears(one, other, "hello");
    assertHears(other, one, "hello yourself");

    ArteryMember stranger = member("strangers/m1", true);
    stranger.ref(one, "/user/member").tell("let me in", ActorRef.noSender());
    awaitRefused(one);
    member("ours/alice", true).ref(other, "/user/member").tell("as m1", ActorRef.noSender());
    awaitRefused(other);
    // The stranger does not trust it either, and neither trusts one with another's address.
    ArteryMember elsewhere = member("ours/elsewhere", true);
    one.ref(elsewhere, "/user/member").tell("secret", ActorRef.noSender());
    awaitRefused(elsewhere);
    assertHears(other, one, "still there?");
    assertTrue(elsewhere.received().isEmpty());
  }

  /** The client's certificate and its first data may arrive together. */
  @Test
  void aClientIsFoundOutBeforeItsFirstWordIsHeard() throws Exception {
    assertRefused(tls("ours/alice", true), "serverAuth");
    assertRefused(tls("ours/gone", true), "revoked");
    assertRefused(tls("", "", directory.resolve("ours"), true), "Empty client certificate chain");
  }

  @Test
  @Tag("gate")
  void arteryAdmitsAPeerOnlyFromAnAddressInItsCertificate() throws Exception {
    PeerCertificates.makeFor(directory.resolve("ours"), "far", "IP:127.0.0.99");
    PeerTls strict =
        PeerTls.open(files("m1"), Optional.empty(), TlsPolicy.DEFAULT, true, true, false);
    opened.add(strict);
    ArteryMember one = ArteryMember.with(strict, true);
    members.add(one);
    member("ours/far", true).ref(one, "/user/member").tell("from afar", ActorRef.noSender());
    awaitRefused(one);
    assertHears(member("ours/m2", true), one, "hello");
    assertRefused(strict, tls("ours/m2", true), "not connected to a peer URL");
  }

  @Test
  @Tag("gate")
  void aRevocationEndsTheConnectionsOfBothDirectionsUntilARenewal() throws Exception {
    PeerCertificates.make(
        directory, "later", "--member", "m1=127.0.0.2", "--member", "m2=127.0.0.2");
    ArteryMember one = member("later/m1", true);
    ArteryMember other = member("later/m2", true);
    assertHears(one, other, "hello");
    assertHears(other, one, "hello yourself");

    PeerCertificates.make(directory, "later", "--revoke", "m2", "--member", "m2");
    Deadline.after(Duration.ofSeconds(PATIENCE_SECONDS))
        .await(
            "new connections in both directions",
            () -> {
              boolean wereClosed = !one.closed().isEmpty() && !other.closed().isEmpty();
              one.ref(other, "/user/member").tell(wereClosed, ActorRef.noSender());
              other.ref(one, "/user/member").tell(wereClosed, ActorRef.noSender());
              return one.received().contains(true) && other.received().contains(true);
            });
  }

  @Test
  void aPeerWithAnotherCommonNameIsRefused() throws Exception {
    var names = new AllowedNames(List.of("m1"), List.of());
    PeerTls member = tls(Optional.empty(), TlsPolicy.DEFAULT.checking(names, true));
    assertRefused(member, tls("ours/m2", true), "allowed common names");
  }

  @Test
  void aSeparateClientCertificateNeedsNoServerAuth() throws Exception {
    PeerTls separate = tls(Optional.of(files("alice")), TlsPolicy.DEFAULT);
    assertRefused(separate, "serverAuth"); // by a member without such a certificate
    ArteryMember one = ArteryMember.with(separate, true);
    members.add(one);
    ArteryMember other = ArteryMember.with(separate, true);
    members.add(other);
    assertHears(one, other, "hello");
  }

  private PeerTls tls(Optional<TlsFiles> outgoing, TlsPolicy policy) throws IOException {
    PeerTls tls = PeerTls.open(files("m1"), outgoing, policy, true, false, false);
    opened.add(tls);
    return tls;
  }

  private static TlsFiles files(String name) {
    Path ours = directory.resolve("ours");
    return TlsFiles.of(ours + "/" + name + ".crt", ours + "/" + name + ".key", ours + "/ca.crt");
  }

  @Test
  void aHostNameWithAnUnderscoreIsVerified() throws Exception {
    assertEquals(Optional.empty(), tls("ours/elsewhere", true).selfTestFailure("shop_etcd"));
    assertTrue(tls("ours/m1", true).selfTestFailure("shop_etcd").isPresent());
  }

  @Test
  void aMemberKnowsBeforehandWhetherOthersWillRefuseIt() throws Exception {
    assertEquals(Optional.empty(), tls("ours/m1", true).selfTestFailure("127.0.0.2"));
    assertTrue(
        tls("ours/elsewhere", true)
            .selfTestFailure("127.0.0.2")
            .orElseThrow()
            .contains("127.0.0.2"));
    assertTrue(
        tls("ours/alice", true)
            .selfTestFailure("127.0.0.2")
            .orElseThrow()
            .contains("extendedKeyUsage"));
    assertTrue(
        tls("ours/gone", true).selfTestFailure("127.0.0.2").orElseThrow().contains("revoked"));
  }

  private void assertRefused(PeerTls stranger, String reason) throws IOException {
    assertRefused(tls("ours/m1", true), stranger, reason);
  }

  private static void assertRefused(PeerTls member, PeerTls stranger, String reason)
      throws IOException {
    SSLEngine server =
        member.engines(ArteryMember.FRAMES, new PeerRoutes()).createServerSSLEngine("", 0);
    SSLEngine client =
        stranger
            .engines(ArteryMember.FRAMES, new PeerRoutes())
            .createClientSSLEngine("127.0.0.2", 1);
    ByteBuffer word = ByteBuffer.wrap(PLAIN_FRAME);
    ByteBuffer nothing = ByteBuffer.allocate(0);
    ByteBuffer hello = answer(client, nothing, word);
    ByteBuffer last = answer(client, answer(server, hello, nothing), word);
    assertFalse(word.hasRemaining());
    String refused = assertThrows(SSLException.class, () -> hear(server, last)).getMessage();
    assertTrue(refused.contains(reason), refused);
    while (server.wrap(nothing, ByteBuffer.allocate(1 << 16)).bytesProduced() > 0) {
      // The engine sends its alert.
    }
    assertTrue(server.isOutboundDone(), "Artery would keep the connection");
  }

  /**
   * Feeds {@code came} to the engine, and returns its handshake output followed by {@code clear},
   * encrypted.
   */
  private static ByteBuffer answer(SSLEngine engine, ByteBuffer came, ByteBuffer clear)
      throws SSLException {
    ByteBuffer said = ByteBuffer.allocate(1 << 16);
    do {
      hear(engine, came);
      while (engine.wrap(clear, said).bytesProduced() > 0) {
        think(engine);
      }
    } while (came.hasRemaining());
    return said.flip();
  }

  /** Unwraps until the input is used up, or the engine has to send first. */
  private static void hear(SSLEngine engine, ByteBuffer came) throws SSLException {
    while (engine.unwrap(came, ByteBuffer.allocate(1 << 16)).bytesConsumed() > 0) {
      think(engine);
    }
  }

  private static void think(SSLEngine engine) {
    for (Runnable task = engine.getDelegatedTask();
        task != null;
        task = engine.getDelegatedTask()) {
      task.run();
    }
  }

  /**
   * Sends truncated, oversized and invalid ClientHellos, some of which claim to be from members.
   */
  @Test
  void garbageDisturbsNobody() throws Exception {
    ArteryMember one = member("ours/m1", true);
    ArteryMember other = member("ours/m2", true);
    Random random = new Random(19);
    byte[] begun = {22, 3, 1, 1, 0, 1};
    for (int i = 0; i < 200; i++) {
      byte[] garbage = new byte[1 + random.nextInt(700)];
      random.nextBytes(garbage);
      System.arraycopy(begun, 0, garbage, 0, Math.min(garbage.length, i % (begun.length + 1)));
      try (Socket stranger = connect(one.address())) {
        stranger.getOutputStream().write(garbage);
      }
    }
    byte[] whole = Arrays.copyOf(begun, 5 + 256);
    System.arraycopy(PeerTls.PROTOCOL, 0, whole, 60, PeerTls.PROTOCOL.length);
    try (Socket stranger = connect(one.address())) {
      stranger.getOutputStream().write(whole);
      awaitRefused(one);
    }
    assertHears(other, one, "still there?");
    assertTrue(one.received().isEmpty());
  }

  private static Socket connect(InetSocketAddress to) throws IOException {
    Socket socket = new Socket(to.getAddress(), to.getPort());
    socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(PATIENCE_SECONDS));
    return socket;
  }

  @Test
  void theLoopbackPortIsNoWayAroundTheCertificate() throws Exception {
    ArteryMember member = member("ours/m1", true);
    try (Socket local = connect(member.behind())) {
      local.getOutputStream().write(PLAIN_FRAME);
      local.getOutputStream().write(new byte[64]);
      while (local.getInputStream().read() >= 0) {
        // An alert comes first.
      }
    } catch (SocketException reset) {
      // A reset also ends the connection.
    }
    assertTrue(member.received().isEmpty());
  }

  @Test
  void aMemberAtHttpAndOneAtHttpsHearEachOther() throws Exception {
    ArteryMember before = member("ours/m1", false);
    ArteryMember alsoBefore = member("ours/m1", false);
    ArteryMember after = member("ours/m2", true);
    String secured = after.address().getHostString() + ":" + after.address().getPort();
    opened.forEach(tls -> tls.setPlainTextPeers(address -> !address.equals(secured)));
    assertHears(after, before, "join us");
    assertHears(before, after, "soon");
    assertHears(alsoBefore, before, "so will I");
  }

  /** A member that was down while its peers moved to https still has their old URLs in its log. */
  @Test
  @Tag("gate")
  void aMemberFindsOutThatAnotherHasMovedToHttps() throws Exception {
    ArteryMember returned = member("ours/m1", false);
    ArteryMember moved = member("ours/m2", true);
    opened.forEach(tls -> tls.setPlainTextPeers(address -> true));
    for (int i = 0; moved.received().isEmpty(); i++) {
      assertTrue(i < 10 * PATIENCE_SECONDS, "it is not heard");
      returned.ref(moved, "/user/member").tell("here I am", ActorRef.noSender());
      LockSupport.parkNanos(100_000_000);
    }
  }

  private static void awaitRefused(ArteryMember by) {
    Deadline.after(Duration.ofSeconds(PATIENCE_SECONDS))
        .await("a refusal", () -> by.refused(ResetReason.TLS) > 0);
  }
}
