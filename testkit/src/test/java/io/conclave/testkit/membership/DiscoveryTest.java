package io.conclave.testkit.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.conclave.client.ClusterClient;
import io.conclave.junit.ConclaveExtension;
import io.conclave.loopback.FreePort;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.bootstrap.Discovery;
import io.conclave.node.bootstrap.Discovery.ClusterIsFull;
import io.conclave.node.flags.StartRefused;
import io.conclave.programs.Program;
import io.conclave.raft.core.MemberId;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Founders find each other through a member that runs in this JVM. */
@Tag("campaign")
final class DiscoveryTest {
  @RegisterExtension static final ConclaveExtension SERVICE = ConclaveExtension.builder().build();

  @TempDir private static Path home;
  private static URI serviceUrl;
  private static ClusterClient client;

  private final ConcurrentLinkedQueue<String> told = new ConcurrentLinkedQueue<>();

  @BeforeAll
  static void start() throws Exception {
    serviceUrl = SERVICE.member(0).clientEndpoint();
    client =
        new ClusterClient(
            MemberUrl.parseList(serviceUrl.toString()),
            ClusterClient.Settings.plain(ProcessCluster.PATIENCE, 1 << 20));
  }

  @Test
  void foundersGetTheSameListAndWhoComesLaterGetsItToo() throws Exception {
    String token = Discovery.newToken(client, 3);
    set(token + "/config/size", "3"); // for _config, which was made then
    List<Future<String>> lists = new ArrayList<>();
    try (var founders = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int number = 1; number <= 3; number++) {
        int own = number;
        lists.add(founders.submit(() -> found(token, own, "m" + own)));
      }
    }
    String list = lists.getFirst().get();
    for (int number = 1; number <= 3; number++) {
      assertEquals(list, lists.get(number - 1).get());
      assertTrue(list.contains("m" + number + "=http://127.0.0.1:" + number), list);
    }
    assertEquals(9, told.size(), told::toString);
    assertThrows(ClusterIsFull.class, () -> found(token, 4, "m4"));
    assertEquals(list, Discovery.at(token, "", told::add).members());
    assertEquals(list, found(token, 2, "m2"), "a start that broke off");
    Files.delete(home.resolve("note-m2"));
    assertThrows(StartRefused.class, () -> found(token, 2, "m2"), "its data was lost");
  }

  @Test
  void aServiceThatPointsElsewhereIsFollowed() throws Exception {
    String token = Discovery.newToken(client, 1);
    HttpServer moved = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    moved.createContext(
        "/",
        request -> {
          String place = serviceUrl + request.getRequestURI().toString();
          request.getResponseHeaders().set("Location", place);
          request.sendResponseHeaders(301, -1);
          request.close();
        });
    moved.start();
    try {
      String url = "http://127.0.0.1:" + moved.getAddress().getPort();
      String list = found(url + URI.create(token).getPath(), 1, "moved");
      assertEquals("moved=http://127.0.0.1:1", list);
    } finally {
      moved.stop(0);
    }
  }

  /** Otherwise members that registered earlier and later would create different clusters. */
  @Test
  void whoseRegistrationIsWithdrawnIsNobodysFounder() throws Exception {
    String token = Discovery.newToken(client, 3);
    set(token + "/0f", "gone=http://127.0.0.1:9");
    List<Future<String>> lists = new ArrayList<>();
    try (var founders = Executors.newVirtualThreadPerTaskExecutor()) {
      lists.add(founders.submit(() -> found(token, 1, "m1")));
      while (told.stream().noneMatch(line -> line.endsWith("2 of 3"))) {
        Thread.sleep(10);
      }
      String withdrawn = URI.create(token + "/0f").getPath();
      WireConnection.exchange(
          serviceUrl,
          new WireRequest("DELETE", withdrawn, List.of(), Optional.empty()),
          ProcessCluster.PATIENCE);
      lists.add(founders.submit(() -> found(token, 2, "m2")));
      lists.add(founders.submit(() -> found(token, 3, "m3")));
    }
    for (Future<String> list : lists) {
      assertEquals(lists.getFirst().get(), list.get());
      assertTrue(!list.get().contains("gone"), list.get());
    }
  }

  @Test
  void whatCannotBecomeAClusterIsRefusedInOneSentence() throws Exception {
    String token = Discovery.newToken(client, 2);
    set(token + "/0f", "m1=http://127.0.0.1:9");
    assertEquals(
        "member with duplicated name has registered with discovery service token(" + token + ").",
        refused(token, "m1"));
    assertEquals(
        "member \"m2\" has previously registered with discovery service token (%s), as %s"
            .formatted(token, "m1=http://127.0.0.1:1"),
        refused(token, "m2"));
    String missing = serviceUrl + "/v2/keys/nothing";
    assertTrue(
        refused(missing, "m1").startsWith("failed to join discovery cluster (100: Key not found ("),
        refused(missing, "m1"));
    set(missing + "-good/_config/size", "many");
    assertEquals("discovery: size key is bad", refused(missing + "-good", "m1"));
    assertEquals("discovery: bad discovery endpoint", refused(serviceUrl + "/x", "m1"));
    assertEquals("--discovery: there is no token in http://h", refused("http://h", "m1"));
    assertEquals("--discovery: h:1/x is not an http or https URL", refused("h:1/x", "m1"));
  }

  @Test
  void aMemberFoundsThroughItAndALaterOneIsAProxy() throws Exception {
    String token = Discovery.newToken(client, 1);
    try (MemberProcess founder = prepare("founder", List.of());
        MemberProcess late = prepare("late", List.of())) {
      // The service accepts absolute URLs, so it can act as the proxy for a closed port.
      String unreachable = "http://127.0.0.1:" + FreePort.take() + URI.create(token).getPath();
      founder.start(List.of("--discovery=" + unreachable, "--discovery-proxy=" + serviceUrl));
      founder.awaitReady();
      Keys.of(founder).set("founded", "1");
      assertFalse(
          Files.exists(founder.dataDirectory().resolve("discovery")), "it would found again");
      late.start(List.of("--discovery", token, "--discovery-fallback=exit"));
      assertEquals(1, late.awaitExit(ProcessCluster.PATIENCE).orElseThrow());
      assertTrue(late.log().contains("is full"), late::logTail);

      late.start(List.of("--discovery", token));
      late.awaitReady();
      assertEquals("1", Keys.of(late).quorumGet("founded").orElseThrow());
      assertTrue(Files.exists(late.dataDirectory().resolve("proxy/cluster")));
    }
  }

  @Test
  void foundersFindEachOtherThroughDns() throws Exception {
    Path server = Program.DNSMASQ.path();
    int port = FreePort.take();
    List<String> jvm = List.of("-Ddns.server=127.0.0.1:" + port);
    try (MemberProcess one = prepare("one", jvm);
        MemberProcess two = prepare("two", jvm)) {
      Process dns =
          new ProcessBuilder(
                  server.toString(),
                  "--keep-in-foreground",
                  "--conf-file=/dev/null",
                  "--no-resolv",
                  "--no-hosts",
                  "--local=/conclave.test/",
                  "--user=" + System.getProperty("user.name"),
                  "--listen-address=127.0.0.1",
                  "--bind-interfaces",
                  "--pid-file=",
                  "--port=" + port,
                  record("_etcd-server._tcp", one),
                  record("_etcd-server._tcp", two),
                  record("_etcd-server-blue._tcp.named", one),
                  record("_etcd-server-blue._tcp.named", two))
              .inheritIO()
              .start();
      try {
        awaitListening(port);
        one.start(List.of("--discovery-srv", "conclave.test"));
        two.start(List.of("--discovery-srv=named.conclave.test", "--discovery-srv-name=blue"));
        one.awaitReady();
        Keys.of(one).set("by-dns", "1");
        two.awaitReady();
        assertEquals("1", Keys.of(two).quorumGet("by-dns").orElseThrow());
        String members = ProcessCluster.ask(two, "/v2/members");
        assertTrue(members.contains("\"one\"") && members.contains("\"two\""), members);
      } finally {
        dns.destroyForcibly().waitFor();
      }
    }
  }

  private static void awaitListening(int port) throws IOException, InterruptedException {
    for (int attempts = 1; ; attempts++) {
      try {
        new Socket(InetAddress.getLoopbackAddress(), port).close();
        return;
      } catch (ConnectException notYet) {
        assertTrue(attempts < 1_000, "no name server");
        Thread.sleep(20);
      }
    }
  }

  private static String record(String service, MemberProcess member) {
    return "--srv-host=" + service + ".conclave.test,localhost," + member.peerUrl().getPort();
  }

  private static MemberProcess prepare(String name, List<String> jvmFlags) throws IOException {
    List<String> words = new ArrayList<>(LaunchCommand.member(jvmFlags).words());
    int cluster = words.indexOf("--initial-cluster");
    words.subList(cluster, cluster + 2).clear();
    return MemberProcess.prepare(
        new LaunchCommand(words), name, Files.createDirectories(home.resolve(name)));
  }

  private String found(String token, int number, String name) throws Exception {
    List<MemberUrl> urls = MemberUrl.parseList("http://127.0.0.1:" + number);
    Path note = home.resolve("note-" + name);
    return Discovery.at(token, "", told::add)
        .registerAndAwait(new MemberId(number), name, urls, note);
  }

  private String refused(String token, String name) {
    return assertThrows(StartRefused.class, () -> found(token, 1, name)).getMessage();
  }

  private static void set(String url, String value) throws IOException {
    WireRequest put = WireRequest.form("PUT", URI.create(url).getPath(), "value=" + value);
    WireConnection.exchange(serviceUrl, put, ProcessCluster.PATIENCE);
  }
}
