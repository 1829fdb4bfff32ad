package io.conclave.testkit.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.loopback.FreePort;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.commands.Etcdctl.Printed;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands that etcdctl lacks, against a cluster with faults. */
@Order(2)
@Tag("campaign")
@Tag("portable")
@EnabledIf(value = "isPackaged", disabledReason = "node is not packaged; run mvn verify")
@Needs(Program.BASH)
final class CommandLineTest {
  private static final List<String> PATIENT = List.of("--timeout", "30s");
  private static final int HISTORY = 50;

  /** A locale with its own digits, which must not appear in any file or response. */
  private static final List<String> PERSIAN = List.of("-Duser.language=fa", "-Duser.country=IR");

  @TempDir private static Path home;
  private static ProcessCluster cluster;
  private final List<Process> started = new ArrayList<>();

  /** Without the packaged jars, the launcher would start a build within this one. */
  static boolean isPackaged() {
    return Files.exists(Path.of("../node/ctl/target/jdk.properties"));
  }

  @BeforeAll
  static void formCluster() throws Exception {
    cluster = ProcessCluster.prepare(LaunchCommand.member(PERSIAN), 3, home);
    cluster.form("--watch-history", Integer.toString(HISTORY));
  }

  @AfterAll
  static void stopCluster() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @AfterEach
  void stopCommands() throws Exception {
    started.forEach(Process::destroyForcibly);
    for (MemberProcess member : cluster.members()) {
      awaitWatchers(member, 0);
    }
  }

  private static void awaitWatchers(MemberProcess member, int count) throws Exception {
    cluster.awaitFact(
        count + " watches",
        () -> ProcessCluster.ask(member, "/v2/stats/store").contains("\"watchers\":" + count));
  }

  @Test
  void aWatchSurvivesItsMemberAndMissesNothing() throws Exception {
    MemberProcess watched = cluster.member(1);
    Path seen = home.resolve("seen");
    start(seen, watched, "watch", "--forever", "--recursive", "/w");
    awaitWatchers(watched, 1);
    set(cluster.member(2), 0, 10);
    watched.kill();
    set(cluster.member(2), 10, 20);
    String all =
        IntStream.range(0, 20)
            .mapToObj(i -> "[set] /w/" + i + "\n" + i + "\n")
            .collect(Collectors.joining());
    try {
      cluster.awaitFact("all changes", () -> read(seen).length() >= all.length());
      assertEquals(all, read(seen));
    } finally {
      cluster.form();
    }
  }

  /** A watch that resumed from its last event would find that index gone from the history. */
  @Test
  void aWatchOfAQuietKeyOutlivesWhatHappensToOthers() throws Exception {
    MemberProcess watched = cluster.member(3);
    Path seen = home.resolve("quiet");
    Process watch = start(seen, watched, "watch", "/quiet");
    awaitWatchers(watched, 1);
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(5);
    for (int i = 0; i < 3 * HISTORY || System.nanoTime() < end; i++) {
      Keys.of(watched).set("busy", "1");
    }
    Keys.of(watched).set("quiet", "heard");
    assertEquals(0, end(watch), () -> read(seen));
    assertEquals("heard\n", read(seen));
  }

  @Test
  void aLockLetsOneInAfterTheOther() throws Exception {
    Path first = home.resolve("first");
    Path go = home.resolve("go");
    Process holder =
        start(
            first,
            cluster.member(2),
            "lock",
            "/one",
            "--",
            "sh",
            "-c",
            "echo $CONCLAVE_LOCK_INDEX; while [ ! -e "
                + go
                + " ]; do sleep 0.1; done; [ $ROOT = /own ] && exit 3");
    cluster.awaitFact("the lock", () -> read(first).endsWith("\n"));
    Path second = home.resolve("second");
    Process waiting =
        start(second, cluster.member(3), "lock", "/one", "sh", "-c", "echo $CONCLAVE_LOCK_INDEX");
    cluster.awaitFact(
        "two in the queue",
        () ->
            ProcessCluster.ask(cluster.member(2), "/v2/keys/one").split("createdIndex").length
                == 4);
    assertEquals("", read(second));
    Files.createFile(go);
    assertEquals(3, end(holder));
    assertEquals(0, end(waiting));
    assertTrue(index(second) > index(first), "the fencing token grows");
  }

