package io.conclave.testkit.mutation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.sim.SimulationTest;
import io.conclave.testkit.sim.SimulatorProcess;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that CI would fail with each deliberate bug: through the test that its patch names, or
 * else through the ordinary seeds of the simulation.
 */
final class MutantTest {
  private static final Path ROOT = Path.of("..");
  private static final Path PATCHES = ROOT.resolve("testkit/src/test/resources/mutants");

  /** These patches must exist, because each breaks a rule that safety rests on. */
  private static final Set<String> INDISPENSABLE =
      Set.of(
          "acknowledge-before-sync",
          "acknowledge-stale-at-once",
          "apply-during-installation",
          "apply-removal-ahead",
          "commit-notice-without-backlog",
          "commit-old-term",
          "configuration-from-snapshot",
          "cut-behind-vote",
          "hard-state-of-sender",
          "heartbeat-commit",
          "install-stale-snapshot",
          "leader-counts-unsynced",
          "learner-in-quorum",
          "read-without-round",
          "removed-leader-counts",
          "repeat-after-snapshot",
          "reuse-request-ids",
          "skip-append-check",
          "snapshot-ahead-of-journal",
          "snapshot-awaits-idle-journal",
          "truncate-below-commit",
          "truncate-committed",
          "vote-request-before-sync",
          "vote-twice");

  @TempDir private Path scratch;

  @Test
  void everyPatchFitsTheSources() throws IOException {
    List<SourcePatch> patches = new ArrayList<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(PATCHES.getParent(), "*mutants")) {
      for (Path directory : all) {
        patches.addAll(SourcePatch.readAll(directory));
      }
    }
    List<String> misfits = new ArrayList<>();
    for (SourcePatch patch : patches) {
      try {
        assertTrue(!patch.apply(ROOT).isEmpty());
      } catch (IllegalStateException misfit) {
        misfits.add(misfit.getMessage());
      }
    }
    assertEquals(List.of(), misfits, "set these patches right, the sources have changed");
  }

  @Test
  void indispensablePatchesExist() throws IOException {
    Set<String> missing = new TreeSet<>(INDISPENSABLE);
    SourcePatch.readAll(PATCHES).forEach(patch -> missing.remove(patch.name()));
    assertEquals(Set.of(), missing);
  }

  @Test
  void everyNamedTestRunsInCi() throws IOException {
    try (WrittenTests tests = new WrittenTests(ROOT, scratch)) {
      assertEquals(
          List.of(),
          SourcePatch.readAll(PATCHES).stream()
              .flatMap(patch -> patch.test().stream())
              .filter(test -> !tests.runsInCi(test))
              .toList(),
          "a patch must name a method with @Test that is not tagged nightly");
    }
  }

  @TestFactory
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  Stream<DynamicTest> namedTestsFindTheirBugs() throws IOException {
    return SourcePatch.readAll(PATCHES).stream()
        .filter(patch -> patch.test().isPresent())
        .map(patch -> DynamicTest.dynamicTest(patch.name(), () -> assertFoundByTest(patch)));
  }

  private void assertFoundByTest(SourcePatch patch) throws Exception {
    String test = patch.test().orElseThrow();
    try (WrittenTests tests = new WrittenTests(ROOT, scratch)) {
      assertEquals(Optional.empty(), tests.failure(test, Map.of()), test + " fails without a bug");
      Optional<Throwable> failure = tests.failure(test, Mutant.changedClasses(patch, ROOT));
      assertTrue(failure.isPresent(), test + " passes with the bug " + patch.name());
      System.out.printf("%-38s %s: %.110s%n", patch.name(), test, failure.get());
    }
  }

  /**
   * Searches in two JVMs without C2. Each mutant has its own copy of the classes, and optimizing
   * that for a few runs costs more than the runs.
   */
  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void ordinarySeedsFindAllOtherBugs() throws IOException {
    List<String> names =
        SourcePatch.readAll(PATCHES).stream()
            .filter(patch -> patch.test().isEmpty())
            .map(SourcePatch::name)
            .toList();
    int half = names.size() / 2;
    List<String> missed = new ArrayList<>(names);
    List<Process> hunts = new ArrayList<>();
    try {
      for (var some : List.of(names.subList(0, half), names.subList(half, names.size()))) {
        hunts.add(
            SimulatorProcess.start(
                "--sources=" + ROOT,
                "--seed=" + SimulationTest.FIRST_SEED,
                "--seeds=" + SimulationTest.CAMPAIGN_SEEDS,
                "--bugs=" + String.join(",", some)));
      }
      for (Process hunt : hunts) {
        for (String row : hunt.inputReader().lines().toList()) {
          System.out.println(row);
          missed.removeIf(name -> row.matches(Pattern.quote(name) + " +seed .*"));
        }
      }
    } finally {
      hunts.forEach(Process::destroyForcibly);
    }
    assertEquals(
        List.of(),
        missed,
        "unless the search crashed, write a test for each, and add 'found by Class#method' to its"
            + " patch");
  }
}
