package io.conclave.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Generates the tables of docs/reference/settings.md from the comments in the {@code .conf} files.
 */
final class SettingsPageTest {
  private static final Path PAGE = Path.of("..", "docs", "reference", "settings.md");
  private static final String GENERATED =
      "<!-- The tables below are generated from the files reference.conf: ./dev rewrite -->\n";

  private static final String HEAD = "\n\n| Setting | Default | Description |\n|---|---|---|\n";

  /** Pekko's dispatchers and plugins, which an operator does not change. */
  private static final Pattern INTERNAL =
      Pattern.compile("dispatcher\\.|^persistence\\.(journal|snapshot-store)\\.");

  /** A comment names the flag that replaces its setting in parentheses. */
  private static final Pattern FLAG = Pattern.compile("\\((--[a-z0-9-]+)\\)");

  /** Consecutive settings that share a comment. */
  private record Row(List<String> names, List<String> defaults, String comment) {}

  @Test
  void theManualShowsEverySetting() throws IOException {
    String page = Files.readString(PAGE);
    String expected = page.substring(0, page.indexOf(GENERATED)) + GENERATED + tables();
    if (Boolean.getBoolean("conclave.rewrite")) {
      Files.writeString(PAGE, expected);
    }
    assertEquals(expected, Files.readString(PAGE), "run ./dev rewrite");
  }

  private static String tables() {
    var tables = new StringBuilder();
    var flags = new StringBuilder("\n## Set by flags" + HEAD);
    for (Map.Entry<String, String> module :
        List.of(
            Map.entry("http-api", "Requests and connections"),
            Map.entry("actors", "Raft, keys and watches"),
            Map.entry("persistence", "Files"))) {
      tables.append("\n## " + module.getValue() + HEAD);
      for (Row row : rows(module.getKey())) {
        StringBuilder table = FLAG.matcher(row.comment()).find() ? flags : tables;
        String text = row.comment().replaceAll("[<*|]", "\\\\$0");
        table.append("| %s | %s | %s |\n".formatted(code(row.names()), code(row.defaults()), text));
      }
    }
    return tables.append(flags).toString();
  }

  private static List<Row> rows(String module) {
    Path file = Path.of("..", module, "src/main/resources/reference.conf");
    Config config = ConfigFactory.parseFile(file.toFile()).getConfig("conclave");
    List<String> names =
        config.entrySet().stream()
            .map(Map.Entry::getKey)
            .filter(name -> !INTERNAL.matcher(name).find())
            .sorted(Comparator.comparingInt(name -> config.getValue(name).origin().lineNumber()))
            .toList();
    List<Row> rows = new ArrayList<>();
    int previousLine = 0;
    for (String name : names) {
      ConfigValue value = config.getValue(name);
      String comment = String.join("", value.origin().comments()).strip().replaceAll(" +", " ");
      if (!comment.isEmpty() || value.origin().lineNumber() != previousLine + 1) {
        assertFalse(comment.isEmpty(), name + " needs a comment in " + file);
        rows.add(new Row(new ArrayList<>(), new ArrayList<>(), comment));
      }
      rows.getLast().names().add(name);
      String text = value.unwrapped().toString();
      rows.getLast().defaults().add(text.isEmpty() ? "\"\"" : text);
      previousLine = value.origin().lineNumber();
    }
    return rows;
  }

  private static String code(List<String> words) {
    return "`" + String.join("`, `", words) + "`";
  }
}
