package io.conclave.ctl.syntax;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.Root;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Generates shell completion scripts. Commands and options come from the {@link Command} table and
 * the v3 commands; keys are completed by querying the cluster. File names are offered only where a
 * file is expected.
 */
public final class Completion {
  private static final List<String> PROGRAMS = List.of("conclavectl", "etcdctl");

  private Completion() {}

  /**
   * Returns the completion script for a shell.
   *
   * @param shell {@code bash}, {@code zsh} or {@code fish}
   */
  public static String script(String shell) throws Failure {
    return switch (shell) {
      case "bash" -> bash();
      case "zsh" -> "autoload -U +X compinit bashcompinit\ncompinit\nbashcompinit\n" + bash();
      case "fish" -> fish();
      default -> throw Failure.usage("completion is for bash, zsh or fish, not '" + shell + "'");
    };
  }

  /**
   * Returns the bash script. It recognizes a command by its words, even if other words stand
   * between them.
   */
  private static String bash() {
    Map<String, Set<String>> offers = new TreeMap<>();
    offer(offers, "", "help");
    for (Command command : Command.values()) {
      offer(offers, "", command.words().split(" ")[0]);
      offer(offers, command.group(), lastWord(command));
      offer(offers, command.words(), "$all");
      command.options().forEach(option -> offer(offers, command.words(), option.dashed()));
    }
    List<String> all = new ArrayList<>();
    for (V3Word word : v3Words()) {
      if (word.isOption() && word.command().isEmpty()) {
        all.add(word.word());
      } else {
        offer(offers, word.command(), word.word());
        offer(
            offers,
            word.isOption() ? word.command() : (word.command() + " " + word.word()).strip(),
            "$all");
      }
    }
    var cases = new StringBuilder();
    offers.forEach((command, words) ->
        add(
            cases,
            command,
            String.join(" ", words),
            Command.named(command).map(Completion::argumentKind).orElse("")));
    Command.GLOBAL.forEach(option -> all.add(option.dashed()));
    return """
    _conclavectl() {
      local current=${COMP_WORDS[COMP_CWORD]} command= words= wanted= i=1
      local all='%s'
      while [ $i -lt $COMP_CWORD ]; do
        case "${command:+$command }${COMP_WORDS[i]}" in
          %s) command="${command:+$command }${COMP_WORDS[i]}";;
        esac
        i=$((i + 1))
      done
      case "$command" in
    %s  esac
      case "${COMP_WORDS[COMP_CWORD - 1]}" in
        --*-file | --*-dir | --snap | --cacert | --cert | --key) wanted=file current=${current#=};;
      esac
      case "$wanted$current" in
        *-*) COMPREPLY=($(compgen -W "$words" -- "$current"));;
        key*)
          [[ $COMP_LINE =~ (--endpoints?|--peers|-C)[=\\ ]+([^\\ ]+) ]]
          COMPREPLY=($(compgen -W "$("${COMP_WORDS[0]}" --total-timeout 2s \
            ${BASH_REMATCH[2]:+--endpoints "${BASH_REMATCH[2]}"} ls -p "${current%%/*}/" \
            </dev/null 2>/dev/null)" -- "$current"))
          case "${COMPREPLY[0]}" in */) compopt -o nospace 2>/dev/null;; esac;;
        file*) COMPREPLY=($(compgen -f -- "$current"));;
        *) COMPREPLY=($(compgen -W "$words" -- "$current"));;
      esac
    }
    complete -F _conclavectl %s
    """
        .formatted(
            String.join(" ", all),
            String.join(
                "|",
                offers.keySet().stream()
                    .filter(name -> !name.isEmpty())
                    .map(name -> "'" + name + "'")
                    .toList()),
            cases,
            String.join(" ", PROGRAMS));
  }

  private static void offer(Map<String, Set<String>> offers, String command, String word) {
    offers.computeIfAbsent(command, first -> new TreeSet<>()).add(word);
  }

  /** A subcommand or a long option that may follow a v3 command, which is empty for the root. */
  private record V3Word(String command, String word, String help) {
    boolean isOption() {
      return word.startsWith("-");
    }
  }

