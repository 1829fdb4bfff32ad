package io.conclave.testkit.manual;

import static io.conclave.testkit.manual.ApplicationExamples.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveExtension;
import io.conclave.junit.Member;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.manual.ApplicationExamples.Held;
import io.conclave.testkit.process.GoProgram;
import io.conclave.testkit.process.ShellScript;
import io.conclave.testkit.wire.JetcdErrors;
import io.etcd.jetcd.Client;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of docs/apps/applications.md, and kills the leader meanwhile. */
@Tag("campaign")
@Tag("ecosystem")
@Timeout(180)
@SuppressWarnings("try") // a fault exists only to be closed
final class ApplicationGuideTest {
  private static final int ATTEMPTS = 60;

  @RegisterExtension
  static final ConclaveExtension etcd =
      ConclaveExtension.builder().withNodes(3).withResetBetweenTests().build();

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Client client = Client.builder().endpoints(etcd.clientEndpoints()).build();

  @AfterEach
  void stop() {
    threads.shutdownNow();
    threads.close();
    client.close();
  }

  @Test
  void thePageShowsTheCodeThatRunsHere() throws IOException {
    String source =
        Files.readString(
            Path.of("src/test/java/io/conclave/testkit/manual/ApplicationExamples.java"));
    assertEquals(6, blocks("java").size());
    for (String block : blocks("java")) {
      assertTrue(source.replaceAll("\\s", "").contains(block.replaceAll("\\s", "")), block);
    }
  }

  @Test
  void theCommandsWorkWithoutTheFormerLeader(@TempDir Path directory) throws Exception {
    killLeader();
    Map<String, String> variables =
        Map.of(
            "PATH",
            ShellScript.root().resolve("deploy/bin") + ":" + System.getenv("PATH"),
            "ETCDCTL_COMMAND_TIMEOUT",
            "60s",
            "ETCDCTL_ENDPOINTS",
            String.join(",", etcd.clientEndpoints().stream().map(URI::toString).toList()));
    var outcome =
        ShellScript.run(List.of("-ec", String.join("", blocks("sh"))), directory, variables);
    assertEquals(0, outcome.exitCode(), outcome.output());
    String expected =
        """
        (?s).*SUCCESS.*/db
        new-host
        .*/port
        5433
        .*/web/\\w+
        10.0.0.1:8080
        my token is \\d+
        /shop/scheduler/\\w+
        10.0.0.1:8080
        """;
    assertTrue(outcome.output().matches(expected), outcome.output());
  }

  @Test
  void aProgramFollowsThroughAKillAndACompaction() throws Exception {
    Member leader = etcd.leader();
    try (Client atLeader = Client.builder().endpoints(leader.clientEndpoint()).build()) {
      put("/config/a", "1");
      BlockingQueue<Map<String, String>> seen = follow(atLeader, "/config/");
      await(seen, Map.of("/config/a", "1"));
      put("/config/a", "2");
      await(seen, Map.of("/config/a", "2"));
      try (var _ = leader.cutClients()) {
        killLeader();
        retrying(() -> client.getKVClient().delete(bytes("/config/a")).get());
        put("/config/b", "3");
        leader.restart();
        etcd.compact();
      }
      await(seen, Map.of("/config/b", "3"));
      put("/config/b", "4");
      await(seen, Map.of("/config/b", "4"));
    }
  }

  @Test
  void anInstanceRegistersAgainAndDisappearsWhenItDies() throws Exception {
    BlockingQueue<Map<String, String>> seen = follow(client, "/web/");
    Future<?> instance =
        threads.submit(() -> {
          ApplicationExamples.register(client, "/web/", "here");
          return null;
        });
    awaitValues(seen, Set.of("here"));
    killLeader();
    etcd.advanceTime(Duration.ofMinutes(1));
    put("/web/b", "there");
    awaitValues(seen, Set.of("here", "there"));
    instance.cancel(true);
    await(seen, Map.of("/web/b", "there"));
  }

  @Test
  void aFormerHolderOfALockIsFenced() throws Exception {
    handOver((lease, address) -> ApplicationExamples.lock(client, "/job", lease));
  }

  @Test
  void aFormerLeaderOfAnElectionIsFenced() throws Exception {
    handOver((lease, address) -> ApplicationExamples.campaign(client, "/job", lease, address));
    var leader = retrying(() -> client.getElectionClient().leader(bytes("/job")).get());
    assertEquals("second", leader.getKv().getValue().toString(UTF_8));
  }

  @Test
  @Needs(Program.PYTHON_WITH_ETCD3)
  void thePythonProgramFollowsThroughKills() throws Exception {
    assertFollowsThroughKills(
        List.of(Program.PYTHON_WITH_ETCD3.command(), "-c", blocks("python").getFirst()),
        "{'/shop/config/port': '%d'}"::formatted,
        "{}");
  }

