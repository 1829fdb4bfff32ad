package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveCluster;
import io.conclave.junit.ConclaveExtension;
import io.conclave.programs.TestProcess;
import io.conclave.signal.Signals;
import io.conclave.testkit.commands.Etcdctl.Outcome;
import io.conclave.testkit.commands.Etcdctl.Running;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs commands under the {@code lock} of v3, and takes the lock away from them. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("campaign")
final class LostLockTest {
  private static final String OWN = "conclavectl";
  private static final String ETCDS = "etcd3/etcdctl";

  /** Logs its token, and ends when a file with the holder's name exists. */
  private static final String JOB =
      "trap 'echo stopped >> $0.log; exit 3' TERM; echo $CONCLAVE_LOCK_INDEX > $0.log;"
          + " until [ -e $0 ]; do sleep 0.05; done; echo finished >> $0.log";

  @RegisterExtension static final ConclaveExtension etcd = ConclaveExtension.builder().build();

  @TempDir private Path files;
  private URI endpoint = etcd.member(0).clientEndpoint();
  private final List<ProcessHandle> started = new ArrayList<>();

  @AfterEach
  void stopCommands() {
    for (ProcessHandle process : started) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theCommandIsStoppedWhenItsLeaseOrKeyIsGone(boolean revokes) throws Exception {
    String name = "/stopped-" + revokes;
    Process holder = start(OWN, "3", "a", "--ttl=600", name, "--", "sh", "-c", JOB, "a");
    awaitToken("a");
    String key = run("get --prefix --keys-only " + name + "/").strip();
    run(revokes ? "lease revoke " + key.substring(name.length() + 1) : "del " + key);
    assertTrue(holder.waitFor(1, TimeUnit.MINUTES), "the loss was not noticed before a renewal");
    assertEquals(4, holder.exitValue());
    assertTrue(read("a.out").endsWith("the command was stopped\n"), () -> read("a.out"));
    assertFalse(read("a.log").contains("finished"));
  }

  @Test
  void descendantsThatIgnoreSigtermAreKilledWhenRenewalsFail() throws Exception {
    Process holder;
    ProcessHandle stubborn;
    try (var own = ConclaveCluster.builder().start()) {
      endpoint = own.member(0).clientEndpoint();
      String script = "sh -c 'trap \"\" TERM; echo $$ > a.log; exec sleep 600'; true";
      holder = start(OWN, "3", "a", "--ttl=12", "/cut", "--", "sh", "-c", script);
      stubborn = ProcessHandle.of(awaitToken("a")).orElseThrow();
      started.add(stubborn);
    }
    assertEquals(4, holder.waitFor());
    assertTrue(read("a.out").contains("could not be renewed"), () -> read("a.out"));
    // A process that has ended has no command, even if nothing has reaped it yet.
    Polling.await(() -> "the end of the descendant", () -> stubborn.info().command().isEmpty());
  }

  @Test
  void underTheNameOfEtcdTheCommandRunsOnAndTheLockFails() throws Exception {
    Process holder = start(ETCDS, "3", "a", "/runs-on", "--", "sh", "-c", JOB, "a");
    awaitToken("a");
    run("del --prefix /runs-on/");
    assertEquals(0, start(OWN, "3", "b", "/runs-on", "true").waitFor());
    Files.createFile(files.resolve("a"));
    assertEquals(4, holder.waitFor());
    assertTrue(read("a.log").endsWith("finished\n"));
    assertTrue(read("a.out").contains("the lock is lost"), () -> read("a.out"));
  }

  /** The command deletes its own key, and ends before the next renewal. */
  @ParameterizedTest
  @CsvSource({OWN + ", 2", OWN + ", 3", ETCDS + ", 3"})
  void aLossJustBeforeTheEndIsAFailure(String program, String api) throws Exception {
    String script = "ETCDCTL_API=3 exec $0 del $CONCLAVE_LOCK_KEY";
    Process holder =
        start(program, api, "a", "--ttl=600", "/late", "--", "sh", "-c", script, launcher(OWN));
    assertEquals(4, holder.waitFor(), () -> read("a.out"));
    assertTrue(read("a.out").contains("the lock is lost"), () -> read("a.out"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"lock idle", "elect idle me"})
  void aHolderWithoutACommandFailsWhenItsKeyIsDeleted(String line) throws Exception {
    try (var holder =
        new Running(variables("3"), InputStream.nullInputStream(), SideBySide.words(line))) {
      holder.awaitOutput("idle/");
      run("del --prefix idle/");
      Outcome lost = holder.awaitEnd();
      assertEquals(1, lost.status());
      assertTrue(lost.err().endsWith("session expired\n"), lost::err);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"/both", "both-apis"})
  void theTwoApisExcludeEachOtherAndTheirTokensRise(String name) throws Exception {
    List<Process> queue = new ArrayList<>();
    for (String api : List.of("3", "2", "3", "2")) {
      String holder = "h" + queue.size();
      queue.add(start(OWN, api, holder, name, "--", "sh", "-c", JOB, holder));
      Polling.await(() -> holder + " in the queue", () -> countKeys(name + "/") == queue.size());
    }
    long before = 0;
    for (int place = 0; place < queue.size(); place++) {
      long token = awaitToken("h" + place);
      assertTrue(token > before);
      assertEquals("", read("h" + (place + 1) + ".log"));
      before = token;
      Files.createFile(files.resolve("h" + place));
      assertEquals(0, queue.get(place).waitFor());
    }
  }

  @Test
  void theCommandGetsTheInputAndOtherKeysDoNotBlockIt() throws Exception {
    run("put /data/db 1");
    Process holder = start(OWN, "", "a", "/data", "cat");
    try (var input = holder.getOutputStream()) {
      input.write("piped".getBytes(StandardCharsets.UTF_8));
    }
    assertEquals(0, holder.waitFor());
    assertEquals("piped", read("a.out"));
  }

  @Test
  void withTheVariableOfV3TheCommandGetsNoInputAndEveryKeyBlocksIt() throws Exception {
    run("put /whole/db 1");
    Process holder = start(OWN, "3", "a", "/whole", "cat");
    Deadline.after(ProcessCluster.PATIENCE).await("the queue", () -> countKeys("/whole/") == 2);
    assertTrue(holder.isAlive());
    run("del /whole/db");
    assertEquals(0, holder.waitFor()); // although its input is still open
  }

  @Test
  void theCommandGetsSignalsAndDecidesTheExitCode() throws Exception {
    Process holder = start(OWN, "3", "a", "/signalled", "--", "sh", "-c", JOB, "a");
    awaitToken("a");
    holder.toHandle().destroy();
    assertEquals(3, holder.waitFor());
    assertEquals(0, countKeys("/signalled/"));
  }

  @ParameterizedTest
  @CsvSource({"HUP, 129", "TERM, 143"})
  void aSignalEndsTheWaitWithItsExitCodeAndFreesThePlace(String signal, int exitCode)
      throws Exception {
    String name = "/waiting-" + signal;
    Process waiter = startBehindAHolder(name);
    Signals.send(signal, List.of(waiter.toHandle()));
    assertEquals(exitCode, waiter.waitFor(), () -> read("b.out"));
    assertEquals(1, countKeys(name + "/"));
  }

  @Test
  void aLostPlaceInTheQueueHasTheExitCodeOfALostLock() throws Exception {
    Process waiter = startBehindAHolder("/lost-place");
    run("del --prefix /lost-place/");
    assertEquals(4, waiter.waitFor(), () -> read("b.out"));
    assertTrue(read("b.out").endsWith("the command was not started\n"), () -> read("b.out"));
  }

  private Process startBehindAHolder(String name) throws Exception {
    start(OWN, "", "a", "--ttl=600", name, "--", "sh", "-c", JOB, "a");
    awaitToken("a");
    Process waiter = start(OWN, "", "b", "--ttl=600", name, "true");
    Polling.await(() -> read("b.out"), () -> countKeys(name + "/") == 2);
    return waiter;
  }

  private Process start(String program, String api, String holder, String... words)
      throws IOException {
    // The tests may run under nohup, whose ignored SIGHUP the program would keep.
    ProcessBuilder builder =
        TestProcess.builder(
            "env", "--default-signal=HUP", launcher(program), "--dial-timeout=60s", "lock");
    builder.command().addAll(List.of(words));
    builder.environment().putAll(variables(api));
    builder.directory(files.toFile()).redirectErrorStream(true);
    Process process = builder.redirectOutput(files.resolve(holder + ".out").toFile()).start();
    started.add(process.toHandle());
    return process;
  }

  private static String launcher(String program) throws IOException {
    return LaunchCommand.projectRoot().resolve("deploy/bin/" + program).toString();
  }

  private Map<String, String> variables(String api) {
    return Map.of("ETCDCTL_API", api, "ETCDCTL_ENDPOINTS", endpoint.toString());
  }

  private String run(String line) {
    var printed =
        Etcdctl.printed(variables("3"), SideBySide.words(line + " --command-timeout=60s"));
    assertEquals(0, printed.status(), printed::output);
    return printed.output();
  }

  private long countKeys(String prefix) {
    return run("get --prefix --keys-only " + prefix).lines().filter(key -> !key.isEmpty()).count();
  }

  private long awaitToken(String holder) throws Exception {
    Polling.await(() -> read(holder + ".out"), () -> read(holder + ".log").endsWith("\n"));
    return Long.parseLong(read(holder + ".log").strip());
  }

  private String read(String file) {
    try {
      return Files.exists(files.resolve(file)) ? Files.readString(files.resolve(file)) : "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
