package io.conclave.testkit.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Credentials;
import io.conclave.ctl.Conclavectl;
import io.conclave.ctl.connection.CallOptions;
import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.history.ChangeFilter;
import io.conclave.ctl.history.Expiring;
import io.conclave.ctl.history.Moment;
import io.conclave.ctl.history.Scope;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.Undo;
import io.conclave.ctl.process.Console;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.loopback.FreePort;
import io.conclave.net.grpc.ChangeListRequest;
import io.conclave.net.grpc.ChangeListResponse;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.TxnResponse;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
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
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member with authentication whose transactions hold four keys, and helpers that write keys and
 * run {@code history} and {@code undo}. Each test has a prefix of its own.
 */
@Needs(Program.ANY_OPENSSL)
abstract class HistoryFixture {
  static final Duration PATIENCE = Duration.ofMinutes(1);
  static final String SECURED = "https://127.0.0.1:" + FreePort.take();

  @TempDir static Path home;
  private static MemberProcess member;
  private static HttpClient http;
  static Client client;

  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  String prefix;

  @BeforeAll
  static void start() throws Exception {
    Certificates.generate(home.resolve("tls"));
    member = MemberProcess.prepare(LaunchCommand.member(), "default", home);
    member.start(
        List.of(
            "--listen-client-urls=" + member.clientUrl() + "," + SECURED,
            "--cert-file=" + home.resolve("tls/member.crt"),
            "--key-file=" + home.resolve("tls/member.key"),
            "--trusted-ca-file=" + home.resolve("tls/ca.crt"),
            "--client-cert-auth",
            "--bcrypt-cost=4",
            "--max-txn-ops=4",
            "--max-request-bytes=20000"));
    member.awaitReady();
    http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    send("PUT", "/v2/auth/users/root", "{'user':'root','password':'r'}");
    send("PUT", "/v2/auth/roles/guest", role("guest", "'/open/*'", "'/open/*'"));
    send("PUT", "/v2/auth/roles/ann", role("ann", "'/ann/rw*','/ann/ro*'", "'/ann/rw*'"));
    send("PUT", "/v2/auth/users/ann", "{'user':'ann','password':'a','roles':['ann']}");
    send("PUT", "/v2/auth/enable", "");
    client =
        new Client(
            List.of(member.clientUrl().toString()),
            new ConnectionSettings(
                Optional.empty(),
                false,
                Optional.of(new Credentials("root", "r")),
                PATIENCE,
                PATIENCE,
                PATIENCE,
                PATIENCE,
                Optional.empty(),
                CallOptions.NONE));
  }

