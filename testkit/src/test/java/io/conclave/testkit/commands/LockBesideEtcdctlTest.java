package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.conclave.base.Bytes;
import io.conclave.ctl.Conclavectl;
import io.conclave.junit.ConclaveExtension;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The {@code lock} of v2 and the real {@code etcdctl lock} of v3, with authentication on. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
@Tag("portable")
@Needs(Program.ETCDCTL)
final class LockBesideEtcdctlTest {
  private static final String ROOT = "root:secret";
  private static final String APP = "app:secret";

  /**
   * Each command logs in, so the passwords have the lowest cost. Locks must not need the JSON
   * gateway.
   */
  @RegisterExtension
  static final ConclaveExtension etcd =
      ConclaveExtension.builder()
          .withAdditionalArgs("--bcrypt-cost=4", "--enable-grpc-gateway=false")
          .build();

  @TempDir private Path files;
  private final List<Process> started = new ArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    for (String step :
        List.of(
            "user add " + ROOT,
            "user grant-role root root",
            "user add " + APP,
            "role add app",
            "role grant-permission app readwrite /own/ --prefix",
            "user grant-role app app",
            "auth enable")) {
      assertEquals(0, etcdctl(List.of(step.split(" "))).start().waitFor(), step);
    }
  }

  @AfterEach
  void stopCommands() {
    for (Process process : started) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"/jobs/nightly", "mylock", "/trailing/"})
  void bothKindsGetTheLockInTheOrderOfTheirArrival(String name) throws Exception {
    List<Process> queue = new ArrayList<>();
    for (String holder : List.of("etcdctl-1", "ours-2", "etcdctl-3", "ours-4")) {
      queue.add(holder.startsWith("ours") ? ours(ROOT, name, holder) : theirs(name, holder));
      Polling.await(() -> holder + " in the queue", () -> keys(name + "/").size() == queue.size());
    }
    String expected = "";
    for (String holder : List.of("etcdctl-1", "ours-2", "etcdctl-3", "ours-4")) {
      Polling.await(() -> holder + " holds the lock", () -> read("log").contains("+" + holder));
      Files.createFile(files.resolve(holder));
      expected += "+" + holder + "\n-" + holder + "\n";
    }
    for (Process process : queue) {
      assertEquals(0, process.waitFor());
    }
    assertEquals(expected, read("log"));
    assertTrue(token("ours-2") < token("ours-4"));
    assertEquals(List.of(), keys(name + "/"));
  }

  @Test
  void aLockThatNeedsGrpcIsRefusedBehindAProxyForHttp1() throws Exception {
    HttpServer proxy = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    proxy.createContext("/", LockBesideEtcdctlTest::forward);
    proxy.start();
    try {
      List<String> command = new ArrayList<>(conclavectl());
      command.addAll(List.of("--timeout=60s", "--username=" + ROOT, "--no-sync"));
      command.addAll(
          List.of(
              "--endpoints=http://127.0.0.1:" + proxy.getAddress().getPort(),
              "lock",
              "proxied",
              "true"));
      Process process = throughV2(command).redirectErrorStream(true).start();
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertEquals(4, process.waitFor(), output);
      assertTrue(output.contains("use '/proxied' in all clients"), output);
      assertEquals(List.of(), keys("/proxied/"));
    } finally {
      proxy.stop(0);
    }
  }

  private static void forward(HttpExchange exchange) throws IOException {
    List<WireHeader> headers = new ArrayList<>();
    for (String name : List.of("Authorization", "Content-Type")) {
      exchange
          .getRequestHeaders()
          .getOrDefault(name, List.of())
          .forEach(value -> headers.add(new WireHeader(name, value)));
    }
    var request =
        new WireRequest(
            exchange.getRequestMethod(),
            exchange.getRequestURI().toString(),
            headers,
            Optional.of(Bytes.adopt(exchange.getRequestBody().readAllBytes())));
    var response =
        WireConnection.exchange(etcd.member(0).clientEndpoint(), request, Duration.ofMinutes(1));
    response
        .head()
        .headers()
        .forEach(header -> exchange.getResponseHeaders().set(header.name(), header.value()));
    exchange.sendResponseHeaders(response.head().status(), response.body().length());
    exchange.getResponseBody().write(response.body().unsafeArray());
    exchange.close();
  }

  /** Released versions join only the v2 queue, with the key that this test creates. */
  @Test
  void aNameWithoutASlashStillWaitsInTheV2Directory() throws Exception {
    String released = "/older/" + "%020d".formatted(1);
    assertEquals(0, asRoot("put", released, "").start().waitFor());
    Process waiting = ours(ROOT, "older", "ours");
    Polling.await(
        () -> "its watch", () -> metrics().matches("(?s).*\netcd_store_watchers [1-9].*"));
    assertEquals("", read("log"));
    Files.createFile(files.resolve("ours"));
    assertEquals(0, asRoot("del", released).start().waitFor());
    assertEquals(0, waiting.waitFor());
  }

  @Test
  void otherKeysAndLongerNamesDoNotHoldTheLock() throws Exception {
    for (String key : List.of("/data/db", "data/db", "/data/1")) {
      assertEquals(0, asRoot("put", key, "1").start().waitFor());
    }
    theirs("data/nested", "nested");
    Polling.await(() -> "the nested lock", () -> read("log").contains("+nested"));
    Files.createFile(files.resolve("ours"));
    assertEquals(0, ours(ROOT, "data", "ours").waitFor());
  }

  /** The key looks like the v3 entry of a process that is behind this one in the v2 queue. */
  @Test
  void anOvertakenProcessJoinsBothQueuesOnceMore() throws Exception {
    long revision;
    try (var lines =
        asRoot("put", "-w=json", "raced/x/" + "9".repeat(20), "").start().inputReader()) {
      revision = Long.parseLong(lines.readLine().replaceAll(".*\"revision\":(\\d+).*", "$1"));
    }
    Files.createFile(files.resolve("ours"));
    assertEquals(0, ours(ROOT, "raced", "ours").waitFor());
    assertTrue(token("ours") > revision + 2);
    assertEquals(1, keys("raced/").size());
    assertEquals(List.of(), keys("/raced/"));
  }

  @Test
  void theCommandEndsWhenItsV3KeyIsDeleted() throws Exception {
    Process holder = ours(ROOT, "deleted", "ours");
    Polling.await(() -> "the lock", () -> read("log").contains("+ours"));
    assertEquals(0, asRoot("del", "--prefix", "deleted/").start().waitFor());
    assertEquals(4, holder.waitFor());
    assertFalse(read("log").contains("-ours"));
  }

  @Test
  void aUserWithRightsOnlyForTheV2DirectoryIsRefused() throws Exception {
    Files.createFile(files.resolve("ours"));
    assertEquals(4, ours(APP, "own/job", "ours").waitFor(), () -> read("ours.out"));
    assertTrue(read("ours.out").contains("use '/own/job' in all"), () -> read("ours.out"));
    assertEquals("", read("log"));
    assertEquals(List.of(), keys("/own/job/"));
  }

  /** Logs its start and its end, and ends when a file with the holder's name exists. */
  private static List<String> job(String holder) {
    String script =
        "echo $CONCLAVE_LOCK_INDEX > $0.token; echo +$0 >> log;"
            + " until [ -e $0 ]; do sleep 0.05; done; echo -$0 >> log";
    return List.of("--", "sh", "-c", script, holder);
  }

  private Process ours(String user, String name, String holder) throws IOException {
    List<String> command = new ArrayList<>(conclavectl());
    command.addAll(List.of("--timeout=60s", "--username=" + user));
    command.addAll(List.of("--endpoints=" + etcd.member(0).clientEndpoint(), "lock", name));
    command.addAll(job(holder));
    return start(throughV2(command), holder);
  }

  private static ProcessBuilder throughV2(List<String> command) {
    ProcessBuilder builder = TestProcess.builder(command);
    builder.environment().put("ETCDCTL_API", "2");
    return builder;
  }

  /** Returns the launcher if node is packaged, because its AOT cache makes each start cheap. */
  private static List<String> conclavectl() throws IOException {
    Path root = LaunchCommand.projectRoot();
    if (Files.exists(root.resolve("node/ctl/target/jdk.properties"))) {
      return List.of(root.resolve("deploy/bin/conclavectl").toString());
    }
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:TieredStopAtLevel=1",
        "-cp",
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
        Conclavectl.class.getName());
  }

  private Process theirs(String name, String holder) throws IOException {
    ProcessBuilder builder = asRoot("lock", "--ttl=60", name);
    builder.command().addAll(job(holder));
    return start(builder, holder);
  }

  private Process start(ProcessBuilder builder, String holder) throws IOException {
    builder.directory(files.toFile()).redirectErrorStream(true);
    Process process = builder.redirectOutput(files.resolve(holder + ".out").toFile()).start();
    started.add(process);
    return process;
  }

  private static ProcessBuilder asRoot(String... words) {
    ProcessBuilder builder = etcdctl(List.of("--user=" + ROOT));
    builder.command().addAll(List.of(words));
    return builder;
  }

  private static ProcessBuilder etcdctl(List<String> words) {
    var builder =
        TestProcess.builder(
            Program.ETCDCTL.command(), "--dial-timeout=60s", "--command-timeout=60s");
    builder.command().add("--endpoints=" + etcd.member(0).clientEndpoint());
    builder.command().addAll(words);
    builder.environment().put("ETCDCTL_API", "3");
    return builder;
  }

  private static List<String> keys(String prefix) {
    try (var lines = asRoot("get", "--prefix", "--keys-only", prefix).start().inputReader()) {
      return lines.lines().filter(line -> !line.isEmpty()).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String metrics() {
    try (var body = etcd.member(0).clientEndpoint().resolve("/metrics").toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private long token(String holder) {
    return Long.parseLong(read(holder + ".token").strip());
  }

  private String read(String file) {
    try {
      return Files.exists(files.resolve(file)) ? Files.readString(files.resolve(file)) : "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