  private static List<V3Word> v3Words() {
    List<V3Word> words = new ArrayList<>();
    addV3Words("", Root.allCommands().getCommandSpec(), words);
    return words;
  }

  private static void addV3Words(String path, CommandSpec command, List<V3Word> words) {
    for (OptionSpec option : command.options()) {
      if (!option.hidden() && !option.inherited()) {
        Stream.of(option.names())
            .filter(name -> name.startsWith("--"))
            .limit(1)
            .forEach(name -> words.add(new V3Word(path, name, firstLine(option.description()))));
      }
    }
    command
        .subcommands()
        .forEach((name, one) -> {
          words.add(
              new V3Word(path, name, firstLine(one.getCommandSpec().usageMessage().description())));
          addV3Words((path + " " + name).strip(), one.getCommandSpec(), words);
        });
  }

  private static String firstLine(String[] lines) {
    return lines.length == 0 ? "" : lines[0];
  }

  /** Returns the kind of a command's argument: {@code key}, {@code file} or an empty string. */
  private static String argumentKind(Command command) {
    String arguments = command.arguments();
    boolean isKey = arguments.matches("\\[?KEY.*") || command == Command.LOCK;
    return isKey ? "key" : arguments.contains("FILE") ? "file" : "";
  }

  private static void add(StringBuilder cases, String command, String words, String wanted) {
    cases.append("    '").append(command).append("') words=\"").append(words.strip()).append('"');
    cases.append(wanted.isEmpty() ? "" : " wanted=" + wanted).append(";;\n");
  }

  private static String fish() {
    var script = new StringBuilder();
    for (String program : PROGRAMS) {
      script.append("complete -c ").append(program).append(" -f\n");
      for (Option option : Command.GLOBAL) {
        fish(script, program, "", option);
      }
      for (Command command : Command.values()) {
        String group = command.group();
        String name = lastWord(command);
        String before =
            group.isEmpty() ? "__fish_use_subcommand" : "__fish_seen_subcommand_from " + group;
        line(script, program, before, "-a " + name, command.help());
        String inside = "__fish_seen_subcommand_from " + name;
        String both = group.isEmpty() ? inside : before + "; and " + inside;
        command.options().forEach(option -> fish(script, program, both, option));
        if (argumentKind(command).equals("key")) {
          String keys =
              "-a '(%s --total-timeout 2s ls -p (string replace -r \"[^/]*\\$\" \"\" --"
                  + " /(commandline -ct)) </dev/null 2>/dev/null)'";
          line(script, program, both, keys.formatted(program), "key");
        } else if (argumentKind(command).equals("file")) {
          line(script, program, both, "-F", "file");
        }
      }
      for (V3Word word : v3Words()) {
        String inside =
            "__fish_seen_subcommand_from "
                + word.command().replace(" ", "; and __fish_seen_subcommand_from ");
        String when =
            !word.command().isEmpty() ? inside : word.isOption() ? "" : "__fish_use_subcommand";
        line(
            script,
            program,
            when,
            word.isOption() ? "-l " + word.word().substring(2) : "-a " + word.word(),
            word.help());
      }
      for (String first : Command.firstWords()) {
        if (Command.named(first).isEmpty()) {
          line(script, program, "__fish_use_subcommand", "-a " + first, "command group");
        }
      }
    }
    return script.toString();
  }

  private static void fish(StringBuilder script, String program, String when, Option option) {
    String name =
        option.dashed().startsWith("--")
            ? "-l " + option.dashed().substring(2)
            : "-o " + option.dashed().substring(1);
    line(script, program, when, name + (option.isSwitch() ? "" : " -r"), option.help());
  }

  private static void line(
      StringBuilder script, String program, String when, String what, String help) {
    script.append("complete -c ").append(program);
    if (!when.isEmpty()) {
      script.append(" -n '").append(when).append('\'');
    }
    script.append(' ').append(what).append(" -d '").append(help.replace("'", "\\'")).append("'\n");
  }

  private static String lastWord(Command command) {
    return command.words().substring(command.words().lastIndexOf(' ') + 1);
  }
}
