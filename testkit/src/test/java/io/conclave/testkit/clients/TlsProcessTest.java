package io.conclave.testkit.clients;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.UnixOperatingSystemMXBean;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Members;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.ConnectionDropped;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.StandardConstants;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Members with TLS, as processes of their own. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
@ResourceLock(Certificates.DEFAULT_CONTEXT)
@Needs(Program.ANY_OPENSSL)
final class TlsProcessTest {
  private static final int HANDSHAKES_MAX = 10_000;

  /** A ClientHello's first bytes: a record of 512 bytes that begins a handshake. */
  private static final byte[] HELLO_BEGUN = {22, 3, 1, 2, 0, 1, 0, 1, (byte) 0xfc, 3, 3};

  @TempDir private Path home;
  private volatile boolean over;

  /** From http to https between members, as docs/operate/tls.md has it, while a client writes. */
  @Test
  void noWriteIsLostOnTheWay() throws Exception {
    Certificates certificates = Certificates.generate(home.resolve("certificates"));
    List<String> peerFlags =
        certificates.flags().stream().filter(flag -> flag.matches("--peer-.*-file=.*")).toList();
    assertEquals(3, peerFlags.size());
    try (ProcessCluster cluster = ProcessCluster.prepare(LaunchCommand.member(), 3, home)) {
      cluster.form();
      var writes = CompletableFuture.supplyAsync(() -> writeAlways(cluster.members()));
      for (MemberProcess member : cluster.members()) {
        restart(cluster, member, peerFlags);
      }
      for (MemberProcess member : cluster.members()) {
        String secured = member.peerUrl().toString().replace("http:", "https:");
        Members.of(cluster.others(member).getFirst()).move(member, URI.create(secured));
        List<String> flags = new ArrayList<>(peerFlags);
        flags.add("--listen-peer-urls=" + secured);
        flags.add("--initial-advertise-peer-urls=" + secured);
        restart(cluster, member, flags);
      }
      over = true;
      int acknowledged = writes.get(1, TimeUnit.MINUTES);
      System.out.println(acknowledged + " writes were acknowledged meanwhile");
      assertTrue(acknowledged > 0);
      for (MemberProcess member : cluster.members()) {
        String keys = ProcessCluster.ask(member, "/v2/keys/?quorum=true");
        for (int number = 0; number < acknowledged; number++) {
          assertTrue(keys.contains("\"/k%d\",\"value\":\"x\"".formatted(number)), "k" + number);
        }
        String members = ProcessCluster.ask(member, "/v2/members");
        assertEquals(3, members.split("\"peerURLs\":\\[\"https://", -1).length - 1, members);
      }
    }
  }

  /** This needs a new JVM, because the JDK chooses the extensions of its servers only once. */
  @Test
  void aClientMayIndicateANameWithAnUnderscore() throws Exception {
    Certificates certificates = Certificates.generate(home.resolve("certificates"));
    certificates.use();
    LaunchCommand command = LaunchCommand.member().secured(certificates);
    byte[] name = "shop_etcd".getBytes(StandardCharsets.US_ASCII);
    try (MemberProcess member = MemberProcess.prepare(command, "secured", home)) {
      member.start(List.of());
      member.awaitReady();
      URI url = member.clientUrl();
      certificates.use(); // a resumed session would not indicate the name
      var sockets = SSLContext.getDefault().getSocketFactory();
      try (var socket = (SSLSocket) sockets.createSocket(url.getHost(), url.getPort())) {
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setServerNames(
            List.of(new SNIServerName(StandardConstants.SNI_HOST_NAME, name) {}));
        socket.setSSLParameters(parameters);
        assertDoesNotThrow(socket::startHandshake);
      }
    }
  }

  /** The handshakes time out, and other clients are served meanwhile. */
  @Test
  void handshakesThatNeverEndDisturbNobody() throws Exception {
    Certificates certificates = Certificates.generate(home.resolve("certificates"));
    certificates.use();
    LaunchCommand command = LaunchCommand.member().secured(certificates);
    List<SocketChannel> begun = new ArrayList<>();
    try (MemberProcess member = MemberProcess.prepare(command, "secured", home)) {
      member.start(List.of());
      member.awaitReady();
      URI url = member.clientUrl();
      long longestNanos = 0;
      for (int i = 0; i < handshakes(); i++) {
        begun.add(SocketChannel.open(new InetSocketAddress(url.getHost(), url.getPort())));
        begun.getLast().write(ByteBuffer.wrap(HELLO_BEGUN));
        if (i % 100 == 0) {
          long begunNanos = System.nanoTime();
          Keys.of(member).set("k" + i, "x");
          longestNanos = Math.max(longestNanos, System.nanoTime() - begunNanos);
        }
      }
      System.out.printf(
          "%d handshakes were begun; a write beside them took %d ms at most%n",
          begun.size(), longestNanos / 1_000_000);
      for (SocketChannel one : begun) {
        awaitEnd(one);
      }
      Keys.of(member).set("last", "x");
    }
  }