  /** Debian 12 has the client of etcd 3.4, whose import the page names too. */
  @Test
  @Needs(Program.GO_WITH_ETCD)
  @Timeout(900) // The first run on a machine compiles gRPC.
  void theGoProgramFollowsThroughKills(@TempDir Path directory) throws Exception {
    Path source =
        Files.writeString(
            directory.resolve("follow.go"),
            blocks("go")
                .getFirst()
                .replace("go.etcd.io/etcd/client/v3", "go.etcd.io/etcd/clientv3"));

    assertFollowsThroughKills(
        List.of(GoProgram.build(source, directory.resolve("follow")).toString()),
        "map[/shop/config/port:%d]"::formatted,
        "map[]");
  }

  /**
   * Kills the leader, and then each other member, so that the program has to change its member.
   *
   * @param withPort the line that the program prints for a port
   * @param empty the line that it prints without keys
   */
  private void assertFollowsThroughKills(
      List<String> words, IntFunction<String> withPort, String empty) throws Exception {
    List<String> command = new ArrayList<>(words);
    etcd.clientEndpoints().forEach(endpoint -> command.add(endpoint.getAuthority()));
    Process program = TestProcess.builder(command).redirectErrorStream(true).start();
    try {
      awaitLine(program, empty);
      List<Member> victims = new ArrayList<>(List.of(etcd.leader()));
      victims.addAll(etcd.followers());
      int port = 0;
      for (Member victim : victims) {
        victim.kill();
        put("/shop/config/port", Integer.toString(++port));
        awaitLine(program, withPort.apply(port));
        victim.restart();
      }
      retrying(() -> client.getKVClient().delete(bytes("/shop/config/port")).get());
      awaitLine(program, empty);
    } finally {
      program.destroyForcibly().waitFor();
    }
  }

  /** Reads in another thread, because the test's timeout cannot interrupt a read. */
  private void awaitLine(Process program, String line) throws Exception {
    List<String> printed = new CopyOnWriteArrayList<>();
    Future<Boolean> found =
        threads.submit(
            () -> program.inputReader(UTF_8).lines().peek(printed::add).anyMatch(line::equals));
    try {
      assertTrue(found.get(), () -> "the program ended before it printed " + line + ": " + printed);
    } catch (InterruptedException timeout) {
      throw new AssertionError("the program did not print " + line + ": " + printed, timeout);
    }
  }

  private interface Acquisition {
    Held acquire(long lease, String address) throws Exception;
  }

  private void handOver(Acquisition how) throws Exception {
    long firstLease = grant();
    Held first = retrying(() -> how.acquire(firstLease, "first"));
    long secondLease = grant();
    Future<Held> waiting = threads.submit(() -> retrying(() -> how.acquire(secondLease, "second")));
    killLeader();
    assertTrue(retrying(() -> ApplicationExamples.putIfHeld(client, first, "/result", "1")));
    assertFalse(waiting.isDone());

    etcd.expireLease(firstLease);
    Held second = waiting.get();
    assertTrue(second.token() > first.token());
    assertTrue(retrying(() -> ApplicationExamples.putIfHeld(client, second, "/result", "2")));
    assertFalse(retrying(() -> ApplicationExamples.putIfHeld(client, first, "/result", "3")));
  }

  private static void killLeader() {
    etcd.leader().kill();
    etcd.awaitLeader();
  }

  private BlockingQueue<Map<String, String>> follow(Client through, String prefix) {
    BlockingQueue<Map<String, String>> seen = new LinkedBlockingQueue<>();
    var _ =
        threads.submit(() -> {
          ApplicationExamples.follow(through, prefix, seen::add);
          return null;
        });
    return seen;
  }

  private static void await(BlockingQueue<Map<String, String>> seen, Map<String, String> keys)
      throws InterruptedException {
    while (!seen.take().equals(keys)) {
      // An earlier state was reported.
    }
  }

  private static void awaitValues(BlockingQueue<Map<String, String>> seen, Set<String> values)
      throws InterruptedException {
    while (!Set.copyOf(seen.take().values()).equals(values)) {
      // An earlier state was reported.
    }
  }

  private long grant() throws Exception {
    return retrying(() -> client.getLeaseClient().grant(1_000).get()).getID();
  }

  private void put(String key, String value) throws Exception {
    retrying(() -> client.getKVClient().put(bytes(key), bytes(value)).get());
  }

  /** A request fails if it meets the killed member or an election. */
  private static <T> T retrying(Callable<T> request) throws Exception {
    for (int attempt = 1; ; attempt++) {
      try {
        return request.call();
      } catch (ExecutionException failed) {
        if (attempt == ATTEMPTS || JetcdErrors.isRefusal(failed)) {
          throw failed;
        }
        Thread.sleep(500);
      }
    }
  }

  private static List<String> blocks(String language) throws IOException {
    String page = Files.readString(ShellScript.root().resolve("docs/apps/applications.md"));
    return Pattern.compile("(?s)```" + language + "\n(.*?)```")
        .matcher(page)
        .results()
        .map(block -> block.group(1))
        .toList();
  }
}