  /**
   * While all members are paused, none can expire the key. The command and its children must stop
   * before the lock could expire.
   */
  @Test
  void aCommandEndsBeforeItsLockCanBeLost() throws Exception {
    Path out = home.resolve("lost");
    Process holder =
        start(
            out,
            cluster.member(2),
            "--timeout",
            "5s",
            "lock",
            "--ttl",
            "15",
            "/lost",
            "--",
            "sh",
            "-c",
            "sh -c \"trap 'echo told; exit' TERM; echo in; while :; do sleep 0.1; done\"; true");
    cluster.awaitFact("the lock", () -> read(out).contains("in\n"));
    for (MemberProcess member : cluster.members()) {
      member.pause();
    }
    try {
      assertEquals(4, end(holder), () -> read(out));
      assertTrue(read(out).contains("told\n"), () -> read(out));
    } finally {
      for (MemberProcess member : cluster.members()) {
        member.resume();
      }
    }
    cluster.awaitReady(cluster.members());
  }

  /** The directory's keys have expired, and new ones will be created in it. */
  @Test
  void anEmptyDirectoryIsNotImportedAsAKey() throws Exception {
    Path file = home.resolve("snapshot");
    Files.writeString(
        file,
        """
        {"Root": {"Path": "/", "Children": {
          "old": {"Path": "/old", "Children": {"web": {"Path": "/old/web", "Children": {}},
                                               "db": {"Path": "/old/db", "Value": "x"}}}}}}
        """);
    String member = cluster.member(1).clientUrl().toString();
    assertEquals(0, ask(member, "import", "--snap", file.toString()).status());
    assertEquals(0, ask(member, "set", "/old/web/host", "up").status());
    assertEquals("x\n", ask(member, "get", "/old/db").output());
  }

  @Test
  void theDoctorSaysWhatToDo() throws Exception {
    String nobody = "http://127.0.0.1:" + FreePort.take();
    String member = cluster.member(2).clientUrl().toString();
    cluster.awaitFact(
        "all to be well",
        () -> {
          Printed well = ask(member, "doctor");
          return well.output().contains("\nthe disk of ") // it may really be slow
              || (well.status() == 0
                  && well.output()
                      .matches(
                          "Healthy: 3 of 3 members reachable, 1 may fail.\n"
                              + "note: round trips: .* ms.\n"
                              + "(note: .* etcd 2's conventions.*\n)+"));
        });
    var latest = new AtomicReference<Printed>();
    cluster.awaitFact(
        "a diagnosis during which no sync hangs",
        () -> {
          latest.set(ask(member + "," + nobody, "doctor"));
          return !latest.get().output().contains("hung disk");
        });
    Printed dead = latest.get();
    assertEquals(5, dead.status());
    List<String> said =
        dead.output()
            .lines()
            .filter(line ->
                !line.matches("(the disk of|.* to spare|note: .* follows?|note: round trips:) .*"))
            .toList();
    assertEquals(2, said.size(), dead::output);
    assertTrue(said.getFirst().startsWith("Needs attention: 3 of 3"), dead::output);
    assertTrue(said.getLast().startsWith("the endpoint " + nobody), dead::output);
    assertTrue(said.getLast().contains("remove it from --endpoints"), dead::output);
    Printed silence = ask(nobody, "doctor");
    assertEquals(5, silence.status());
    assertEquals(1, silence.output().lines().count(), silence::output);
  }