  /** The command, as a person calls it; each request with a new connection is a handshake. */
  @Test
  void theBenchmarkSpeaksTls() throws Exception {
    Certificates certificates = Certificates.generate(home.resolve("certificates"));
    certificates.use();
    LaunchCommand command = LaunchCommand.member().secured(certificates);
    try (MemberProcess member = MemberProcess.prepare(command, "secured", home)) {
      member.start(List.of());
      member.awaitReady();
      Path report = home.resolve("report");
      String bench = LaunchCommand.projectRoot().resolve("deploy/bin/conclave-bench").toString();
      Process process =
          new ProcessBuilder(
                  bench,
                  "--certificates=" + certificates.directory(),
                  "--workloads=get,put",
                  "--keys=2", // so that connections which begin together have the same request
                  "--connections=4",
                  "--new-connections=4",
                  "--rounds=1",
                  "--seconds=2",
                  "--format=csv",
                  member.clientUrl().toString())
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .redirectOutput(report.toFile())
              .start();
      assertEquals(0, process.waitFor());
      List<String> rows = Files.readAllLines(report);
      rows.forEach(System.out::println);
      assertEquals(5, rows.size(), "a head, and both workloads with kept and new connections");
      rows.stream().skip(1).forEach(row -> assertTrue(row.endsWith(","), "failures: " + row));
    }
  }

  /** This includes Artery's port behind the peer port, which any local process can reach. */
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
  void noPortOfASecuredMemberTakesPlainText() throws Exception {
    Certificates certificates = Certificates.generate(home.resolve("certificates"));
    certificates.use();
    LaunchCommand command = LaunchCommand.member().secured(certificates);
    try (MemberProcess member = MemberProcess.prepare(command, "secured", home)) {
      member.start(List.of());
      member.awaitReady();
      List<Integer> ports = listening(member.pid());
      assertEquals(3, ports.size(), "of clients, of peers, and of Artery");
      for (int port : ports) {
        assertTakesNoPlainText(port);
      }
      String metrics = ProcessCluster.ask(member, "/metrics");
      for (String side : List.of("client", "peer")) {
        String expiry = "\netcd_tls_certificate_expiry_seconds{side=\"" + side + "\"} 3.1";
        assertTrue(metrics.contains(expiry), () -> metrics);
      }
    }
  }

  private static void assertTakesNoPlainText(int port) throws IOException {
    URI url = URI.create("http://127.0.0.1:" + port);
    try (WireConnection plain = WireConnection.open(url, ProcessCluster.PATIENCE)) {
      plain.send(WireRequest.get("/v2/members"));
      assertEquals(400, plain.readHead().status());
    } catch (ConnectionDropped | SocketException cut) {
      // Closing without a response also counts as a refusal.
    }
  }

  /** As Linux lists sockets: their port, state and number stand in columns. */
  private static List<Integer> listening(long pid) throws IOException {
    Path process = Path.of("/proc", Long.toString(pid));
    Set<String> own = new HashSet<>();
    try (Stream<Path> open = Files.list(process.resolve("fd"))) {
      for (Path one : open.toList()) {
        own.add(target(one));
      }
    }
    List<Integer> ports = new ArrayList<>();
    for (String family : List.of("tcp", "tcp6")) {
      for (String line : Files.readAllLines(process.resolve("net").resolve(family))) {
        String[] columns = line.strip().split("\\s+");
        if (columns[3].equals("0A") && own.contains("socket:[" + columns[9] + "]")) {
          ports.add(Integer.parseInt(columns[1].split(":")[1], 16));
        }
      }
    }
    return ports;
  }

  private static String target(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (IOException closedMeanwhile) {
      return "";
    }
  }

  /** Returns the number of handshakes to start, limited by this process's file descriptors. */
  private static long handshakes() {
    var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    return Math.min(HANDSHAKES_MAX, system.getMaxFileDescriptorCount() / 2);
  }

  private static void awaitEnd(SocketChannel connection) {
    try (connection) {
      while (connection.read(ByteBuffer.allocate(100)) >= 0) {
        // An alert may come first.
      }
    } catch (IOException reset) {
      // A reset also ends the connection.
    }
  }

  private static void restart(ProcessCluster cluster, MemberProcess member, List<String> flags)
      throws Exception {
    member.terminate();
    cluster.start(member, flags.toArray(String[]::new));
    member.awaitReady();
  }

  /**
   * Writes each number until some member acknowledges it, and returns how many were acknowledged.
   */
  private int writeAlways(List<MemberProcess> members) {
    int number = 0;
    for (int at = 0; !over; at = (at + 1) % members.size()) {
      try {
        while (!over) {
          Keys.of(members.get(at)).set("k" + number, "x");
          number++;
        }
      } catch (IOException | AssertionError tryTheNext) {
        // The member is on its way down or up.
      }
    }
    return number;
  }
}
