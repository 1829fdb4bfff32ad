package io.conclave.node.flags;

import io.conclave.api.EtcdVersion;
import io.conclave.node.log.StartupLog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the command line and the {@code ETCD_} variables of a member (spec cli §1 to §4). A flag on
 * the command line wins over its variable; an empty variable counts as not set.
 */
public final class CommandLine {
  private static final String PREFIX = "ETCD_";

  /** The column of the help text at which the descriptions of flags begin. */
  private static final int DESCRIPTION_COLUMN = 29;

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

  private static final Pattern QUOTED = Pattern.compile("\"[^\"]*\"|'[^']*'");

  /**
   * The variable that lets etcd 2.3.8 run on untested architectures. It is ignored, since Conclave
   * runs wherever Java does.
   */
  private static final String UNSUPPORTED_ARCH = "ETCD_UNSUPPORTED_ARCH";

  /** The action that a command line requests. */
  public sealed interface Request {
    /** Start a member, provided that these values are consistent. */
    record Start(FlagValues values) implements Request {}

    /** Print this text on stdout, and end with exit code 0. */
    record Print(String text) implements Request {}

    /** Print the problem on stderr, and end with exit code 2. */
    record Misused(String problem) implements Request {}
  }

  private CommandLine() {}

  /**
   * Parses the flags, then the environment variables.
   *
   * @throws StartRefused for an argument that is not a flag, and for an invalid variable
   */
  public static Request read(
      List<String> arguments, Map<String, String> environment, StartupLog log) throws StartRefused {
    if (Etcd01Flags.isEtcd01CommandLine(arguments)) {
      return readEtcd01(Etcd01Flags.read(arguments, environment), environment, log);
    }
    GoArguments read = GoArguments.read(arguments);
    Map<Flag, String> given = new EnumMap<>(Flag.class);
    Optional<String> problem = take(read.flags(), given, log).or(read::problem);
    if (problem.isPresent()) {
      return new Request.Misused(
          problem.get() + suggestion(problem.get()) + " " + StartRefused.SEE_HELP);
    }
    if (read.help()) {
      return new Request.Print(usage());
    }
    if (read.positional().isPresent()) {
      throw StartRefused.flags("'" + read.positional().get() + "' is not a valid flag");
    }
    if (new FlagValues(given).isOn(Flag.VERSION)) {
      return version(given, environment);
    }
    addVariables(given, environment, log);
    return new Request.Start(new FlagValues(given));
  }

  /** Prints the version that a member with these flags and variables reports to its clients. */
  private static Request version(Map<Flag, String> given, Map<String, String> environment) {
    String v3 = given.getOrDefault(Flag.V3, environment.get(Flag.V3.variable()));
    return new Request.Print(BuildVersion.text(EtcdVersion.of(!"off".equals(v3))));
  }

  /** Returns the end of an error message, which suggests the intended name for a mistyped flag. */
  private static String suggestion(String problem) {
    return Optional.of(problem)
        .filter(text -> text.startsWith(GoArguments.UNKNOWN))
        .map(text -> text.substring(GoArguments.UNKNOWN.length()))
        .flatMap(typed -> NearestWord.to(typed, byName().stream().map(Flag::flagName).toList()))
        .map(name -> "; did you mean --" + name + "?")
        .orElse(problem.endsWith(".") ? "" : ".");
  }

  private static Request readEtcd01(
      Etcd01Flags first, Map<String, String> environment, StartupLog log) throws StartRefused {
    if (first.flags().containsKey(Flag.VERSION)) {
      return version(first.flags(), environment);
    }
    log.info("flags of etcd 0.1, which stand for: " + first.asCurrentCommandLine());
    addVariables(first.flags(), environment, log);
    return new Request.Start(new FlagValues(first.flags(), first.cluster(), first.anew()));
  }

  /**
   * Adds the flags to {@code given}, and returns the problem of the first invalid one. The last
   * occurrence of a repeated flag counts, as in Go.
   */
  private static Optional<String> take(
      List<String> flags, Map<Flag, String> given, StartupLog log) {
    for (String word : flags) {
      int equals = word.indexOf('=');
      String name = word.substring(2, equals);
      String text = word.substring(equals + 1);
      if (Etcd3Flags.standsAlone(name).isPresent()) {
        Optional<String> problem = Etcd3Flags.problemOf(name, text);
        if (problem.isPresent()) {
          return problem;
        }
        log.info("--%s is of etcd 3 and has no effect".formatted(name));
        continue;
      }
      Flag flag = Flag.named(name).orElseThrow();
      Optional<String> problem = flag.kind().problemOf(flag, text);
      if (problem.isPresent()) {
        String form =
            flag.kind() == FlagKind.BOOLEAN
                ? "invalid boolean value \"%s\" for -%s: %s"
                : "invalid value \"%s\" for flag -%s: %s";
        return Optional.of(form.formatted(text, flag.flagName(), problem.get()));
      }
      give(flag, text, given, log);
    }
    return Optional.empty();
  }

