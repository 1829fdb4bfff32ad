package io.conclave.node.flags;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Renders the table of {@link Flag}s as the text of {@code --help}. */
final class FlagHelp {
  /** The column of the help text at which the descriptions of flags begin. */
  private static final int DESCRIPTION_COLUMN = 29;

  private static final int LINE_LENGTH = 110;

  private static final String EXAMPLES =
      """
      A cluster of one, for this machine alone:
        %1$s --data-dir /var/lib/etcd
      The same for others, who reach it at 10.0.0.1:
        %1$s --data-dir /var/lib/etcd --listen-client-urls http://0.0.0.0:2379 \\
          --advertise-client-urls http://10.0.0.1:2379
      One of three members; the others differ in name and own address:
        %1$s --name a --data-dir /var/lib/etcd --initial-cluster-token my-cluster \\
          --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://10.0.0.1:2379 \\
          --listen-peer-urls http://10.0.0.1:2380 --initial-advertise-peer-urls http://10.0.0.1:2380 \\
          --initial-cluster a=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380
      """;

  private FlagHelp() {}

  static String usage() {
    var usage = new StringBuilder("usage: " + StartRefused.PROGRAM + " [flags]\n\n");
    usage.append(EXAMPLES.formatted(StartRefused.PROGRAM)).append('\n');
    usage.append(
        """
        Write --flag value or --flag=value, with one dash or two; a boolean stands alone or takes =.
        Each flag can be given as a variable (ETCD_LISTEN_CLIENT_URLS) or as a key in --config-file.
        A command line of etcd 0.1 (-c, -s, -C, -d ...) works, too.
        """);
    for (Flag.Section section : Flag.Section.values()) {
      usage.append('\n').append(section.title()).append(":\n");
      flagsOf(section).forEach(flag -> describe(flag, usage));
    }
    return usage.toString();
  }

  static List<Flag> flagsOf(Flag.Section section) {
    return Stream.of(Flag.values())
        .filter(flag -> flag.section() == section)
        .sorted(Comparator.comparing(Flag::flagName))
        .toList();
  }

  static String description(Flag flag) {
    String oldNames =
        flag.names().stream().skip(1).map(name -> "--" + name).collect(Collectors.joining(", "));
    return flag.outcome().describe(flag.description())
        + (oldNames.isEmpty() ? "" : " It is also called " + oldNames + ".");
  }

  /** Appends a flag, and its description wrapped in a column beside or below it. */
  private static void describe(Flag flag, StringBuilder usage) {
    boolean showsDefault = !flag.defaultText().isEmpty() && !flag.defaultText().equals("false");
    String text = description(flag) + (showsDefault ? " (" + flag.defaultText() + ")" : "");
    var line = new StringBuilder("      --" + flag.flagName() + "=" + paramLabel(flag));
    boolean isFirst = true;
    for (String word : text.split(" ")) {
      if (isFirst
          ? line.length() >= DESCRIPTION_COLUMN
          : line.length() + word.length() >= LINE_LENGTH) {
        usage.append(line).append('\n');
        line.setLength(0);
      }
      line.append(" ".repeat(Math.max(1, DESCRIPTION_COLUMN - line.length()))).append(word);
      isFirst = false;
    }
    usage.append(line).append('\n');
  }

  private static String paramLabel(Flag flag) {
    return switch (flag.kind()) {
      case BOOLEAN -> "true|false";
      case BOOLEAN_OR_NUMBER -> "true|false|N";
      case NUMBER, SIGNED_NUMBER -> "N";
      case DURATION -> "TIME";
      case GATES -> "NAME=true|false,...";
      case URLS -> "URL,...";
      case CHOICE -> String.join("|", flag.choices());
      case ADDRESS -> "IP:PORT";
      case TEXT, RELEASE, IGNORED, REMOVED -> "TEXT";
    };
  }
}
