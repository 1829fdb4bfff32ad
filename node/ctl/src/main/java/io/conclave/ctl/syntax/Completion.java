package io.conclave.ctl.syntax;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.Root;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Generates shell completion scripts. Commands and flags come from the v3 commands and the {@link
 * Command} table, and keys from {@code ls}. Flags are offered only after a dash.
 */
public final class Completion {
  private static final List<String> PROGRAMS = List.of("conclavectl", "etcdctl");

  /** Lists a directory through v3 under either name, because the timeout is spelled as in v3. */
  private static final String LS = "--command-timeout 2s ls -p";

  /** The flags of the typed line that {@link #LS} needs to reach the same cluster. */
  private static final String CONNECTION_FLAGS =
      "--endpoints|--endpoint|--peers|-C|--cacert|--ca-file|--cert|--cert-file|--key|--key-file"
          + "|--user|--username|-u|--password";

  /** The kind of an argument, or of the value of a flag. */
  private enum Kind {
    NOTHING,
    OTHER,
    KEY,
    FILE;

    /** Derives the kind from a placeholder in the help. */
    static Kind of(String label) {
      if (label.matches(".*(FILE|DIR).*")) {
        return FILE;
      }
      return label.matches("\\[?(KEY|PREFIX).*") ? KEY : label.isEmpty() ? NOTHING : OTHER;
    }
  }

  private record Flag(String help, Kind value) {}

  /** The subcommands, flags and argument that may follow the words of a command or group. */
  private static final class Offers {
    final Map<String, String> subcommands = new TreeMap<>();
    final Map<String, Flag> flags = new TreeMap<>();
    Kind argument = Kind.NOTHING;
  }

  /** The offers by the words of their command. The empty name has the flags of all commands. */
  private final Map<String, Offers> commands = new TreeMap<>();

  private Completion() {
    addV3("", Root.allCommands().getCommandSpec());
    offersOf("").subcommands.put("help", "show the help of a command");
    Command.GLOBAL.forEach(option -> addV2(offersOf(""), option));
    for (Command command : Command.values()) {
      String name = command.words().substring(command.words().lastIndexOf(' ') + 1);
      offersOf(command.group()).subcommands.putIfAbsent(name, command.help());
      offersOf("").subcommands.putIfAbsent(command.words().split(" ")[0], command.help());
      Offers offers = offersOf(command.words());
      offers.argument = command == Command.LOCK ? Kind.KEY : Kind.of(command.arguments());
      command.options().forEach(option -> addV2(offers, option));
    }
  }

  /**
   * Returns the completion script for a shell.
   *
   * @param shell {@code bash}, {@code zsh} or {@code fish}
   */
  public static String script(String shell) throws Failure {
    return switch (shell) {
      case "bash" -> new Completion().bash();
      case "zsh" ->
          "autoload -U +X compinit bashcompinit\ncompinit\nbashcompinit\n"
              + new Completion().bash();
      case "fish" -> new Completion().fish();
      default -> throw Failure.usage("completion is for bash, zsh or fish, not '" + shell + "'");
    };
  }

  private Offers offersOf(String command) {
    return commands.computeIfAbsent(command, first -> new Offers());
  }

  private static void addV2(Offers offers, Option option) {
    offers.flags.putIfAbsent(
        option.dashed(), new Flag(option.help(), Kind.of(option.placeholder())));
  }

  private void addV3(String path, CommandSpec command) {
    Offers offers = offersOf(path);
    command.positionalParameters().stream()
        .filter(parameter -> !parameter.hidden())
        .findFirst()
        .ifPresent(parameter -> offers.argument = Kind.of(parameter.paramLabel()));
    for (OptionSpec option : command.options()) {
      if (!option.hidden() && !option.inherited()) {
        Kind value = option.typeInfo().isBoolean() ? Kind.NOTHING : Kind.of(option.paramLabel());
        for (String name : option.names()) {
          offers.flags.put(name, new Flag(firstLine(option.description()), value));
        }
      }
    }
    command
        .subcommands()
        .forEach((name, line) -> {
          CommandSpec one = line.getCommandSpec();
          if (!one.usageMessage().hidden()) {
            offers.subcommands.put(name, firstLine(one.usageMessage().description()));
            addV3((path + " " + name).strip(), one);
          }
        });
  }

  private static String firstLine(String[] lines) {
    return lines.length == 0 ? "" : lines[0];
  }

