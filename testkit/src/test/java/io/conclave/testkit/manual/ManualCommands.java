package io.conclave.testkit.manual;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the commands of a manual and names them: {@code backup/back-up-2} is the second one below
 * "Back up" in {@code backup.md}. The text before a page's first section is called {@code top}.
 */
final class ManualCommands {
  private static final Pattern SECTION = Pattern.compile("(?s)\n## ([^\n]+)(.*?)(?=\n## |\\z)");

  /** Matches a block with its language, or a command within a sentence. */
  private static final Pattern CODE =
      Pattern.compile("(?s)```(\\w*)\n(.*?)```|`((?:\\w+=\\w+ )?(?:conclavectl|curl) [^`]+)`");

  private static final Pattern SETTINGS = Pattern.compile("([A-Z_]+=(?!\\S+ conclave).*\n)+");

  private ManualCommands() {}

  /** Returns the commands of the README and of all pages in this source tree, by name. */
  static Map<String, String> of(Path tree) throws IOException {
    Map<String, String> commands = ofPage("readme", Files.readString(tree.resolve("README.md")));
    try (Stream<Path> files = Files.walk(tree.resolve("docs"))) {
      for (Path page : files.filter(ManualCommands::isPage).toList()) {
        String name = page.getFileName().toString().replace(".md", "");
        commands.putAll(ofPage(name, Files.readString(page)));
      }
    }
    return commands;
  }

  /** Pages have different names in all folders. The decisions are no part of the manual. */
  private static boolean isPage(Path file) {
    return file.toString().endsWith(".md") && !file.getParent().endsWith("adr");
  }

  private static Map<String, String> ofPage(String page, String text) {
    Map<String, String> named = new TreeMap<>();
    for (MatchResult section : SECTION.matcher("\n## top\n" + text).results().toList()) {
      String anchor = section.group(1).toLowerCase(Locale.ROOT).replaceAll("\\W+", "-");
      List<String> commands =
          CODE.matcher(section.group(2)).results().flatMap(ManualCommands::commandsIn).toList();
      for (int i = 0; i < commands.size(); i++) {
        named.put(page + "/" + anchor + "-" + (i + 1), commands.get(i));
      }
    }
    return named;
  }

  /** Returns each command as one line. A block of settings counts as one command. */
  private static Stream<String> commandsIn(MatchResult code) {
    String block = code.group(2);
    if (block == null) {
      return Stream.of(code.group(3).replace('\n', ' '));
    }
    if (SETTINGS.matcher(block).matches()) {
      return Stream.of(block.strip());
    }
    Stream<String> lines = block.replaceAll("\\\\\n *", "").lines().map(String::strip);
    return switch (code.group(1)) {
      case "diff", "java", "mermaid", "text", "xml", "yaml" -> Stream.empty();
      case "console" -> lines.filter(line -> line.startsWith("$ ")).map(line -> line.substring(2));
      default -> lines.filter(line -> !line.isEmpty() && !line.startsWith("#"));
    };
  }
}
