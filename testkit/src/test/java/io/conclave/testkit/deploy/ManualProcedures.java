package io.conclave.testkit.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.loopback.FreePort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Runs the procedures of the manual that need several machines. Each page has a script in {@code
 * resources/manual}, which does what the prose says and checks the results. It takes the commands
 * from the page: {@code backup/back-up-2} is the second one below "Back up" in {@code backup.md}.
 */
final class ManualProcedures {
  private static final List<String> PAGES =
      List.of("archive", "archive-copy", "backup", "cluster", "migrate");
  private static final Path SCRIPTS =
      ShellScript.root().resolve("testkit/src/test/resources/manual");

  private static final Pattern SECTION = Pattern.compile("(?s)\n## ([^\n]+)(.*?)(?=\n## |\\z)");

  /** Matches a block, or a command within a sentence. */
  private static final Pattern CODE =
      Pattern.compile("(?s)```\\w*\n(.*?)```|`((?:conclavectl|curl) [^`]+)`");

  private static final Pattern SETTINGS = Pattern.compile("([A-Z_]+=.*\n)+");
  private static final Pattern PORT = Pattern.compile("(?<=:)\\d{4,5}\\b");

  private final Path home;
  private final Map<String, String> ports = new HashMap<>();

  ManualProcedures(Path home) {
    this.home = home;
  }

  /**
   * Runs the scripts of these pages in one shell, and fails if they omit a command of the pages.
   *
   * @param preparation shell commands that run first
   */
  void follow(String preparation, List<String> pages) throws IOException, InterruptedException {
    List<String> omitted = new ArrayList<>();
    for (String page : PAGES) {
      List<String> names = extractCommands(page);
      if (pages.contains(page)) {
        omitted.addAll(names);
      }
    }
    var script = new StringBuilder(Files.readString(SCRIPTS.resolve("production.sh")));
    script.append(preparation).append('\n');
    for (String page : pages) {
      script.append(Files.readString(SCRIPTS.resolve(page + ".sh")));
    }
    Path file = Files.writeString(home.resolve("procedures"), withFreePorts(script.toString()));
    Map<String, String> variables =
        Map.of(
            "DEPLOY", ShellScript.root() + "/deploy",
            "JAVA_OPTS", "-XX:TieredStopAtLevel=1",
            "TZ", "UTC");
    ShellScript.Outcome outcome = ShellScript.run(List.of(file.toString()), home, variables);
    assertEquals(0, outcome.exitCode(), outcome::output);
    omitted.removeAll(Files.readAllLines(home.resolve("followed")));
    assertEquals(List.of(), omitted, "no script in " + SCRIPTS + " runs these commands");
  }

  /** Writes each command of the page to a file, and returns their names. */
  private List<String> extractCommands(String page) throws IOException {
    Path directory = home.resolve("commands");
    Files.createDirectories(directory.resolve(page));
    String text = Files.readString(ShellScript.root().resolve("docs/" + page + ".md"));
    List<String> names = new ArrayList<>();
    for (MatchResult section : SECTION.matcher(text).results().toList()) {
      String anchor = section.group(1).toLowerCase(Locale.ROOT).replaceAll("\\W+", "-");
      List<String> commands =
          CODE.matcher(section.group(2))
              .results()
              .flatMap(code -> commandsIn(code).stream())
              .toList();
      for (int i = 0; i < commands.size(); i++) {
        String name = page + "/" + anchor + "-" + (i + 1);
        Files.writeString(directory.resolve(name), onThisMachine(commands.get(i)) + "\n");
        names.add(name);
      }
    }
    return names;
  }

  /** Returns each command as one line. A block of settings counts as one command. */
  private static List<String> commandsIn(MatchResult code) {
    String block = code.group(1);
    if (block == null) {
      return List.of(code.group(2).replace('\n', ' '));
    }
    if (SETTINGS.matcher(block).matches()) {
      return List.of(block.strip());
    }
    return block
        .replaceAll("\\\\\n *", "")
        .lines()
        .map(String::strip)
        .filter(line -> !line.isEmpty())
        .toList();
  }

  /**
   * Gives the members loopback addresses, makes all paths relative, and turns buckets into
   * directories.
   */
  private String onThisMachine(String command) {
    return withFreePorts(
        command
            .replace("10.0.0.", "127.0.0.")
            .replace("s3://", "buckets/")
            .replaceAll("(?<=[ =])/", ""));
  }

  private String withFreePorts(String text) {
    return PORT.matcher(text)
        .replaceAll(
            port ->
                ports.computeIfAbsent(port.group(), unused -> Integer.toString(FreePort.take())));
  }
}
