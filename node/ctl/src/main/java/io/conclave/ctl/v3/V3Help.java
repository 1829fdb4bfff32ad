package io.conclave.ctl.v3;

import io.conclave.ctl.v3.command.Syntax;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Help.Column;
import picocli.CommandLine.Help.TextTable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Generates the help of a v3 command in the layout of the v2 commands. picocli's own layout would
 * bury a command's options among the global ones.
 */
final class V3Help {
  private static final int WIDTH = 110;
  private static final int NAME_WIDTH = 36;

  /** The titles of the overview, each with its commands. */
  private static final List<Map.Entry<String, String>> SECTIONS =
      List.of(
          Map.entry("everyday commands:", "put get ls del watch history undo doctor"),
          Map.entry("keys:", "txn lease lock elect dump load du quota compaction"),
          Map.entry("users:", "user role auth"),
          Map.entry(
              "the cluster:",
              "member endpoint top clients move-leader alarm overruled discovery check debug"),
          Map.entry("backups and moves:", "snapshot archive backup compare revert-move"),
          Map.entry("other commands:", "completion version defrag"));

  private V3Help() {}

  /**
   * Returns the help of the program.
   *
   * @param others the names and purposes of the commands that picocli does not parse
   */
  static String overview(CommandSpec root, Map<String, String> others) {
    Map<String, String> purposes = new HashMap<>(others);
    purposes.putAll(purposes(root));
    var sections = new StringBuilder();
    for (Map.Entry<String, String> section : SECTIONS) {
      TextTable rows = table();
      for (String name : section.getValue().split(" ", -1)) {
        rows.addRowValues(name, purposes.get(name));
      }
      section(sections, section.getKey(), rows);
    }
    return around(root, sections);
  }

  static String of(CommandSpec command) {
    TextTable rows = table();
    parameters(command)
        .forEach(one -> rows.addRowValues(one.paramLabel(), String.join(" ", one.description())));
    purposes(command).forEach(rows::addRowValues);
    var section = new StringBuilder();
    section(section, command.subcommands().isEmpty() ? "arguments:" : "commands:", rows);
    return around(command, section);
  }

  private static List<PositionalParamSpec> parameters(CommandSpec command) {
    return command.positionalParameters().stream().filter(one -> !one.hidden()).toList();
  }

  private static Map<String, String> purposes(CommandSpec group) {
    Map<String, String> purposes = new LinkedHashMap<>();
    for (String name : Syntax.listedCommands(group.commandLine())) {
      String[] about = group.subcommands().get(name).getCommandSpec().usageMessage().description();
      purposes.put(name, about[0].formatted());
    }
    return purposes;
  }

  /** Puts the usage before the sections, and the options after them. */
  private static String around(CommandSpec command, CharSequence sections) {
    boolean isGroup = !command.subcommands().isEmpty();
    var text =
        new StringBuilder(
            "usage: " + command.qualifiedName() + (isGroup ? " COMMAND" : "") + " [OPTION...]");
    parameters(command).forEach(one -> text.append(' ').append(one.paramLabel()));
    TextTable description =
        TextTable.forColumns(
            CommandLine.Help.defaultColorScheme(Ansi.OFF),
            new Column(WIDTH, 2, Column.Overflow.WRAP));
    description.indentWrappedLines = 0;
    for (String paragraph : command.usageMessage().description()) {
      description.addRowValues(paragraph.formatted());
    }
    text.append("\n\n").append(description).append(sections);
    TextTable options = table();
    for (OptionSpec option : command.options()) {
      if (!option.hidden() && !option.inherited()) {
        String value =
            option.arity().max() == 0 || option.typeInfo().isBoolean()
                ? ""
                : " " + option.paramLabel();
        options.addRowValues(
            String.join(", ", option.names()) + value, String.join(" ", option.description()));
      }
    }
    section(text, command.parent() == null ? "options of all commands:" : "options:", options);
    for (String line : command.usageMessage().footer()) {
      text.append(line.formatted()).append('\n');
    }
    if (command.parent() != null && command.root().userObject() instanceof Root) {
      text.append("\nOptions of all commands, such as --endpoints: conclavectl --help\n");
    }
    return text.toString();
  }

  private static TextTable table() {
    TextTable table =
        TextTable.forColumns(
            CommandLine.Help.defaultColorScheme(Ansi.OFF),
            new Column(NAME_WIDTH, 2, Column.Overflow.SPAN),
            new Column(WIDTH - NAME_WIDTH, 1, Column.Overflow.WRAP));
    table.indentWrappedLines = 0;
    return table;
  }

  private static void section(StringBuilder text, String title, TextTable rows) {
    if (rows.rowCount() > 0) {
      text.append('\n').append(title).append('\n').append(rows);
    }
  }
}