  /**
   * Returns the bash script. It splits the line itself, because bash also splits a word at a colon
   * and an equals sign. It never expands a key, since other users choose those.
   */
  private String bash() {
    var cases = new StringBuilder();
    commands.forEach((command, offers) ->
        cases.append(
            "    '%s') words='%s' flags+=' %s' valued+=' %s' files+=' %s' wanted=%s;;\n"
                .formatted(
                    command,
                    String.join(" ", offers.subcommands.keySet()),
                    String.join(" ", offers.flags.keySet()),
                    flagsOf(offers, List.of(Kind.OTHER, Kind.KEY, Kind.FILE)),
                    flagsOf(offers, List.of(Kind.FILE)),
                    offers.argument)));
    return """
    _conclavectl_enter() {
      command=$1
      case $command in
    %s  esac
    }
    _conclavectl() {
      local command words flags= valued= files= wanted typed= flag= word offer line=${COMP_LINE:0:$COMP_POINT}
      local -a connection=()
      _conclavectl_enter ''
      line=${line//\\\\ /$'\\1'} # An escaped space belongs to its word.
      while [[ $line == *' '* ]]; do
        word=${line%%%% *} line=${line#* }
        [ -n "$word" ] || continue
        case ${flag:-${word%%%%=*}} in
          %s) connection+=("${word//$'\\1'/ }");;
        esac
        if [ -n "$flag" ]; then flag=
        elif [[ "$valued " == *" $word "* ]]; then flag=$word
        elif [ "$word" != help ] && [[ " $words " == *" $word "* ]]; then _conclavectl_enter "${command:+$command }$word"
        fi
      done
      case $flag:$line in
        :-*=*) flag=${line%%%%=*} line=${line#*=};;
        :-*) wanted=NOTHING words=$flags;;
      esac
      if [ -n "$flag" ]; then
        words= wanted=OTHER
        [[ "$files " != *" $flag "* ]] || wanted=FILE
      fi
      typed=${line//$'\\1'/ } typed=${typed//\\\\/}
      COMPREPLY=()
      case $wanted in
        FILE)
          compopt -o filenames 2>/dev/null
          while IFS= read -r offer; do COMPREPLY+=("$offer"); done < <(compgen -f -- "$typed");;
        KEY)
          # bash replaces only the text after the last colon or equals sign.
          word=${typed%%"${typed##*[:=]}"}
          [[ $COMP_WORDBREAKS == *:* ]] || word=
          while IFS= read -r offer; do
            [[ $offer != "$typed"* ]] || { printf -v offer %%q "${offer#"$word"}"; COMPREPLY+=("$offer"); }
          done < <("${COMP_WORDS[0]}" "${connection[@]}" %s -- "${typed%%"${typed##*/}"}" </dev/null 2>/dev/null)
          [[ ${COMPREPLY[*]} != */ ]] || compopt -o nospace 2>/dev/null;;
        *) COMPREPLY=($(compgen -W "$words" -- "$typed"));;
      esac
      return 0
    }
    complete -F _conclavectl %s
    """
        .formatted(cases, CONNECTION_FLAGS, LS, String.join(" ", PROGRAMS));
  }

  private static String flagsOf(Offers offers, List<Kind> values) {
    return offers.flags.entrySet().stream()
        .filter(flag -> values.contains(flag.getValue().value()))
        .map(Map.Entry::getKey)
        .collect(Collectors.joining(" "));
  }

  private String fish() {
    var script = new StringBuilder();
    for (String program : PROGRAMS) {
      script.append("complete -c ").append(program).append(" -f\n");
      commands.forEach((command, offers) -> fish(script, program, command, offers));
    }
    return script.toString();
  }

  private void fish(StringBuilder script, String program, String command, Offers offers) {
    String seen = "__fish_seen_subcommand_from ";
    String groups = groupsWith(command);
    String inside =
        (command.isEmpty() ? "" : seen + command.replace(" ", "; and " + seen))
            + (groups.isEmpty() ? "" : "; and not " + seen + groups);
    String beforeSubcommand =
        (command.isEmpty() ? "" : inside + "; and ")
            + "not "
            + seen
            + String.join(" ", offers.subcommands.keySet()).replace("help ", "");
    offers.subcommands.forEach(
        (name, help) -> line(script, program, beforeSubcommand, "-a " + name, help));
    offers.flags.forEach((name, flag) -> {
      String spelling =
          name.startsWith("--") ? "-l " + name.substring(2) : "-s " + name.substring(1);
      String value = flag.value() == Kind.FILE ? " -rF" : flag.value() == Kind.NOTHING ? "" : " -x";
      line(script, program, inside, spelling + value, flag.help());
    });
    if (offers.argument == Kind.KEY) {
      String keys =
          "-a '(%s %s -- (string replace -r -- \"[^/]*\\$\" \"\" (commandline -ct)) </dev/null"
              + " 2>/dev/null)'";
      line(script, program, inside, keys.formatted(program, LS), "key");
    } else if (offers.argument == Kind.FILE) {
      line(script, program, inside, "-F", "file");
    }
  }

  /** Returns the groups that also have a command of this name, as {@code user} has {@code get}. */
  private String groupsWith(String name) {
    return commands.keySet().stream()
        .filter(command -> command.endsWith(" " + name))
        .map(command -> command.split(" ")[0])
        .collect(Collectors.joining(" "));
  }

  private static void line(
      StringBuilder script, String program, String when, String what, String help) {
    script.append("complete -c ").append(program);
    if (!when.isEmpty()) {
      script.append(" -n '").append(when).append('\'');
    }
    script.append(' ').append(what).append(" -d '").append(help.replace("'", "\\'")).append("'\n");
  }
}
