package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks that every obeyed flag and every setting names a test that runs in CI and sets it. */
final class EffectTablesTest {
  private static final Path ROOT = Path.of("..");
  private static final Path TABLES = ROOT.resolve("testkit/src/test/resources/effects");
  private static final List<Path> SOURCES = new ArrayList<>();
  private static final String NIGHTLY = "@Tag(\"nightly\")";

  /** {@code ProcessCluster} gives these flags to the members that it starts. */
  private static final List<String> SET_BY_HELPERS =
      List.of("initial-cluster", "initial-cluster-state");

  @BeforeAll
  static void findSources() throws IOException {
    for (String module :
        List.of("persistence", "actors", "http-api", "node", "testkit", "testkit/junit")) {
      try (Stream<Path> files = Files.walk(ROOT.resolve(module).resolve("src/test/java"))) {
        files.forEach(SOURCES::add);
      }
    }
  }

  @Test
  void everyObeyedFlagNamesATest() throws Exception {
    for (var row : read("flags.txt", obeyedFlags()).entrySet()) {
      // The tests of TLS derive the flags for peers and for files from a common stem.
      assertSets(row.getValue(), row.getKey().replaceAll("^--(peer-)?|-file$", ""));
    }
  }

  @Test
  void everySettingNamesATestOrAnObeyedFlag() throws IOException {
    for (var row : read("settings.txt", settings()).entrySet()) {
      if (!obeyedFlags().contains(row.getValue())) {
        assertSets(row.getValue(), row.getKey().substring(row.getKey().lastIndexOf('.') + 1));
      }
    }
  }

  /** Returns the settings of the manual, whose tables {@code SettingsPageTest} keeps complete. */
  private static List<String> settings() throws IOException {
    return Files.readAllLines(ROOT.resolve("docs/reference/settings.md")).stream()
        .dropWhile(line -> !line.startsWith("<!-- The tables below"))
        .filter(line -> line.startsWith("| `"))
        .flatMap(line -> Stream.of(line.substring(3, line.indexOf("` |")).split("`, `", -1)))
        .map(name -> "conclave." + name)
        .toList();
  }

  private static List<String> obeyedFlags() {
    return Stream.of(Flag.values())
        .filter(flag -> flag.outcome().isObeyed())
        .map(flag -> "--" + flag.flagName())
        .toList();
  }

  /** Reads a table, which must have exactly one line for each of the names. */
  private static Map<String, String> read(String table, List<String> names) throws IOException {
    Map<String, String> rows = new TreeMap<>();
    for (String line : Files.readAllLines(TABLES.resolve(table))) {
      if (!line.isBlank() && !line.startsWith("#")) {
        String[] words = line.strip().split("\\s+", -1);
        assertEquals(2, words.length, table + " needs a name and a test in: " + line);
        assertTrue(names.contains(words[0]), table + " has an unknown name in: " + line);
        assertFalse(rows.containsKey(words[0]), table + " repeats " + words[0]);
        rows.put(words[0], words[1]);
      }
    }
    assertEquals(
        List.of(),
        names.stream().filter(name -> !rows.containsKey(name)).toList(),
        "test the effect of these on a running member, and name the test in "
            + TABLES.resolve(table));
    return rows;
  }

  /** Searches the sources, because no module has all tests on its class path. */
  private static void assertSets(String test, String name) throws IOException {
    assertTrue(test.matches("\\w+Test#\\w+"), test + " is not of the form SomeTest#method");
    String[] parts = test.split("#", -1);
    Pattern declaration =
        Pattern.compile("(?s)@(?:Parameterized)?Test\\b(.*?)\\bvoid\\s+(\\w+)\\(");
    for (Path file : SOURCES) {
      String source = file.endsWith(parts[0] + ".java") ? Files.readString(file) : "";
      for (MatchResult method : declaration.matcher(source).results().toList()) {
        if (method.group(2).equals(parts[1])) {
          assertFalse(
              method.group(1).contains(NIGHTLY) || source.contains("\n" + NIGHTLY),
              test + " does not run in CI");
          assertTrue(
              SET_BY_HELPERS.contains(name)
                  || source.toLowerCase(Locale.ROOT).replace('_', '-').contains(name),
              parts[0] + " never sets " + name);
          return;
        }
      }
    }
    fail(test + " is named in " + TABLES + ", but there is no such test");
  }
}