  @Test
  void whatAFaultNeedsIsCollectedWithoutValues() throws Exception {
    Path file = home.resolve("report.zip");
    Keys.of(cluster.member(1)).set("hidden-name", "hidden-value");
    Printed outcome = ask(cluster.member(1).clientUrl().toString(), "debug", file.toString());
    assertEquals(0, outcome.status(), outcome.output());
    List<String> names = new ArrayList<>();
    try (var zip = new ZipInputStream(Files.newInputStream(file))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        names.add(entry.getName().replaceFirst("^[0-9a-f]+/", ""));
        String text = new String(zip.readAllBytes(), UTF_8);
        assertFalse(text.isEmpty() && !entry.getName().endsWith("problems.txt"), entry.getName());
        assertFalse(text.contains("hidden-"), entry.getName());
      }
    }
    assertEquals(3, Collections.frequency(names, "metrics.txt"), names::toString);
  }

  @Test
  void topShowsWhoLeads() throws Exception {
    String member = cluster.member(2).clientUrl().toString();
    cluster.awaitFact(
        "one leader and two followers",
        () -> {
          Printed top = ask(member, "top", "--count", "1");
          return top.status() == 0
              && top.output().contains(" of 2.0 GiB (0 %). Keys in memory: ")
              && top.output().split("\n127.0.0.1 ").length == 4
              && top.output().split(" leader ").length == 2
              && top.output().split(" follower ").length == 3;
        });
  }

  @Test
  void aBackupReplacesOnlyABackup() throws Exception {
    String member = cluster.member(1).clientUrl().toString();
    Path file = home.resolve("keys.backup");
    assertTrue(ask(member, "backup", file.toString()).output().startsWith("saved "));
    Printed again = ask(member, "backup", file.toString());
    assertTrue(again.output().contains("in place of an older backup"), again::output);
    Files.writeString(file, "a letter");
    assertEquals(1, ask(member, "backup", file.toString()).status());
    assertEquals("a letter", Files.readString(file));
  }

  /** The command runs in a pipeline, after a slow producer and before {@code head}. */
  @Test
  void itIsPatientWithWhoWritesToItAndQuietWhenNobodyReads() throws Exception {
    Path output = home.resolve("piped");
    String script =
        """
        (sleep 6; head -c 300000 /dev/zero | tr '\\0' x) | "$0" --timeout 4s set /piped | head -c 1
        "$0" --timeout 60s --total-timeout 60s get /piped | head -c 1
        echo " ${PIPESTATUS[0]}"
        """;
    String program = Path.of("../deploy/bin/conclavectl").toRealPath().toString();
    var builder = TestProcess.builder("bash", "-c", script, program).redirectErrorStream(true);
    builder.environment().put("ETCDCTL_ENDPOINTS", cluster.member(1).clientUrl().toString());
    Process process = builder.redirectOutput(output.toFile()).start();
    started.add(process);
    assertEquals(0, end(process));
    assertEquals("x/ 141\n", read(output));
  }

  private static void set(MemberProcess member, int from, int to) {
    for (int i = from; i < to; i++) {
      String value = Integer.toString(i);
      assertEquals(0, ask(member.clientUrl().toString(), "set", "/w/" + i, value).status());
    }
  }

  private static Printed ask(String endpoints, String... words) {
    Map<String, String> variables = Map.of("ETCDCTL_API", "2", "ETCDCTL_ENDPOINTS", endpoints);
    List<String> all = new ArrayList<>(PATIENT);
    all.addAll(List.of("--total-timeout", "120s"));
    all.addAll(List.of(words));
    return Etcdctl.printed(variables, all);
  }

  private Process start(Path output, MemberProcess member, String... words) throws IOException {
    String program = Path.of("../deploy/bin/conclavectl").toRealPath().toString();
    List<String> command = new ArrayList<>(List.of(program));
    command.addAll(PATIENT);
    command.addAll(List.of(words));
    var builder = TestProcess.builder(command).redirectErrorStream(true);
    builder.redirectOutput(output.toFile());
    builder.environment().put("ETCDCTL_ENDPOINTS", member.clientUrl().toString());
    builder.environment().put("ETCDCTL_API", "2");
    builder.environment().put("ROOT", "/own"); // the launcher might have such a name, too
    Process process = builder.start();
    started.add(process);
    return process;
  }

  private static int end(Process process) throws InterruptedException {
    assertTrue(
        process.waitFor(ProcessCluster.PATIENCE.toSeconds(), TimeUnit.SECONDS), "it goes on");
    return process.exitValue();
  }

  private static long index(Path output) {
    return Long.parseLong(read(output).strip());
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException none) {
      return "";
    }
  }
}
