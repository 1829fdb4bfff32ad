package io.conclave.ctl.syntax;

import io.conclave.ctl.v3.Root;
import io.conclave.node.flags.BuildVersion;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Generates the help texts from the {@link Command} and {@link Option} tables. */
public final class Help {
  /** Section titles of the command list, keyed by the first command of each section. */
  private static final Map<Command, String> TITLES =
      Map.of(
          Command.GET, "keys",
          Command.WATCH, "changes and locks",
          Command.CLUSTER_HEALTH, "the cluster",
          Command.USER_ADD, "users",
          Command.BACKUP, "backups",
          Command.COMPLETION, "other");

  private static final Map<Command, List<String>> EXAMPLES =
      Map.ofEntries(
          Map.entry(
              Command.GET, List.of("get /app/port", "--endpoints 10.0.0.1,10.0.0.2 get /app/port")),
          Map.entry(Command.LS, List.of("ls /app", "ls --recursive -p /")),
          Map.entry(
              Command.SET,
              List.of(
                  "set /app/port 80",
                  "set --ttl 60 /services/web/1 10.0.0.7",
                  "set /app/conf <conf")),
          Map.entry(Command.MK, List.of("mk /app/id 7", "mk --in-order /queue job")),
          Map.entry(Command.RM, List.of("rm /app/port", "rm --recursive /app")),
          Map.entry(Command.WATCH, List.of("watch --recursive --forever /app")),
          Map.entry(
              Command.EXEC_WATCH,
              List.of("exec-watch --recursive /app -- sh -c 'echo $ETCD_WATCH_KEY'")),
          Map.entry(Command.MEMBER_ADD, List.of("member add infra4 http://10.0.0.4:2380")),
          Map.entry(Command.MEMBER_REMOVE, List.of("member remove 8e9e05c52164694d")),
          Map.entry(Command.USER_ADD, List.of("user add root", "user add app:secret")),
          Map.entry(Command.USER_GRANT, List.of("user grant app --roles readers")),
          Map.entry(Command.ROLE_GRANT, List.of("role grant readers --path '/app/*' --read")),
          Map.entry(
              Command.BACKUP,
              List.of(
                  "backup keys.backup",
                  "backup --every 1h --keep 24 /var/backups/conclave",
                  "backup --data-dir /var/lib/conclave --backup-dir /tmp/copy",
                  "backup --for-etcd 3 --data-dir /var/lib/conclave --backup-dir /tmp/back")),
          Map.entry(Command.COMPARE, List.of("compare http://10.0.0.1:2379 http://10.0.0.2:2379")),
          Map.entry(
              Command.LOCK,
              List.of("lock /locks/report ./report.sh", "lock --ttl 10 /locks/x make")),
          Map.entry(Command.TOP, List.of("top", "top --count 1")),
          Map.entry(
              Command.COMPLETION, List.of("completion bash >/etc/bash_completion.d/conclavectl")));

  private static final String PROGRAM = "conclavectl";

  private static final String ABOUT =
      "These are the commands of the v2 API, as in etcdctl %s, and those for operators.\n\n"
          .formatted(BuildVersion.ETCD);

  private Help() {}

  /** Returns the help for a command or a group, or the overview if {@code topic} is empty. */
  public static String about(String topic) {
    var text = new StringBuilder();
    Command command = Command.named(topic).orElse(null);
    if (command != null) {
      text.append("usage: ").append(PROGRAM).append(' ').append(topic);
      text.append(" [OPTION...] ").append(command.arguments()).append("\n\n");
      text.append("  ").append(command.help()).append("\n\n");
      options(text, "options:", command.options());
      examples(text, EXAMPLES.getOrDefault(command, List.of()));
      if (Root.has(topic.split(" ")[0])) {
        text.append("This is the form of v2. For that of v3, set ETCDCTL_API=3.\n");
      }
      text.append("Options of all commands, such as --endpoints: ").append(PROGRAM);
      return text.append(" --help\n").toString();
    } else {
      text.append("usage: ").append(PROGRAM).append(topic.isEmpty() ? "" : " " + topic);
      text.append(" COMMAND [OPTION...] [ARGUMENT...]\n\n");
      text.append(topic.isEmpty() ? ABOUT : "commands:\n");
      for (Command one : Command.values()) {
        if (topic.isEmpty() && TITLES.containsKey(one)) {
          text.append(one == Command.GET ? "" : "\n").append(TITLES.get(one)).append(":\n");
        }
        if (topic.isEmpty() || one.group().equals(topic)) {
          row(text, one.words() + " " + one.arguments(), one.help());
        }
      }
      row(text, "help, h [COMMAND]", "show this help, or the help of a command with examples");
      text.append('\n');
    }
    if (topic.isEmpty()) {
      text.append("the commands of the v3 API, and undo, dump and others (ETCDCTL_API=3 ");
      text.append(PROGRAM).append(" help):\n  ");
      text.append(String.join(" ", Root.includedNames())).append("\n\n");
      examples(text, List.of("set /app/port 80", "ls --recursive /app", "doctor", "help lock"));
    }
    options(text, "options of all commands:", Command.GLOBAL);
    if (topic.isEmpty()) {
      row(text, Option.VERSION.usage(), Option.VERSION.help());
    }
    return text.toString();
  }

  private static void examples(StringBuilder text, List<String> examples) {
    if (!examples.isEmpty()) {
      text.append("examples:\n");
      examples.forEach(
          one -> text.append("  ").append(PROGRAM).append(' ').append(one).append('\n'));
      text.append('\n');
    }
  }

  private static void options(StringBuilder text, String title, List<Option> options) {
    if (!options.isEmpty()) {
      text.append(title).append('\n');
      options.forEach(option -> row(text, option.usage(), option.help()));
      text.append('\n');
    }
  }

  private static void row(StringBuilder text, String left, String right) {
    text.append("  ").append(left).append(" ".repeat(Math.max(2, 34 - left.length())));
    text.append(right).append('\n');
  }

  /**
   * Returns a suffix for an error message: the word that was meant, or else a pointer to the help.
   */
  static String advice(Optional<String> meant, String help) {
    return meant
        .map(word -> "; did you mean " + word + "?")
        .orElse("; see " + PROGRAM + " " + help);
  }
}
