package io.conclave.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** Checks that every citation and link in the sources and the manual can be resolved. */
final class SpecCitationsTest {
  private static final Path ROOT = Path.of("..");
  private static final String NO_MATCH = "the pattern matches nothing, so nothing was checked";

  /** From the word on, as far as sections are named: {@code spec v2-keys §5, §10 to §12}. */
  private static final Pattern CITATION =
      Pattern.compile("\\bspec (v[12]-?\\w*|cli)((?:,? (?:and |to )?(?:v2-\\w+ )?§\\d+)*)");

  private static final Pattern SECTION = Pattern.compile("(?:(v2-\\w+) )?§(\\d+)");
  private static final Pattern DIVERGENCE =
      Pattern.compile("\\bdivergences? (\\d+)(?: and (\\d+))?");
  private static final Pattern ROW = Pattern.compile("^\\| (\\d+) \\|", Pattern.MULTILINE);
  private static final Pattern ARCHITECTURE = Pattern.compile("(?i:architecture), \"([^\"]+)\"");
  private static final Pattern RECORDING = Pattern.compile("\\b((?:[acekrtw]|v1-)\\d\\d)\\b");
  private static final Pattern TEST = Pattern.compile("`(\\w+Test)`");

  private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s]+)\\)");
  private static final Pattern ALERT = Pattern.compile("`(Conclave\\w+)`");
  private static final Pattern PAGE = Pattern.compile("\\b(docs/[\\w/-]+\\.md)\\b");

  /** All Java files, each as one line without the asterisks of comments. */
  private static final List<String> SOURCES = new ArrayList<>();

  @BeforeAll
  static void readSources() throws IOException {
    for (String module :
        List.of("actors", "persistence", "http-api", "node", "node/ctl", "testkit")) {
      try (Stream<Path> files = Files.walk(ROOT.resolve(module).resolve("src"))) {
        for (Path file : files.filter(path -> path.toString().endsWith(".java")).toList()) {
          SOURCES.add(asOneLine(file));
        }
      }
    }
  }

  private static String asOneLine(Path source) throws IOException {
    return Files.readAllLines(source).stream()
        .map(String::strip)
        .map(line -> line.substring(line.startsWith("//") ? 2 : line.startsWith("*") ? 1 : 0))
        .map(String::strip)
        .collect(Collectors.joining(" "));
  }

  @Test
  void everyCitedSectionIsInTheDocument() throws IOException {
    Set<String> known = sections();
    Set<String> cited = new TreeSet<>();
    for (String source : SOURCES) {
      CITATION.matcher(source).results().forEach(citation -> cited.addAll(sectionsOf(citation)));
    }
    assertFalse(cited.isEmpty(), NO_MATCH);
    cited.removeAll(known);
    assertEquals(Set.of(), cited);
  }

  @Test
  void everyCitedDivergenceIsARow() throws IOException {
    String page = Files.readString(ROOT.resolve("docs/reference/v2.md"));
    Set<String> known = rows(page.substring(page.indexOf("\n## Differences from etcd 2\n")));
    Set<String> cited = new TreeSet<>();
    for (String source : SOURCES) {
      DIVERGENCE
          .matcher(source)
          .results()
          .flatMap(found -> Stream.of(found.group(1), found.group(2)))
          .filter(number -> number != null)
          .forEach(cited::add);
    }
    assertFalse(cited.isEmpty(), NO_MATCH);
    cited.removeAll(known);
    assertEquals(Set.of(), cited);
  }

  @Test
  void everyCitedPartOfTheArchitectureIsThere() throws IOException {
    String document = Files.readString(ROOT.resolve("docs/dev/architecture.md"));
    Set<String> cited = new TreeSet<>();
    for (String source : SOURCES) {
      ARCHITECTURE.matcher(source).results().forEach(found -> cited.add(found.group(1)));
    }
    assertFalse(cited.isEmpty(), NO_MATCH);
    cited.removeIf(heading -> document.contains("\n## " + heading + "\n"));
    assertEquals(Set.of(), cited);
  }

  @Test
  void everyRecordingThatTheDocumentNamesIsThere() throws IOException {
    Set<String> files = new HashSet<>();
    try (Stream<Path> recordings = Files.list(Path.of("src/test/resources/golden"))) {
      recordings.forEach(
          file -> files.add(file.getFileName().toString().replaceFirst("(?<=\\d\\d)-.*", "")));
    }
    Set<String> named = new TreeSet<>();
    Matcher recording = RECORDING.matcher(Files.readString(ROOT.resolve("docs/dev/spec.md")));
    recording.results().forEach(found -> named.add(found.group(1)));
    assertFalse(named.isEmpty(), NO_MATCH);
    named.removeAll(files);
    assertEquals(Set.of(), named);
  }

  /** A citation then leads to something that fails when the behaviour changes. */
  @Test
  void everyRowOfTheDocumentNamesARecordingOrATest() throws IOException {
    List<String> rows =
        Files.readAllLines(ROOT.resolve("docs/dev/spec.md")).stream()
            .filter(ROW.asPredicate())
            .toList();
    assertFalse(rows.isEmpty(), NO_MATCH);
    for (String row : rows) {
      String evidence = row.substring(row.lastIndexOf(" | "));
      List<String> tests = TEST.matcher(evidence).results().map(found -> found.group(1)).toList();
      assertTrue(!tests.isEmpty() || RECORDING.matcher(evidence).find(), row);
      for (String test : tests) {
        assertTrue(
            SOURCES.stream().anyMatch(source -> source.contains("class " + test + " ")), row);
      }
    }
  }

  @Test
  void everyLinkOfAPageLeadsSomewhere() throws IOException {
    Set<String> dead = new TreeSet<>();
    int links = 0;
    for (Path page : pages()) {
      for (MatchResult link : LINK.matcher(Files.readString(page)).results().toList()) {
        links++;
        if (!leadsSomewhere(page, link.group(1))) {
          dead.add(page + ": " + link.group(1));
        }
      }
    }
    assertTrue(links > 0, NO_MATCH);
    assertEquals(Set.of(), dead);
  }

  /** The tests of the manual's commands name a page without its folder. */
  @Test
  void theIndexLinksToEveryPageAndTheirNamesDiffer() throws IOException {
    Path docs = ROOT.resolve("docs");
    String index = Files.readString(docs.resolve("README.md"));
    Set<Path> names = new HashSet<>();
    for (Path page : pages()) {
      if (page.startsWith(docs)
          && !page.getParent().endsWith("adr")
          && !page.endsWith("README.md")) {
        assertTrue(
            index.contains("(" + docs.relativize(page) + ")"), page + " is not in the index");
        assertTrue(names.add(page.getFileName()), page + " has the name of another page");
      }
    }
    assertFalse(names.isEmpty(), NO_MATCH);
  }

  @Test
  void everyPageThatSourcesNameIsThere() throws IOException {
    Set<String> named = new TreeSet<>();
    List<String> texts = new ArrayList<>(SOURCES);
    try (Stream<Path> files = Files.walk(ROOT.resolve("deploy"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        texts.add(Files.readString(file));
      }
    }
    for (String module : List.of("actors", "persistence", "http-api")) {
      texts.add(Files.readString(ROOT.resolve(module + "/src/main/resources/reference.conf")));
    }
    texts.forEach(text -> PAGE.matcher(text).results().forEach(page -> named.add(page.group(1))));
    assertFalse(named.isEmpty(), NO_MATCH);
    named.removeIf(page -> Files.exists(ROOT.resolve(page)));
    assertEquals(Set.of(), named);
  }

  @Test
  void everyAlertLinksToTheSectionThatExplainsIt() throws IOException {
    String page = "docs/troubleshooting.md";
    Map<String, String> explained = new TreeMap<>();
    for (String section : Files.readString(ROOT.resolve(page)).split("\n(?=#)")) {
      String heading = section.lines().findFirst().orElseThrow();
      String link = "file:///usr/share/doc/conclave/" + page + "#" + anchor(heading);
      ALERT.matcher(section).results().forEach(name -> explained.putIfAbsent(name.group(1), link));
    }
    Map<String, String> linked = new TreeMap<>();
    try (var files = Files.newDirectoryStream(ROOT.resolve("deploy/prometheus"))) {
      for (Path file : files) {
        for (JsonNode rule : new YAMLMapper().readTree(file.toFile()).findParents("alert")) {
          linked.put(rule.get("alert").asString(), rule.at("/annotations/runbook_url").asString());
        }
      }
    }
    assertFalse(linked.isEmpty(), NO_MATCH);
    assertEquals(explained, linked);
  }

  private static List<Path> pages() throws IOException {
    try (Stream<Path> docs = Files.walk(ROOT.resolve("docs"));
        Stream<Path> root = Files.list(ROOT)) {
      return Stream.concat(docs, root).filter(path -> path.toString().endsWith(".md")).toList();
    }
  }

  /** Links to other sites are not tried. */
  private static boolean leadsSomewhere(Path page, String link) throws IOException {
    if (link.contains("://")) {
      return true;
    }
    String[] parts = link.split("#", 2);
    Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
    return Files.exists(target)
        && (parts.length == 1
            || Files.readString(target)
                .lines()
                .filter(line -> line.startsWith("#"))
                .anyMatch(heading -> anchor(heading).equals(parts[1])));
  }

  /** The name that GitHub gives a heading. */
  private static String anchor(String heading) {
    String text = heading.replaceFirst("#+ ", "").toLowerCase(Locale.ROOT);
    return text.replaceAll("[^\\p{L}\\p{N} _-]", "").replace(' ', '-');
  }

  /** Each as {@code v2-keys §5}; a citation without a section stands for its document. */
  private static List<String> sectionsOf(MatchResult citation) {
    String document = citation.group(1);
    List<String> found = new ArrayList<>(List.of(document));
    for (MatchResult section : SECTION.matcher(citation.group(2)).results().toList()) {
      document = section.group(1) == null ? document : section.group(1);
      found.add(document + " §" + section.group(2));
    }
    return found;
  }

  private static Set<String> sections() throws IOException {
    Set<String> sections = new HashSet<>();
    for (String part : Files.readString(ROOT.resolve("docs/dev/spec.md")).split("\n## ")) {
      String document = part.lines().findFirst().orElseThrow();
      sections.add(document);
      rows(part).forEach(row -> sections.add(document + " §" + row));
    }
    return sections;
  }

  private static Set<String> rows(String table) {
    Set<String> rows = new HashSet<>();
    ROW.matcher(table).results().forEach(row -> rows.add(row.group(1)));
    return rows;
  }
}
