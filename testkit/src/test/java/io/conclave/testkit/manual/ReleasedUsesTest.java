package io.conclave.testkit.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.persistence.disk.DurableFiles;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.repairs.ExpectsRepair;
import io.conclave.testkit.process.ReleasedBuild;
import io.conclave.testkit.process.ShellScript;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the demos of the previous release and the commands of its manual with the programs of this
 * build. Both come from Git's history, so a change of today's demos or pages cannot hide a break.
 */
@Tag("nightly")
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Needs({
  Program.CURL,
  Program.ANY_OPENSSL,
  Program.ETCD,
  Program.ETCDCTL,
  Program.GPG,
  Program.GPG_AGENT
})
final class ReleasedUsesTest {
  private static final String TAKEOVER_DEMO = "deploy/demo/two-sites";
  private static final Path SCRIPTS = Path.of("src/test/resources/manual/released");

  // The release has its own scripts for these pages.
  private static final List<String> PRODUCTION_PAGES =
      List.of("archive", "archive-copy", "backup", "cluster");
  private static final List<String> MOVE_PAGES = List.of("migrate");

  // These scripts follow the other pages.
  private static final List<String> TOPICS =
      List.of("clients", "undo", "users", "members", "etcd", "tenants");
  private static final String CONTAINERS = "containers";

  @TempDir private static Path release;
  @TempDir private Path home;

  @BeforeAll
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  static void giveTheReleaseTheProgramsOfThisBuild() throws Exception {
    ReleasedBuild.unpack(release);
    for (String programs : List.of("deploy/bin", "deploy/tls")) {
      DurableFiles.deleteTree(release.resolve(programs));
      Files.createSymbolicLink(release.resolve(programs), ShellScript.root().resolve(programs));
    }
  }

  static List<Path> demos() throws IOException {
    try (Stream<Path> files = Files.list(release.resolve("deploy/demo"))) {
      return files
          .filter(file -> !file.toString().endsWith(".sh") && !file.endsWith(TAKEOVER_DEMO))
          .sorted()
          .toList();
    }
  }

  @ParameterizedTest
  @MethodSource("demos")
  @Needs({Program.KUBE_APISERVER, Program.MINIO, Program.PATRONI})
  void whatADemoClaimedStillHolds(Path demo) throws Exception {
    Map<String, String> variables =
        Map.of(
            "CLUSTER_PORT",
            Integer.toString(DemoTest.firstOfManyPorts()),
            "LIMIT_MS",
            "60000",
            "JAVA_OPTS",
            "-XX:TieredStopAtLevel=1");
    ShellScript.Outcome outcome = ShellScript.run(List.of(demo.toString()), home, variables);
    assertEquals(0, outcome.exitCode(), outcome::output);
    assertTrue(outcome.output().lines().toList().getLast().startsWith("OK: "), outcome::output);
  }

  /** The other members rejoin after the forced start, so they set their files aside. */
  @Test
  @ExpectsRepair("files_set_aside")
  void aSecondSiteStillTakesOver() throws Exception {
    whatADemoClaimedStillHolds(release.resolve(TAKEOVER_DEMO));
  }

  @Test
  void aProductionClusterIsArchivedRestoredAndResized() throws Exception {
    new ManualProcedures(release, home).follow("start_cluster", PRODUCTION_PAGES);
  }

  @Test
  void aProductionClusterMovesFromEtcdAndBack() throws Exception {
    new ManualProcedures(release, home).follow("", MOVE_PAGES);
  }

  @ParameterizedTest
  @FieldSource("TOPICS")
  void theOtherCommandsDoWhatThePagesSaid(String topic) throws Exception {
    follow("", topic);
  }

  /** An operator may keep the old files with a new image, or keep only the old commands. */
  static List<Path> containerFiles() {
    return List.of(release.resolve("deploy"), ShellScript.root().resolve("deploy"));
  }

  @ParameterizedTest
  @MethodSource("containerFiles")
  void aContainerIsReplacedWithAndWithoutUsers(Path files) throws Exception {
    follow("CONTAINER_FILES='" + files + "'\n", CONTAINERS);
  }

  @Test
  void eachCommandIsRunOrHasAReason() throws IOException {
    Set<String> left = new TreeSet<>(ManualCommands.of(release).keySet());
    var procedures = new ManualProcedures(release, home);
    left.removeAll(procedures.stepsOf(PRODUCTION_PAGES));
    left.removeAll(procedures.stepsOf(MOVE_PAGES));
    for (String topic : TOPICS) {
      left.removeAll(stepsOf(topic));
    }
    left.removeAll(stepsOf(CONTAINERS));
    left.removeAll(stepsOf("common"));
    Path reasons = SCRIPTS.resolve("not-run.txt");
    for (String line : Files.readAllLines(reasons)) {
      if (!line.isEmpty() && !line.startsWith("#")) {
        assertTrue(left.removeIf(name -> name.matches(line)), reasons + " does not need " + line);
      }
    }
    assertEquals(
        Set.of(), left, "run these commands in a script, or give the reason in " + reasons);
  }

  private void follow(String preparation, String topic) throws Exception {
    new ManualProcedures(release, home)
        .run(script("common") + preparation + script(topic), stepsOf(topic));
  }

  /** Returns the commands that a script names, all of which it has to run. */
  private static List<String> stepsOf(String topic) throws IOException {
    List<String> words = Pattern.compile("[^\\w./-]+").splitAsStream(script(topic)).toList();
    return ManualCommands.of(release).keySet().stream().filter(words::contains).toList();
  }

  private static String script(String topic) throws IOException {
    return Files.readString(SCRIPTS.resolve(topic + ".sh"));
  }
}
