package io.conclave.ctl.v3;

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

  private V3Help() {}

  static String of(CommandSpec command, Map<String, String> ofOperators) {
    boolean isGroup = !command.subcommands().isEmpty();
    List<PositionalParamSpec> parameters =
        command.positionalParameters().stream().filter(one -> !one.hidden()).toList();
    var text =
        new StringBuilder(
            "usage: " + command.qualifiedName() + (isGroup ? " COMMAND" : "") + " [OPTION...]");
    parameters.forEach(one -> text.append(' ').append(one.paramLabel()));
    TextTable description =
        TextTable.forColumns(
            CommandLine.Help.defaultColorScheme(Ansi.OFF),
            new Column(WIDTH, 2, Column.Overflow.WRAP));
    description.indentWrappedLines = 0;
    for (String paragraph : command.usageMessage().description()) {
      description.addRowValues(paragraph.formatted());
    }
    text.append("\n\n").append(description);
    TextTable rows = table();
    parameters.forEach(
        one -> rows.addRowValues(one.paramLabel(), String.join(" ", one.description())));
    command
        .subcommands()
        .forEach((name, one) -> {
          String[] about = one.getCommandSpec().usageMessage().description();
          if (about.length > 0 && !one.getCommandSpec().usageMessage().hidden()) {
            rows.addRowValues(name, about[0].formatted());
          }
        });
    section(text, isGroup ? "commands:" : "arguments:", rows);
    if (!ofOperators.isEmpty()) {
      TextTable own = table();
      ofOperators.forEach(own::addRowValues);
      section(text, "commands for operators:", own);
    }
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
      text.append(
          "\nOptions of all commands, such as --endpoints: ETCDCTL_API=3 conclavectl --help\n");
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
