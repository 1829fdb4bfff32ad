package io.conclave.ctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.ctl.syntax.Command;
import io.conclave.ctl.v3.EtcdutlCommands;
import io.conclave.ctl.v3.Root;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.CommandSpec;

/** Generates the tables of docs/reference/commands.md from the programs' help texts. */
final class CommandsPageTest {
  private static final String GENERATED =
      "<!-- The tables below are generated: ./dev rewrite -->\n";

  @Test
  void theManualShowsEveryCommand() throws IOException {
    Map<String, String> ofOperators = new TreeMap<>();
    Map<String, String> ofV2 = new TreeMap<>();
    for (Command command : Command.values()) {
      (command.isForOperators() ? ofOperators : ofV2).put(command.words(), command.help());
    }

    check(
        table("For operators", ofOperators)
            + table("Through v3", commands("", Root.allCommands().getCommandSpec()))
            + table("Through v2", ofV2)
            + table("etcdutl", commands("", EtcdutlCommands.all())));
  }

  private static Map<String, String> commands(String words, CommandSpec group) {
    Map<String, String> rows = new TreeMap<>();
    for (var subcommand : group.subcommands().values()) {
      CommandSpec command = subcommand.getCommandSpec();
      if (!command.subcommands().isEmpty()) {
        rows.putAll(commands(words + command.name() + " ", command));
      } else if (!command.usageMessage().hidden()) {
        rows.put(words + command.name(), command.usageMessage().description()[0]);
      }
    }
    return rows;
  }

  private static String table(String title, Map<String, String> rows) {
    var table = new StringBuilder("\n## " + title + "\n\n| Command | Purpose |\n|---|---|\n");
    rows.forEach((name, rest) ->
        table.append("| `%s` | %s |\n".formatted(name, rest.replaceAll("[<*|]", "\\\\$0"))));
    return table.toString();
  }

  private static void check(String tables) throws IOException {
    Path file = Path.of("../../docs/reference/commands.md");
    String page = Files.readString(file);
    String expected = page.substring(0, page.indexOf(GENERATED)) + GENERATED + tables;
    if (Boolean.getBoolean("conclave.rewrite")) {
      Files.writeString(file, expected);
    }
    assertEquals(expected, Files.readString(file), "run ./dev rewrite");
  }
}
