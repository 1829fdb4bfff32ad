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

  /** These helpers give the flags to the members that they start. */
  private static final Map<String, String> SET_BY_HELPERS =
      Map.of(
          "--initial-cluster", "ProcessCluster",
          "--initial-cluster-state", "ProcessCluster",
          "--listen-client-urls", "FlaggedMember",
          "--listen-peer-urls", "FlaggedMember",
          "--advertise-client-urls", "FlaggedMember",
          "--initial-advertise-peer-urls", "FlaggedMember");

  /** Matches a text block or a string in group 1, and else a comment or a character. */
  private static final Pattern LITERAL =
      Pattern.compile(
          "(?s)(\"{3}.*?\"{3}|\"(?:[^\"\\\\]++|\\\\.)*+\")|//[^\\n]*|/\\*.*?\\*/|'\\\\?.'");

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
      String source = sourceOf(row.getValue());
      String helper = SET_BY_HELPERS.get(row.getKey());
      assertTrue(
          setsFlag(source, row.getKey()) || (helper != null && source.contains(helper)),
          row.getValue() + " never sets " + row.getKey());
    }
  }

  @Test
  void everySettingNamesATestOrAnObeyedFlag() throws IOException {
    for (var row : read("settings.txt", settings()).entrySet()) {
      if (!obeyedFlags().contains(row.getValue())) {
        assertTrue(
            setsSetting(sourceOf(row.getValue()), row.getKey()),
            row.getValue() + " never sets " + row.getKey());
      }
    }
  }

  @Test
  void onlyAWholeNameInAStringCountsAsSet() {
    assertTrue(setsFlag("start('\"', \"--ca-file=a\");", "--ca-file"));
    assertTrue(setsFlag("put(\"ETCD_CA_FILE\", a);", "--ca-file"));
    assertFalse(setsFlag("start(\"--peer-ca-file=a\", \"ca\");", "--ca-file"));
    assertFalse(setsFlag("start(\"--ca-file=a\");", "--peer-ca-file"));
    assertFalse(setsFlag("start(\"--proxy-dial-timeout=1\");", "--proxy"));
    assertFalse(setsFlag("start(); // without \"--ca-file\"", "--ca-file"));

    assertTrue(setsSetting("start(\"restarts { max = 2 }\");", "conclave.raft.restarts.max"));
    assertFalse(setsSetting("start(\"backoff-max = 2\");", "conclave.raft.restarts.max"));
    assertFalse(setsSetting("int max = 2;", "conclave.raft.restarts.max"));
  }

  private static boolean setsFlag(String source, String flag) {
    String name = flag.substring(2);
    String variable = "ETCD_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
    return hasString(source, "(--?" + name + "|" + variable + ")(?![\\w-])");
  }

  /** Looks for the last part of the path, because the others may be written as nested objects. */
  private static boolean setsSetting(String source, String path) {
    return hasString(source, path.substring(path.lastIndexOf('.') + 1) + " *=");
  }

  /** Whether a string in the source has a word that begins with a match of the expression. */
  private static boolean hasString(String source, String expression) {
    Pattern word = Pattern.compile("(?<![\\w-])" + expression);
    return LITERAL
        .matcher(source)
        .results()
        .anyMatch(literal -> literal.group(1) != null && word.matcher(literal.group(1)).find());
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

  /** Returns the source of a test's class. No module has all tests on its class path. */
  private static String sourceOf(String test) throws IOException {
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
          return source;
        }
      }
    }
    return fail(test + " is named in " + TABLES + ", but there is no such test");
  }
}
