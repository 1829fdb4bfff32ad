package io.conclave.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Credentials;
import io.conclave.ctl.Conclavectl;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.history.Expiring;
import io.conclave.ctl.history.Moment;
import io.conclave.ctl.history.Scope;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.history.Undo;
import io.conclave.ctl.process.Console;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.member.peer.FreePort;
import io.conclave.net.grpc.Message;
import io.conclave.node.RunningMember;
import io.conclave.testkit.wire.Readiness;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * {@code history} and {@code undo} against a member with authentication, whose transactions hold
 * four keys. Each test has a prefix of its own. They run in turn, because some of them compact.
 */
@Tag("slow")
@Timeout(120)
@Execution(ExecutionMode.SAME_THREAD)
final class HistoryAndUndoTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final FreePorts PORTS = FreePorts.take();
  private static final String SECURED = "https://127.0.0.1:" + FreePort.take();

  @TempDir private static Path home;
  private static RunningMember member;
  private static HttpClient http;
  private static Client client;

  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  private String prefix;

  @BeforeAll
  static void start() throws Exception {
    Certificates.generate(home.resolve("tls"));
    member =
        RunningMember.start(
            List.of(
                "--data-dir=" + home.resolve("data"),
                "--listen-client-urls=" + PORTS.clientUrl() + "," + SECURED,
                "--advertise-client-urls=" + PORTS.clientUrl(),
                "--listen-peer-urls=" + PORTS.peerUrl(),
                "--initial-advertise-peer-urls=" + PORTS.peerUrl(),
                "--initial-cluster=default=" + PORTS.peerUrl(),
                "--cert-file=" + home.resolve("tls/member.crt"),
                "--key-file=" + home.resolve("tls/member.key"),
                "--trusted-ca-file=" + home.resolve("tls/ca.crt"),
                "--client-cert-auth",
                "--bcrypt-cost=4",
                "--max-txn-ops=4",
                "--max-request-bytes=20000"));
    Readiness.await(PORTS.clientUrl(), Duration.ZERO, PATIENCE, () -> {});
    http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    send("PUT", "/v2/auth/users/root", "{'user':'root','password':'r'}");
    send("PUT", "/v2/auth/roles/guest", role("guest", "'/open/*'", "'/open/*'"));
    send("PUT", "/v2/auth/roles/ann", role("ann", "'/ann/rw*','/ann/ro*'", "'/ann/rw*'"));
    send("PUT", "/v2/auth/users/ann", "{'user':'ann','password':'a','roles':['ann']}");
    send("PUT", "/v2/auth/enable", "");
    client =
        new Client(
            List.of(PORTS.clientUrl().toString()),
            new Client.Settings(
                Optional.empty(),
                false,
                Optional.of(new Credentials("root", "r")),
                PATIENCE,
                PATIENCE,
                PATIENCE,
                PATIENCE,
                Optional.empty()));
  }

  @AfterAll
  static void stop() throws Exception {
    client.close();
    http.close();
    member.close();
    member.ended().toCompletableFuture().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  @BeforeEach
  void choosePrefix(TestInfo test) {
    prefix = "/" + test.getTestMethod().orElseThrow().getName() + "/";
  }

  @Test
  void theHistoryHasTheWritesOfAllApisAndExpiry() throws Exception {
    send("POST", "/v1/keys" + prefix + "a", "value=one");
    send("PUT", "/v2/keys" + prefix + "a", "value=two&ttl=1");
    long index = revision() + 1;
    send("GET", "/v2/keys" + prefix + "a?wait=true&waitIndex=" + index, "");
    put("b\033[2J", "x");
    deleteAll();

    assertEquals(0, ctl("history --prefix " + prefix));
    assertEquals(
        List.of(
            "root delete b\\x1b[2J",
            "root put b\\x1b[2J",
            "- expire a",
            "root put a",
            "root put a"),
        rows());
    assertEquals(0, ctl("history " + prefix + "a --diff --action put --limit 1"));
    assertPrinted("    -one\n    +two\n");
    assertEquals(1, rows().size());
    assertEquals(0, ctl("history " + prefix + " --prefix --oldest-first --by root -w json"));
    JsonNode first = new ObjectMapper().readTree(printed().lines().findFirst().orElseThrow());
    assertEquals(prefix + "a", new String(first.path("key").binaryValue(), UTF_8));
    assertEquals(3, first.path("value_size").asInt());
  }

  @Test
  void theHistoryNamesACertificate() throws Exception {
    prefix = "/open/";
    String flags =
        " --endpoints=%s --cacert=%2$s/ca.crt --cert=%2$s/me.crt --key=%2$s/me.key"
            .formatted(SECURED, home.resolve("tls"));
    assertEquals(0, run("put /open/k v" + flags, InputStream.nullInputStream()), this::printed);
    assertEquals(0, ctl("history /open/k"));
    assertEquals(List.of("CN=me put k"), rows());
  }

  @Test
  void aUserSeesAndRestoresOnlyPermittedKeys() throws Exception {
    prefix = "/ann/";
    put("rw1", "1");
    put("ro", "2");
    put("secret", "3");
    long before = put("rw2", "4");
    deleteAll();

    assertEquals(0, ctl("history --prefix /ann/ --action delete --username ann:a"));
    assertEquals(List.of("root delete ro", "root delete rw1", "root delete rw2"), rows());
    assertPrinted("Keys that you may not read");
    assertEquals(0, undo(before, "--yes --user ann:a"), this::printed);
    assertPrinted("/ann/ro: you may not write it");
    assertPrinted("Keys that you may not read");
    assertFalse(printed().contains("secret") || printed().contains("ann:a"), this::printed);
    assertEquals(Map.of("rw1", "1", "rw2", "4"), keys());
    assertEquals(0, ctl("history /ann/rw1 --limit 1"));
    assertEquals(List.of("ann put rw1"), rows());
  }

  @Test
  void anUndoRestoresRevertsAndDeletesAtomicallyAndCanBeUndone() throws Exception {
    put("deleted", "1");
    put("same", "2");
    long before = put("changed", "3");
    Map<String, String> old = keys();
    delete("deleted");
    put("changed", "x");
    put("same", "x");
    put("same", "2");
    put("new", "4");
    Map<String, String> recent = keys();

    long revision = revision();
    assertEquals(0, undo(before, "--dry-run"));
    assertPrinted("3 keys: 1 to restore, 1 to revert, 1 to delete. This is one atomic");
    assertEquals(1, undo(before, ""), "no answer is a refusal");
    assertEquals(revision, revision());

    assertEquals(0, undoAfter(before, "", () -> {}));
    assertEquals(old, keys());
    assertEquals(revision + 1, revision());
    assertPrinted("undo --prefix " + prefix + " --to " + revision + "\n");
    assertEquals(0, undo(revision, "--yes"));
    assertEquals(recent, keys());
  }

  @Test
  void aTimeFromTheHistoryIsATarget() throws Exception {
    put("a", "1");
    ctl("history --prefix " + prefix);
    String time = printed().lines().toList().get(1).split(" +")[1];
    while (System.currentTimeMillis() <= OffsetDateTime.parse(time).toInstant().toEpochMilli()) {
      Thread.onSpinWait();
    }
    long mistake = deleteAll();
    assertEquals(0, undo(mistake, "--yes"));
    assertPrinted("Nothing to undo");
    assertPrinted("--to " + (mistake - 1) + "\n");
    assertEquals(0, ctl("undo " + prefix + "a --yes --to " + time), this::printed);
    assertEquals(Map.of("a", "1"), keys());
  }

  @Test
  void aKeyThatChangesWhileTheQuestionIsOpenStopsTheUndo() throws Exception {
    long before = fillAndDelete(9);
    assertEquals(1, undoAfter(before, "", () -> put("k8", "theirs")));
    assertPrinted("Nothing was written.");
    assertEquals(Map.of("k8", "theirs"), keys());

    assertEquals(1, undoAfter(before, "--skip-changed", () -> put("k8", "again")));
    assertPrinted("Put 8 of 9 keys back");
    assertEquals("again", keys().get("k8"));
  }

  @Test
  void aKeyThatIsCreatedAndDeletedAgainCountsAsChanged() throws Exception {
    long before = fillAndDelete(1);
    assertEquals(1, undoAfter(before, "", () -> createAndDelete("k0")));
    assertPrinted("k0: changed after the plan");
    assertEquals(Map.of(), keys());
  }

  @Test
  void keysThatChangeBetweenTransactionsAreLeftAloneOrReported() throws Exception {
    long before = fillAndDelete(12);
    Store.Transport racing =
        atWrite(
            2,
            (method, request) -> {
              createAndDelete("k2");
              createAndDelete("k9");
              return client.call(method, request);
            });
    assertThrows(StoreFailure.class, () -> undoThrough(racing, before, PATIENCE));
    assertPrinted("k2: restored, but another client created and deleted it");
    assertPrinted("k9: changed after the plan");
    assertEquals(11, keys().size());

    long full = revision();
    deleteAll();
    Store.Transport overtaken =
        atWrite(
            2,
            (method, request) -> {
              put("k3", "theirs");
              return client.call(method, request);
            });
    assertThrows(StoreFailure.class, () -> undoThrough(overtaken, full, PATIENCE));
    assertPrinted("Put 10 of 11 keys back");
    assertEquals("theirs", keys().get("k3"));
  }

  @Test
  void aLostRequestOrResponseIsSettled() throws Exception {
    for (boolean isApplied : List.of(true, false)) {
      long before = fillAndDelete(9);
      Store.Transport losing =
          atWrite(
              2,
              (method, request) -> {
                if (isApplied) {
                  client.call(method, request);
                }
                return timeOut(method, request);
              });
      undoThrough(losing, before, PATIENCE);
      assertPrinted("Put 9 keys back");
      assertEquals(9, keys().size());
      assertEquals(1, get("k5").number("version"));
    }
  }

  @Test
  void anUndoThatCannotContinueSaysHowFarItGot() throws Exception {
    long before = fillAndDelete(9);
    Store.Transport failing = atWrite(2, HistoryAndUndoTest::timeOut);
    assertThrows(StoreFailure.class, () -> undoThrough(failing, before, Duration.ZERO));
    assertPrinted("Put 4 of 9 keys back");
    assertPrinted("unknown whether the transaction from %sk4 to %1$sk7 (4".formatted(prefix));
    assertPrinted("Not written: 1 key of the plan, from " + prefix + "k8 on.");
    assertPrinted("To continue: conclavectl undo --prefix " + prefix + " --to " + before);
    assertEquals(0, undo(before, "--yes"));
    assertEquals(9, keys().size());
  }

  @Test
  void aCompactionStopsOnlyPlansThatAreNotYetMade() throws Exception {
    long before = fillAndDelete(9);
    Action compact =
        () -> {
          put("other", "1");
          long last = put("other", "2");
          client.call("KV/Compact", Message.of("CompactionRequest").set("revision", last));
        };
    assertEquals(0, undoAfter(before, "", compact), this::printed);
    assertEquals(10, keys().size());

    assertEquals(1, undo(before, "--yes"));
    var oldest = Pattern.compile("oldest possible target is --to (\\d+)").matcher(printed());
    assertTrue(oldest.find(), this::printed);
    assertEquals(0, undo(Long.parseLong(oldest.group(1)), "--yes"));
    assertEquals(Map.of("other", "1"), keys());
    assertEquals(1, ctl("undo --prefix " + prefix + " --to 1000d"));
    assertPrinted("oldest possible target");
  }

  @Test
  void keysThatWereToExpireDoNotBecomePermanent() throws Exception {
    long living = grant();
    long ended = grant();
    client.call("KV/Put", putRequest("living", "1").set("lease", living));
    client.call("KV/Put", putRequest("ended", "2").set("lease", ended));
    send("PUT", "/v2/keys" + prefix + "ttl", "value=3&ttl=1000");
    long before = revision();
    deleteAll();
    revoke(ended);

    assertEquals(0, undo(before, "--yes"));
    assertPrinted("ended: its lease has ended");
    assertPrinted("ttl: it had a v2 TTL");
    assertEquals(Map.of("living", "1"), keys());
    assertEquals(living, get("living").number("lease"));

    assertEquals(0, undo(before, "--yes --expiring 10m"));
    assertTrue(send("GET", "/v2/keys" + prefix + "ttl", "").contains("\"ttl\":"));
    assertTrue(get("ended").number("lease") != 0);

    deleteAll();
    assertEquals(1, undoAfter(before, "--expiring permanent", () -> revoke(living)));
    assertPrinted("living: its lease has ended");
    assertEquals(Map.of(), keys());
    assertEquals(0, undo(before, "--yes --expiring permanent"));
    assertEquals(0, get("ttl").number("lease"));
  }

  @Test
  void largeValuesAreSplitOrReportedAndV2WatchersSeeThemReturn() throws Exception {
    send("PUT", "/v2/keys" + prefix + "a", "value=" + "a".repeat(15_000));
    send("PUT", "/v2/keys" + prefix + "b", "value=" + "b".repeat(15_000));
    send("PUT", "/v2/keys" + prefix + "huge", "value=" + "c".repeat(30_000));
    long before = revision();
    send("DELETE", "/v2/keys" + prefix + "?recursive=true", "");
    long index = revision() + 1;

    assertEquals(0, undo(before, "--yes"), this::printed);
    assertPrinted("This is not atomic");
    assertPrinted("huge: it exceeds the member's --max-request-bytes");
    assertEquals(Map.of("a", "a".repeat(15_000), "b", "b".repeat(15_000)), keys());
    String event = send("GET", "/v2/keys" + prefix + "b?wait=true&waitIndex=" + index, "");
    assertTrue(event.startsWith("{\"action\":\"set\""), event);
  }

  private interface Action {
    void run() throws CallFailure;
  }

  private static String role(String name, String read, String write) {
    return "{'role':'%s','permissions':{'kv':{'read':[%s],'write':[%s]}}}"
        .formatted(name, read, write);
  }

  private static String send(String method, String path, String body) throws Exception {
    String type = body.startsWith("{") ? "json" : "x-www-form-urlencoded";
    HttpRequest request =
        HttpRequest.newBuilder(PORTS.clientUrl().resolve(path))
            .header("Content-Type", "application/" + type)
            .header(
                "Authorization",
                "Basic " + Base64.getEncoder().encodeToString("root:r".getBytes(UTF_8)))
            .method(method, BodyPublishers.ofString(body.replace('\'', '"')))
            .build();
    HttpResponse<String> response = http.send(request, BodyHandlers.ofString());
    assertEquals(2, response.statusCode() / 100, response::body);
    return response.body();
  }

  private static long revisionOf(Message response) {
    return response.message("header").orElseThrow().number("revision");
  }

  private long revision() throws CallFailure {
    return revisionOf(client.call("KV/Range", all("RangeRequest")));
  }

  private KeyRange range() {
    return new KeyRange(Bytes.utf8(prefix), Bytes.utf8(prefix.replaceFirst("/$", "0")));
  }

  private Message all(String type) {
    return Message.of(type).set("key", range().key()).set("range_end", range().end());
  }

  private Message putRequest(String name, String value) {
    return Message.of("PutRequest").set("key", prefix + name).set("value", value);
  }

  private long put(String name, String value) throws CallFailure {
    return revisionOf(client.call("KV/Put", putRequest(name, value)));
  }

  private void delete(String name) throws CallFailure {
    client.call("KV/DeleteRange", Message.of("DeleteRangeRequest").set("key", prefix + name));
  }

  private void createAndDelete(String name) throws CallFailure {
    put(name, "theirs");
    delete(name);
  }

  private long deleteAll() throws CallFailure {
    return revisionOf(client.call("KV/DeleteRange", all("DeleteRangeRequest")));
  }

  /** Returns the revision at which all the keys existed. */
  private long fillAndDelete(int count) throws CallFailure {
    for (int i = 0; i < count; i++) {
      put("k" + i, "v" + i);
    }
    return deleteAll() - 1;
  }

  private Message get(String name) throws CallFailure {
    Message request = Message.of("RangeRequest").set("key", prefix + name);
    return client.call("KV/Range", request).messages("kvs").getFirst();
  }

  private Map<String, String> keys() throws CallFailure {
    Map<String, String> keys = new TreeMap<>();
    for (Message kv : client.call("KV/Range", all("RangeRequest")).messages("kvs")) {
      keys.put(kv.bytes("key").utf8().substring(prefix.length()), kv.bytes("value").utf8());
    }
    return keys;
  }

  private static long grant() throws CallFailure {
    Message request = Message.of("LeaseGrantRequest").set("TTL", 1000);
    return client.call("Lease/LeaseGrant", request).number("ID");
  }

  private static void revoke(long lease) throws CallFailure {
    client.call("Lease/LeaseRevoke", Message.of("LeaseRevokeRequest").set("ID", lease));
  }

  private static Message timeOut(String method, Message request) throws CallFailure {
    return client.call(method, request, Duration.ZERO);
  }

  /** Returns a transport that gives the transaction with this number to {@code special}. */
  private static Store.Transport atWrite(int number, Store.Transport special) {
    AtomicInteger writes = new AtomicInteger();
    return (method, request) -> {
      boolean isWrite =
          method.equals("KV/Txn")
              && request.messages("success").stream()
                  .anyMatch(operation -> operation.message("request_put").isPresent());
      return isWrite && writes.incrementAndGet() == number
          ? special.call(method, request)
          : client.call(method, request);
    };
  }

  private void undoThrough(Store.Transport transport, long to, Duration patience) throws Exception {
    var request =
        new Undo.Request(
            new Scope(Bytes.utf8(prefix), range()),
            new Moment.Revision(to),
            new Expiring.Skip(),
            Undo.Consent.YES,
            false,
            false,
            patience,
            "conclavectl");
    new Undo(new Store(transport), request, console(InputStream.nullInputStream())).run();
  }

  private int undo(long to, String flags) {
    return ctl("undo --prefix %s --to %d %s".formatted(prefix, to, flags));
  }

  /** Runs an undo, does something while its question is open, and then confirms. */
  private int undoAfter(long to, String flags, Action meanwhile) {
    var answer =
        new ByteArrayInputStream("y\n".getBytes(UTF_8)) {
          @Override
          public synchronized int read() {
            try {
              if (pos == 0) {
                meanwhile.run();
              }
              return super.read();
            } catch (CallFailure failure) {
              throw new AssertionError(failure);
            }
          }
        };
    return run(asRoot("undo --prefix %s --to %d %s".formatted(prefix, to, flags)), answer);
  }

  private int ctl(String command) {
    return run(asRoot(command), InputStream.nullInputStream());
  }

  private static String asRoot(String command) {
    return "--endpoint=" + PORTS.clientUrl() + " --user=root:r " + command;
  }

  private int run(String command, InputStream in) {
    List<String> words = new ArrayList<>(List.of(command.split(" +")));
    words.add("--command-timeout=60s");
    return Conclavectl.run(words, console(in));
  }

  private Console console(InputStream in) {
    output.reset();
    var stream = new PrintStream(output, true, UTF_8);
    return new Console(in, stream, stream, Map.of());
  }

  private String printed() {
    return output.toString(UTF_8);
  }

  private void assertPrinted(String text) {
    assertTrue(printed().contains(text), this::printed);
  }

  /** Returns the user, action and name of each change that was printed. */
  private List<String> rows() {
    return printed()
        .lines()
        .filter(line -> line.matches("\\d+ +\\d{4}-.*"))
        .map(line -> line.replace(prefix, "").replaceAll(" +", " ").split(" ", 3)[2])
        .toList();
  }
}