  @AfterAll
  static void stop() throws Exception {
    client.close();
    http.close();
    member.close();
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
        HttpRequest.newBuilder(member.clientUrl().resolve(path))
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

  long revision() throws CallFailure {
    return client.call(KvService.RANGE, all()).headerOrEmpty().revision();
  }

  private KeyRange range() {
    return new KeyRange(Bytes.utf8(prefix), Bytes.utf8(prefix.replaceFirst("/$", "0")));
  }

  private RangeRequest all() {
    return new RangeRequest().key(range().key()).rangeEnd(range().end());
  }

  PutRequest putRequest(String name, String value) {
    return new PutRequest().key(prefix + name).value(value);
  }

  long put(String name, String value) throws CallFailure {
    return client.call(KvService.PUT, putRequest(name, value)).headerOrEmpty().revision();
  }

  void delete(String name) throws CallFailure {
    client.call(KvService.DELETE_RANGE, new DeleteRangeRequest().key(prefix + name));
  }

  void createAndDelete(String name) throws CallFailure {
    put(name, "theirs");
    delete(name);
  }

  long deleteAll() throws CallFailure {
    return client
        .call(
            KvService.DELETE_RANGE,
            new DeleteRangeRequest().key(range().key()).rangeEnd(range().end()))
        .headerOrEmpty()
        .revision();
  }

  /** Returns the revision at which all the keys existed. */
  long fillAndDelete(int count) throws CallFailure {
    for (int i = 0; i < count; i++) {
      put("k" + i, "v" + i);
    }
    return deleteAll() - 1;
  }

  KeyValue get(String name) throws CallFailure {
    RangeRequest request = new RangeRequest().key(prefix + name);
    return client.call(KvService.RANGE, request).kvs().getFirst();
  }

  Map<String, String> keys() throws CallFailure {
    Map<String, String> keys = new TreeMap<>();
    for (KeyValue kv : client.call(KvService.RANGE, all()).kvs()) {
      keys.put(kv.key().utf8().substring(prefix.length()), kv.value().utf8());
    }
    return keys;
  }

  static long grant() throws CallFailure {
    LeaseGrantRequest request = new LeaseGrantRequest().ttl(1000);
    return client.call(LeaseService.LEASE_GRANT, request).id();
  }

  static void revoke(long lease) throws CallFailure {
    client.call(LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(lease));
  }

  static TxnResponse timeOut(TxnRequest request) throws CallFailure {
    return client.call(KvService.TXN, request, Duration.ZERO);
  }

  interface Write {
    TxnResponse send(TxnRequest request) throws CallFailure;
  }

  /** Returns a transport that gives the transaction with this number to {@code special}. */
  static Client.Calls atWrite(int number, Write special) {
    AtomicInteger writes = new AtomicInteger();
    return new Client.Calls() {
      @Override
      @SuppressWarnings("unchecked") // The response to a TxnRequest is a TxnResponse.
      public <Q extends Message, R extends Message> R call(Rpc<Q, R> method, Q request)
          throws CallFailure {
        return request instanceof TxnRequest txn
                && txn.success().stream().anyMatch(operation -> operation.requestPut().isPresent())
                && writes.incrementAndGet() == number
            ? (R) special.send(txn)
            : client.call(method, request);
      }
    };
  }

  /** Returns a transport that edits the lists of changes from which a plan is made. */
  static Client.Calls editingPlan(Consumer<ChangeListResponse> edit) {
    return new Client.Calls() {
      @Override
      public <Q extends Message, R extends Message> R call(Rpc<Q, R> method, Q request)
          throws CallFailure {
        R response = client.call(method, request);
        if (request instanceof ChangeListRequest list && list.values()) {
          edit.accept((ChangeListResponse) response);
        }
        return response;
      }
    };
  }

  void undoThrough(Client.Calls transport, long to, Duration patience) throws Exception {
    undoThrough(transport, to, Undo.Consent.YES, patience);
  }

  void undoThrough(Client.Calls transport, long to, Undo.Consent consent, Duration patience)
      throws Exception {
    undoThrough(transport, to, consent, new Expiring.Skip(), patience);
  }

  void undoThrough(
      Client.Calls transport, long to, Undo.Consent consent, Expiring expiring, Duration patience)
      throws Exception {
    var request =
        new Undo.Request(
            Scope.prefix(Bytes.utf8(prefix)),
            ChangeFilter.after(new Moment.Revision(to)),
            expiring,
            consent,
            Set.of(),
            patience,
            "conclavectl");
    new Undo(new Store(transport), request, console(InputStream.nullInputStream())).run();
  }

  int undo(long to, String flags) {
    return ctl("undo --prefix %s --to %d %s".formatted(prefix, to, flags));
  }

  /** Runs the command that the last undo printed for its own reversal. */
  int undoTheUndo() {
    String line =
        printed().lines().filter(each -> each.startsWith("To undo this")).findFirst().orElseThrow();
    return ctl(line.substring(line.lastIndexOf(" undo ") + 1).replace("'", "") + " --yes");
  }

  /** Runs an undo, does something while its question is open, and then confirms. */
  int undoAfter(long to, String flags, Action meanwhile) {
    return confirmAfter("undo --prefix %s --to %d %s".formatted(prefix, to, flags), meanwhile);
  }

  int confirmAfter(String command, Action meanwhile) {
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
    return run(asRoot(command), answer);
  }

  int ctl(String command) {
    return run(asRoot(command), InputStream.nullInputStream());
  }

  static String asRoot(String command) {
    return "--endpoint=" + member.clientUrl() + " --user=root:r " + command;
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
