package io.conclave.ctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.ctl.syntax.Command;
import io.conclave.ctl.v3.Etcdutl;
import io.conclave.ctl.v3.Root;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Model.CommandSpec;

/** Generates the tables of docs/metrics.md and docs/commands.md from the programs' help texts. */
final class ReferencePagesTest {
  private static final String GENERATED =
      "<!-- The tables below are generated: ./dev rewrite -->\n";

  /** The metrics of the JVM and the process are left out, because they depend on the machine. */
  private static final Pattern METRIC =
      Pattern.compile("# HELP ((?:etcd|conclave|grpc)_\\w+) (.*)\n# TYPE \\1 (\\w+)");

  @Test
  @Tag("slow")
  void theManualShowsEveryMetric(@TempDir Path directory) throws Exception {
    Map<String, String> rows = new TreeMap<>();
    try (var member = new SoloMember(directory, true)) {
      METRIC
          .matcher(member.metrics())
          .results()
          .forEach(
              metric -> rows.put(metric.group(1), metric.group(3) + " | " + cell(metric.group(2))));
    }
    check(
        "metrics.md",
        table("A member's metrics", "| Metric | Type | Meaning |\n|---|---|---|\n", rows));
  }

  @Test
  void theManualShowsEveryCommand() throws IOException {
    Map<String, String> ofOperators = new TreeMap<>();
    Map<String, String> ofV2 = new TreeMap<>();
    for (Command command : Command.values()) {
      (command.isForOperators() ? ofOperators : ofV2).put(command.words(), cell(command.help()));
    }
    String head = "| Command | Purpose |\n|---|---|\n";
    check(
        "commands.md",
        table("For operators", head, ofOperators)
            + table("Through v3", head, commands("", Root.allCommands().getCommandSpec()))
            + table("Through v2", head, ofV2)
            + table("etcdutl", head, commands("", Etcdutl.allCommands().getCommandSpec())));
  }

  private static Map<String, String> commands(String words, CommandSpec group) {
    Map<String, String> rows = new TreeMap<>();
    for (var subcommand : group.subcommands().values()) {
      CommandSpec command = subcommand.getCommandSpec();
      if (!command.subcommands().isEmpty()) {
        rows.putAll(commands(words + command.name() + " ", command));
      } else if (!command.usageMessage().hidden()) {
        rows.put(words + command.name(), cell(command.usageMessage().description()[0]));
      }
    }
    return rows;
  }

  private static String cell(String text) {
    return text.replaceAll("[<*|]", "\\\\$0");
  }

  private static String table(String title, String head, Map<String, String> rows) {
    var table = new StringBuilder("\n## " + title + "\n\n" + head);
    rows.forEach((name, rest) -> table.append("| `%s` | %s |\n".formatted(name, rest)));
    return table.toString();
  }

  private static void check(String name, String tables) throws IOException {
    Path file = Path.of("../../docs", name);
    String page = Files.readString(file);
    String expected = page.substring(0, page.indexOf(GENERATED)) + GENERATED + tables;
    if (Boolean.getBoolean("conclave.rewrite")) {
      Files.writeString(file, expected);
    }
    assertEquals(expected, Files.readString(file), "run ./dev rewrite");
  }
}
