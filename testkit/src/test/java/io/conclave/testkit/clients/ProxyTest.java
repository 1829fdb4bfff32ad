package io.conclave.testkit.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Members;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.process.WatchStream;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.WatchOption;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests a proxy in front of a cluster, as {@code deploy/Procfile} starts them. */
@Order(2)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("campaign")
@Tag("portable")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class ProxyTest {
  private static final String ENDPOINTS = "/v2/config/local/proxy";

  /** The proxy resumes only a watch that has lasted this long. */
  private static final Duration RESUMED_AFTER = Duration.ofMillis(100);

  @TempDir private static Path home;
  private static ProcessCluster cluster;
  private static MemberProcess proxy;

  @BeforeAll
  static void start() throws Exception {
    cluster = ProcessCluster.prepare(LaunchCommand.member(), 3, home);
    cluster.startAll();
    proxy = prepare("proxy");
    start(proxy, "on", "--cors", "http://dash.example");
    cluster.awaitReady(cluster.members());
    proxy.awaitReady();
    cluster.awaitFact(
        "all endpoints", () -> ProcessCluster.ask(proxy, ENDPOINTS).split("http://").length == 4);
  }

  @AfterAll
  static void stop() {
    proxy.close();
    cluster.close();
  }

  @Test
  void whatIsWrittenThroughAnyOfTheFourIsReadThroughAll() throws Exception {
    List<MemberProcess> four = new ArrayList<>(cluster.members());
    four.add(proxy);
    for (MemberProcess writer : four) {
      Keys.of(writer).set("by-" + writer.name(), "1");
      for (MemberProcess reader : four) {
        assertEquals("1", Keys.of(reader).quorumGet("by-" + writer.name()).orElseThrow());
      }
    }
  }

  @Test
  void aWatchTellsEachEventAtOnce() throws Exception {
    try (WatchStream watch = WatchStream.open(proxy, "watched", 1)) {
      for (int count = 1; count <= 3; count++) {
        int all = count;
        Keys.of(proxy).set("watched/" + count, "1");
        cluster.awaitFact("event " + count, () -> watch.seen().size() == all);
      }
    }
  }

  /** The proxy forwards the whole gRPC connection to one member. */
  @Test
  void clientsOfEtcd3ReadWriteAndWatch() throws Exception {
    ByteSequence key = ByteSequence.from("/by-grpc", UTF_8);
    CountDownLatch created = new CountDownLatch(1);
    CompletableFuture<String> seen = new CompletableFuture<>();
    try (Client client = Client.builder().endpoints(proxy.clientUrl().toString()).build()) {
      client
          .getWatchClient()
          .watch(
              key,
              WatchOption.builder().withCreateNotify(true).build(),
              told -> {
                created.countDown();
                told.getEvents()
                    .forEach(event -> seen.complete(event.getKeyValue().getValue().toString()));
              });
      assertTrue(created.await(1, TimeUnit.MINUTES), "the watch was not created");
      String value = "v".repeat(1 << 20);
      client.getKVClient().put(key, ByteSequence.from(value, UTF_8)).get(1, TimeUnit.MINUTES);
      assertEquals(value, seen.get(1, TimeUnit.MINUTES));
      assertEquals(value, Keys.of(cluster.members().getFirst()).quorumGet("by-grpc").orElseThrow());
    }
  }

  @Test
  void aValueOfMegabytesPassesInBothDirections() throws Exception {
    String value = "v".repeat(5 << 20);
    Keys.of(proxy).set("large", value);
    assertEquals(value, Keys.of(proxy).quorumGet("large").orElseThrow());
  }

  @Test
  void theNextMemberAnswersWhenOneIsGone() throws Exception {
    MemberProcess asked = firstAsked();
    asked.kill();
    try {
      cluster.awaitLeader();
      assertEquals(200, get(proxy, "/v2/keys").head().status());
      Keys.of(proxy).set("after-a-death", "1");
      assertTrue(!first(ProcessCluster.ask(proxy, ENDPOINTS), asked), proxy::logTail);
    } finally {
      cluster.start(asked);
      asked.awaitReady();
    }
  }

  /** The paused member's kernel still accepts connections and data, but no response ever comes. */
  @Test
  void aMemberThatStandsStillIsLeftForAnother() throws Exception {
    Keys.of(proxy).set("still", "1");
    MemberProcess asked = firstAsked();
    Keys impatient = new Keys(proxy, Duration.ofSeconds(1)); // as etcdctl
    asked.pause();
    try {
      cluster.awaitFact("another to answer", () -> impatient.holds("still", "1"));
    } finally {
      asked.resume();
    }
  }

  @Test
  void soItIsByWatches() throws Exception {
    MemberProcess asked = firstAsked();
    asked.pause();
    try {
      cluster.awaitFact("another to watch for us", () -> tellsItsHead("/v2/keys/x?wait=true"));
    } finally {
      asked.resume();
    }
  }

  /** Clients that know only the proxy would give up, or miss what happens meanwhile. */
  @Test
  void aQuietWatchGoesOnWithAnotherMember() throws Exception {
    MemberProcess asked = firstAsked();
    awaitWatches(asked, 0);
    // The index as clients in Go send it; they mean from now on.
    try (WireConnection watch = watch(proxy, "/v2/keys/late?wait=true&waitIndex=0");
        WireConnection silent = WireConnection.open(proxy.clientUrl(), ProcessCluster.PATIENCE)) {
      silent.send(WireRequest.get("/v1/watch/late")); // its resume index is unknown
      awaitWatches(asked, 2);
      long resumable = System.nanoTime() + RESUMED_AFTER.toNanos();
      proxy.pause();
      asked.kill();
      cluster.awaitLeader();
      Keys.of(cluster.others(asked).getFirst()).set("late", "1");
      cluster.awaitFact("watches that are old enough", () -> System.nanoTime() > resumable);
      proxy.resume();
      assertTrue(watch.readBody().utf8().contains("\"key\":\"/late\""));
      assertCut(silent::readHead);
    } finally {
      asked.kill();
      cluster.start(asked);
      asked.awaitReady();
    }
  }

  private static void awaitWatches(MemberProcess member, int count) throws Exception {
    cluster.awaitFact(
        count + " watches",
        () -> ProcessCluster.ask(member, "/v2/stats/store").contains("\"watchers\":" + count));
  }

  private static boolean tellsItsHead(String target) {
    try (WireConnection watch = WireConnection.open(proxy.clientUrl(), Duration.ofSeconds(1))) {
      watch.send(WireRequest.get(target));
      return watch.readHead().status() == 200;
    } catch (IOException noAnswer) {
      return false;
    }
  }

  /** The members are not configured with these origins. */
  @Test
  void pagesThatItAllowsWriteThroughIt() throws Exception {
    for (String origin : List.of("http://dash.example", "http://other.example")) {
      List<WireHeader> headers = List.of(new WireHeader("Origin", origin));
      var ofPage = new WireRequest("PUT", "/v2/keys/page?value=1", headers, Optional.empty());
      int status =
          WireConnection.exchange(proxy.clientUrl(), ofPage, ProcessCluster.PATIENCE)
              .head()
              .status();
      assertEquals(origin.contains("dash") ? 201 : 403, status, origin);
    }
  }

  @Test
  void aReadOnlyOnePassesOnlyReadsOnAndRemembersTheMembers() throws Exception {
    Keys.of(proxy).set("seen", "1");
    MemberProcess reader = prepare("reader");
    try (reader) {
      start(reader, "readonly");
      cluster.awaitFact("the proxy", () -> Keys.of(reader).holds("seen", "1"));
      assertEquals(501, Keys.of(reader).trySet("seen", "2").head().status());
      assertEquals("1", Keys.of(reader).quorumGet("seen").orElseThrow());
      assertEquals(143, reader.terminate());

      reader.start(List.of("--initial-cluster", "reader=http://127.0.0.1:1"));
      cluster.awaitFact("the proxy again", () -> Keys.of(reader).holds("seen", "1"));
      String kept = Files.readString(reader.dataDirectory().resolve("proxy/cluster"));
      for (MemberProcess member : cluster.members()) {
        assertTrue(kept.contains("\"" + member.peerUrl() + "\""), kept);
      }
    }
  }

  @Test
  void itsEndIsInOrderForWatchesThatHaveToldSomething() throws Exception {
    MemberProcess second = prepare("second");
    try (second) {
      start(second, "on");
      second.awaitReady();
      try (WireConnection quiet = watch(second, "/v2/keys/quiet?wait=true");
          WireConnection watch = watch(second, "/v2/keys/told?wait=true&stream=true")) {
        Keys.of(proxy).set("told", "1");
        assertTrue(watch.readSome().isPresent());
        assertEquals(143, second.terminate());
        assertEquals(Bytes.EMPTY, watch.readBody());
        assertThrows(IOException.class, quiet::readBody);
      }
    }
  }

  @Test
  void aWatchEndsWhenItHasBeenQuietForAsLongAsTheFlagAllows() throws Exception {
    MemberProcess strict = prepare("strict");
    try (strict) {
      start(strict, "on", "--proxy-read-timeout", "500");
      strict.awaitReady();
      String endpoints;
      try (WireConnection quiet = watch(strict, "/v2/keys/quiet?wait=true")) {
        endpoints = ProcessCluster.ask(strict, ENDPOINTS);
        assertCut(quiet::readBody);
      }
      assertEquals(endpoints, ProcessCluster.ask(strict, ENDPOINTS), "nothing is wrong with them");
    }
  }

  /** A hundred of them would fill its memory, and fifty with many headers behind a body. */
  @Test
  void whatComesBehindAWatchWaitsAndBehindABodyIsCounted() throws Exception {
    Bytes endless = Bytes.utf8("GET /" + "x".repeat(1_000_000));
    Bytes trailers =
        Bytes.utf8(
            "OPTIONS / HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n"
                + "a:\r\n".repeat(30_000));
    List<WireConnection> watches = new ArrayList<>();
    MemberProcess narrow =
        MemberProcess.prepare(
            LaunchCommand.member(List.of("-Xmx64m")),
            "narrow",
            Files.createDirectories(home.resolve("narrow")));
    try (narrow) {
      start(narrow, "on");
      narrow.awaitReady();
      for (int i = 0; i < 12; i++) {
        watches.add(watch(narrow, "/v2/keys/quiet?wait=true"));
        offer(watches.getLast(), endless);
      }
      assertTrue(watches.stream().noneMatch(ProxyTest::isCut));
      for (int i = 0; i < 50; i++) {
        watches.add(WireConnection.open(narrow.clientUrl(), ProcessCluster.PATIENCE));
        offer(watches.getLast(), trailers);
      }
      assertEquals(200, get(narrow, "/version").head().status());
    } finally {
      watches.forEach(WireConnection::close);
    }
  }

  private static WireConnection watch(MemberProcess of, String target) throws IOException {
    WireConnection watch = WireConnection.open(of.clientUrl(), ProcessCluster.PATIENCE);
    watch.send(WireRequest.get(target));
    assertEquals(200, watch.readHead().status());
    return watch;
  }

  private static void offer(WireConnection watch, Bytes bytes) throws InterruptedException {
    try {
      watch.offer(bytes, Duration.ofSeconds(1));
    } catch (IOException cut) {
      // Seen again by isCut.
    }
  }

  private static void assertCut(Executable read) {
    IOException end = assertThrows(IOException.class, read);
    assertFalse(end instanceof SocketTimeoutException, end.toString());
  }

  private static boolean isCut(WireConnection quiet) {
    try {
      quiet.setReadTimeout(Duration.ofMillis(1));
      return quiet.readSome().isEmpty();
    } catch (SocketTimeoutException open) {
      return false;
    } catch (IOException cut) {
      return true;
    }
  }

  @Test
  void itIsNoWayToOtherServers() throws Exception {
    var tunnel = new WireRequest("CONNECT", "/version", List.of(), Optional.empty());
    WireResponse refused =
        WireConnection.exchange(proxy.clientUrl(), tunnel, ProcessCluster.PATIENCE);
    assertEquals(405, refused.head().status());
  }

  /**
   * The member that gets all requests is replaced last, so until then no failure makes the proxy
   * refresh its members. Runs alone, with the campaigns, because other tests would not find the
   * members.
   */
  @Test
  @Order(Integer.MAX_VALUE) // the other tests need the founders
  void allMembersAreReplacedWhileAClientWrites() throws Exception {
    AtomicBoolean done = new AtomicBoolean();
    Map<String, Integer> refusals = new ConcurrentHashMap<>();
    AtomicInteger written = new AtomicInteger();
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(
            () -> writeUntil(done, written, refusals), thread -> new Thread(thread).start());
    String endpoints = ProcessCluster.ask(proxy, ENDPOINTS);
    List<MemberProcess> founders = new ArrayList<>(cluster.members());
    founders.sort(Comparator.comparing(member -> first(endpoints, member)));
    for (MemberProcess old : founders) {
      MemberProcess next = cluster.prepareOneMore();
      MemberProcess other =
          cluster.others(old).stream().filter(MemberProcess::isAlive).findFirst().orElseThrow();
      Members.of(other).add(next);
      cluster.join(next, cluster.others(next).stream().filter(MemberProcess::isAlive).toList());
      next.awaitReady();
      Members.of(other).remove(old);
      assertEquals(OptionalInt.of(0), old.awaitExit(ProcessCluster.PATIENCE), old::logTail);
    }
    int enough = written.get() + 100;
    try {
      cluster.awaitFact("writes through the new members", () -> written.get() > enough);
    } finally {
      done.set(true);
    }
    writer.get();
    int count = written.get();
    System.out.println(
        "written while all members were replaced: " + count + ", refused: " + refusals);
    String[] listing = {""};
    cluster.awaitFact(
        "an answer between two leaders",
        () -> {
          listing[0] = ProcessCluster.ask(proxy, "/v2/keys/replaced?quorum=true");
          return listing[0].startsWith("{\"action\":\"get\"");
        });
    String all = listing[0];
    for (int number = 0; number < count; number++) {
      assertTrue(all.contains("\"/replaced/" + number + "\""), "lost: " + number);
    }
    assertTrue(count > 100, proxy::logTail);
  }

  /** Writes keys one by one, and retries each until it is acknowledged. */
  private static void writeUntil(
      AtomicBoolean done, AtomicInteger written, Map<String, Integer> refusals) {
    while (!done.get()) {
      String problem;
      try {
        WireResponse response = Keys.of(proxy).trySet("replaced/" + written.get(), "1");
        int status = response.head().status();
        problem = status <= 201 ? "" : status + " " + response.body().utf8();
      } catch (IOException broken) {
        problem = broken.toString();
      }
      if (problem.isEmpty()) {
        written.incrementAndGet();
      } else {
        refusals.merge(problem, 1, Integer::sum);
      }
    }
  }

  private static MemberProcess prepare(String name) throws IOException {
    return MemberProcess.prepare(
        LaunchCommand.member(), name, Files.createDirectories(home.resolve(name)));
  }

  private static void start(MemberProcess process, String mode, String... more) throws IOException {
    String members = ProcessCluster.initialCluster(cluster.members());
    List<String> flags = new ArrayList<>(List.of("--proxy", mode, "--initial-cluster", members));
    flags.addAll(List.of(more));
    process.start(flags);
  }

  /** Returns the member that gets all requests. */
  private static MemberProcess firstAsked() throws IOException {
    String endpoints = ProcessCluster.ask(proxy, ENDPOINTS);
    return cluster.members().stream()
        .filter(member -> first(endpoints, member))
        .findFirst()
        .orElseThrow();
  }

  private static boolean first(String endpoints, MemberProcess member) {
    return endpoints.startsWith("{\"endpoints\":[\"" + member.clientUrl() + "\"");
  }

  private static WireResponse get(MemberProcess process, String path) throws IOException {
    return WireConnection.exchange(
        process.clientUrl(), WireRequest.get(path), ProcessCluster.PATIENCE);
  }
}