  private static void addVariables(
      Map<Flag, String> given, Map<String, String> environment, StartupLog log)
      throws StartRefused {
    var unknown = new TreeMap<>(environment);
    unknown.keySet().removeIf(name -> !name.startsWith(PREFIX) || name.equals(UNSUPPORTED_ARCH));
    List<String> shadowed = new ArrayList<>();
    Optional<String> last = Optional.empty();
    for (Flag flag : byName()) {
      String text = Optional.ofNullable(unknown.remove(flag.variable())).orElse("");
      if (text.isEmpty()) {
        continue;
      }
      if (QUOTED.matcher(text).matches()) {
        log.warn(
            ("the quotes in %s=%s count as a part of the value: a shell takes them away, but"
                    + " docker's --env-file does not")
                .formatted(flag.variable(), text));
      }
      if (given.containsKey(flag)) {
        shadowed.add(flag.variable());
        continue;
      }
      Optional<String> problem = flag.kind().problemOf(flag, text);
      if (problem.isPresent()) {
        String form = "invalid value \"%s\" for %s: %s";
        last = Optional.of(form.formatted(text, flag.variable(), problem.get()));
      } else {
        give(flag, text, given, log);
      }
      log.info("recognized and used environment variable %s=%s".formatted(flag.variable(), text));
    }
    for (String name : shadowed) {
      String form =
          "recognized environment variable %s, but unused: shadowed by corresponding flag ";
      log.info(form.formatted(name));
    }
    unknown.forEach((name, text) -> logUnknownVariable(name, text, log));
    if (last.isPresent()) {
      throw StartRefused.because("%s", last.get());
    }
  }

  /** Logs an unknown variable. As in etcd 2, it does not prevent the start. */
  private static void logUnknownVariable(String name, String text, StartupLog log) {
    Optional<String> later = Etcd3Flags.ofVariable(name);
    if (later.isEmpty()) {
      log.warn("unrecognized environment variable %s=%s".formatted(name, text));
      return;
    }
    Etcd3Flags.problemOf(later.get(), text)
        .ifPresentOrElse(
            problem -> log.warn("environment variable %s is ignored: %s".formatted(name, problem)),
            () ->
                log.info("environment variable %s is of etcd 3 and has no effect".formatted(name)));
  }

  private static void give(Flag flag, String text, Map<Flag, String> given, StartupLog log) {
    if (flag.kind() == FlagKind.IGNORED) {
      log.warn("flag \"-%s\" is no longer supported - ignoring.".formatted(flag.flagName()));
    }
    given.put(flag, text);
  }

  private static List<Flag> byName() {
    return Stream.of(Flag.values()).sorted(Comparator.comparing(Flag::flagName)).toList();
  }

  private static String usage() {
    var usage = new StringBuilder("usage: " + StartRefused.PROGRAM + " [flags]\n\n");
    usage.append(EXAMPLES.formatted(StartRefused.PROGRAM)).append('\n');
    usage.append("One dash or two, --flag value or --flag=value; booleans alone or with =.\n");
    usage.append("Each flag can be given as a variable: ETCD_LISTEN_CLIENT_URLS.\n");
    usage.append("A command line of etcd 0.1 (-c, -s, -C, -d ...) works, too,\n");
    usage.append("and so do those flags of etcd 3 that would change nothing here.\n");
    for (Flag.Section section : Flag.Section.values()) {
      usage.append('\n').append(section.title()).append(":\n");
      byName().stream()
          .filter(flag -> flag.section() == section)
          .forEach(flag -> describe(flag, usage));
    }
    return usage.toString();
  }

  /** Appends a flag and its description to the help text, on one line if they fit. */
  private static void describe(Flag flag, StringBuilder usage) {
    String name = "      --" + flag.flagName() + "=" + paramLabel(flag);
    String below = "\n" + " ".repeat(DESCRIPTION_COLUMN);
    usage.append(name);
    usage.append(
        name.length() < DESCRIPTION_COLUMN
            ? " ".repeat(DESCRIPTION_COLUMN - name.length())
            : below);
    usage.append(String.join(below, description(flag))).append('\n');
  }

  private static String paramLabel(Flag flag) {
    return switch (flag.kind()) {
      case BOOLEAN -> "true|false";
      case NUMBER -> "N";
      case DURATION -> "TIME";
      case GATES -> "NAME=true|false,...";
      case URLS -> "URL,...";
      case CHOICE -> String.join("|", flag.choices());
      case ADDRESS -> "IP:PORT";
      case TEXT, IGNORED, REMOVED -> "TEXT";
    };
  }

  /** Returns a flag's description with its default: one line, or two if the default is long. */
  private static String[] description(Flag flag) {
    String text = flag.description();
    String defaultText = flag.defaultText();
    if (defaultText.isEmpty() || defaultText.equals("false")) {
      return new String[] {text};
    }
    String inBrackets = "(" + defaultText + ")";
    return defaultText.length() > 20
        ? new String[] {text, inBrackets}
        : new String[] {text + " " + inBrackets};
  }
}
