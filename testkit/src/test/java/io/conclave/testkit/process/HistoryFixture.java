package io.conclave.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Credentials;
import io.conclave.ctl.Conclavectl;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.history.Expiring;
import io.conclave.ctl.history.Moment;
import io.conclave.ctl.history.Scope;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.Undo;
import io.conclave.ctl.process.Console;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.loopback.FreePort;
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
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member with authentication whose transactions hold four keys, and helpers that write keys and
 * run {@code history} and {@code undo}. Each test has a prefix of its own.
 */
abstract class HistoryFixture {
  static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final FreePorts PORTS = FreePorts.take();
  static final String SECURED = "https://127.0.0.1:" + FreePort.take();

  @TempDir static Path home;
  private static RunningMember member;
  private static HttpClient http;
  static Client client;

  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  String prefix;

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

  interface Action {
    void run() throws CallFailure;
  }

  private static String role(String name, String read, String write) {
    return "{'role':'%s','permissions':{'kv':{'read':[%s],'write':[%s]}}}"
        .formatted(name, read, write);
  }

  static String send(String method, String path, String body) throws Exception {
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

  long revision() throws CallFailure {
    return revisionOf(client.call("KV/Range", all("RangeRequest")));
  }

  private KeyRange range() {
    return new KeyRange(Bytes.utf8(prefix), Bytes.utf8(prefix.replaceFirst("/$", "0")));
  }

  private Message all(String type) {
    return Message.of(type).set("key", range().key()).set("range_end", range().end());
  }

  Message putRequest(String name, String value) {
    return Message.of("PutRequest").set("key", prefix + name).set("value", value);
  }

  long put(String name, String value) throws CallFailure {
    return revisionOf(client.call("KV/Put", putRequest(name, value)));
  }

  void delete(String name) throws CallFailure {
    client.call("KV/DeleteRange", Message.of("DeleteRangeRequest").set("key", prefix + name));
  }

  void createAndDelete(String name) throws CallFailure {
    put(name, "theirs");
    delete(name);
  }

  long deleteAll() throws CallFailure {
    return revisionOf(client.call("KV/DeleteRange", all("DeleteRangeRequest")));
  }

  /** Returns the revision at which all the keys existed. */
  long fillAndDelete(int count) throws CallFailure {
    for (int i = 0; i < count; i++) {
      put("k" + i, "v" + i);
    }
    return deleteAll() - 1;
  }

  Message get(String name) throws CallFailure {
    Message request = Message.of("RangeRequest").set("key", prefix + name);
    return client.call("KV/Range", request).messages("kvs").getFirst();
  }

  Map<String, String> keys() throws CallFailure {
    Map<String, String> keys = new TreeMap<>();
    for (Message kv : client.call("KV/Range", all("RangeRequest")).messages("kvs")) {
      keys.put(kv.bytes("key").utf8().substring(prefix.length()), kv.bytes("value").utf8());
    }
    return keys;
  }

  static long grant() throws CallFailure {
    Message request = Message.of("LeaseGrantRequest").set("TTL", 1000);
    return client.call("Lease/LeaseGrant", request).number("ID");
  }

  static void revoke(long lease) throws CallFailure {
    client.call("Lease/LeaseRevoke", Message.of("LeaseRevokeRequest").set("ID", lease));
  }

  static Message timeOut(String method, Message request) throws CallFailure {
    return client.call(method, request, Duration.ZERO);
  }

  /** Returns a transport that gives the transaction with this number to {@code special}. */
  static Store.Transport atWrite(int number, Store.Transport special) {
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

  void undoThrough(Store.Transport transport, long to, Duration patience) throws Exception {
    undoThrough(transport, to, Undo.Consent.YES, patience);
  }

  void undoThrough(Store.Transport transport, long to, Undo.Consent consent, Duration patience)
      throws Exception {
    var request =
        new Undo.Request(
            new Scope(Bytes.utf8(prefix), range()),
            new Moment.Revision(to),
            new Expiring.Skip(),
            consent,
            false,
            false,
            patience,
            "conclavectl");
    new Undo(new Store(transport), request, console(InputStream.nullInputStream())).run();
  }

  int undo(long to, String flags) {
    return ctl("undo --prefix %s --to %d %s".formatted(prefix, to, flags));
  }

  /** Runs an undo, does something while its question is open, and then confirms. */
  int undoAfter(long to, String flags, Action meanwhile) {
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

  int ctl(String command) {
    return run(asRoot(command), InputStream.nullInputStream());
  }

  private static String asRoot(String command) {
    return "--endpoint=" + PORTS.clientUrl() + " --user=root:r " + command;
  }

  int run(String command, InputStream in) {
    List<String> words = new ArrayList<>(List.of(command.split(" +")));
    words.add("--command-timeout=60s");
    return Conclavectl.run(words, console(in));
  }

  private Console console(InputStream in) {
    output.reset();
    var stream = new PrintStream(output, true, UTF_8);
    return new Console(in, stream, stream, Map.of());
  }

  String printed() {
    return output.toString(UTF_8);
  }

  void assertPrinted(String text) {
    assertTrue(printed().contains(text), this::printed);
  }

  /** Returns the user, action and name of each change that was printed. */
  List<String> rows() {
    return printed()
        .lines()
        .filter(line -> line.matches("\\d+ +\\d{4}-.*"))
        .map(line -> line.replace(prefix, "").replaceAll(" +", " ").split(" ", 3)[2])
        .toList();
  }
}
