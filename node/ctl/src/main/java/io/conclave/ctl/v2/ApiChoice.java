package io.conclave.ctl.v2;

import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Cluster.ErrorFormat;
import io.conclave.ctl.process.BriefCommands;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Command;
import io.conclave.ctl.syntax.Option;
import io.conclave.ctl.v3.Root;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a command line is one of etcdctl 2 or of etcdctl 3. {@code ETCDCTL_API} decides
 * for the commands that both have. Without it, v3 gets the command lines that only it accepts, and
 * those that both accept if the server does not serve v2.
 */
public final class ApiChoice {

  private static final List<String> V3_TLS_VARIABLES =
      List.of("ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_INSECURE_SKIP_TLS_VERIFY");

  private ApiChoice() {}

  /**
   * Returns whether the command is one of those that scripts and probes run often, and that end at
   * once.
   */
  public static boolean isBrief(List<String> words) {
    List<String> names = names(words);
    return !names.isEmpty()
        && BriefCommands.NAMES.contains(names.getFirst())
        && (!names.getFirst().equals("member") || names.getLast().equals("list"));
  }

  /** Returns whether the user has left the choice of the API to the command. */
  static boolean isAutomatic(Console console) {
    return console.variable("ETCDCTL_API").isEmpty();
  }

  /**
   * Returns the v3 command line to run instead of a valid one of v2. The server is asked before the
   * command starts, so that nothing is prompted for or changed twice.
   */
  public static Optional<List<String>> insteadOfV2(
      List<String> words, Arguments arguments, Console console) throws Failure {
    if (!isAutomatic(console) || !isShared(arguments)) {
      return Optional.empty();
    }
    List<String> line = new ArrayList<>(words);
    if (arguments.command().orElseThrow() == Command.LOCK && arguments.positional().size() > 1) {
      int child = words.size() - arguments.positional().size() + 1;
      if (!words.subList(0, child + 1).contains("--")) {
        line.add(child, "--"); // v3 would take the child's options for its own
      }
    }
    if (namesUnixSocket(arguments, console) && Root.accepts(line)) {
      return Optional.of(line);
    }
    return lacksArgumentsForV2(words, arguments, console) || needsV3(arguments, console)
        ? Optional.of(Root.withCommandFirst(line)).filter(Root::accepts)
        : Optional.empty();
  }

  private static boolean isShared(Arguments arguments) {
    if (arguments.command().isEmpty() || arguments.is(Option.HELP)) {
      return false;
    }
    return switch (arguments.command().get()) {
      case MEMBER_ADD, MEMBER_UPDATE -> false; // v3 needs --peer-urls, and these work without v2
      default -> Root.COMMANDS.contains(arguments.topic().split(" ")[0]);
    };
  }

  private static boolean namesUnixSocket(Arguments arguments, Console console) {
    return arguments
        .text(Option.ENDPOINTS, "ETCDCTL_ENDPOINTS", console)
        .matches("(.*,)?unixs?:/.*");
  }

  private static boolean needsV3(Arguments arguments, Console console) throws Failure {
    boolean isAboutKeys = arguments.command().orElseThrow().group().isEmpty();
    Arguments anonymous = arguments.without(Option.DEBUG);
    anonymous.options().put(Option.USERNAME, List.of("")); // overrides ETCDCTL_USER too
    Cluster cluster =
        Cluster.of(
            anonymous,
            withoutTlsOfV3(console),
            isAboutKeys ? ErrorFormat.IN_DETAIL : ErrorFormat.IN_SHORT);
    Optional<Boolean> lacksV2 = cluster.lacksV2();
    // etcd 3's guides add the role root, which v2 always refuses.
    boolean addsRoot =
        arguments.command().orElseThrow() == Command.ROLE_ADD
            && arguments.positional().equals(List.of("root"));
    if (addsRoot && lacksV2.isPresent() && cluster.reportsV3()) {
      return true;
    }
    return lacksV2.orElseGet(
        () -> V3_TLS_VARIABLES.stream().anyMatch(name -> !console.variable(name).isEmpty()));
  }

  /** v3 holds a lock without a command, and takes the key of a watch from a variable. */
  private static boolean lacksArgumentsForV2(
      List<String> words, Arguments arguments, Console console) {
    return switch (arguments.command().orElseThrow()) {
      case LOCK -> arguments.positional().size() == 1;
      case WATCH -> {
        boolean lacksKey =
            arguments.positional().isEmpty()
                || (words.contains("--") && !arguments.positional().contains("--"));
        yield lacksKey && !console.variable("ETCDCTL_WATCH_KEY").isEmpty();
      }
      default -> false;
    };
  }

  /** A server that only the variables of v3 can reach gets the v3 command. */
  private static Console withoutTlsOfV3(Console console) {
    return console.without(V3_TLS_VARIABLES).without(List.of("ETCDCTL_KEY"));
  }

  /**
   * Returns whether v3 runs the command line, whatever the server has. A flag before its command
   * counts for v3 only in a line that v2 refuses, because v2 has always accepted its own there.
   */
  public static boolean isV3(List<String> words, Console console) throws Failure {
    if (isV3AsWritten(words, console)) {
      return true;
    }
    try {
      Arguments.parse(words);
      return false;
    } catch (Failure notV2) {
      return isV3AsWritten(Root.withCommandFirst(words), console);
    }
  }

  private static boolean isV3AsWritten(List<String> words, Console console) throws Failure {
    List<String> names = names(words);
    String first = names.isEmpty() ? "" : names.getFirst();
    if (Root.OWN_COMMANDS.contains(first)) {
      return true;
    }
    boolean inV2 = Command.firstWords().contains(first);
    boolean inV3 = Root.COMMANDS.contains(inV2 ? first : Root.expanded(first));
    String version = console.variable("ETCDCTL_API");
    return switch (version) {
      case "2" -> false;
      case "3" -> inV3 || !inV2;
      case "" -> inV3 && (!inV2 || isOnlyValidInV3(words, names));
      default ->
          throw Failure.usage(
              "unsupported API version " + version + ": ETCDCTL_API must be 2 or 3");
    };
  }

  private static boolean isOnlyValidInV3(List<String> words, List<String> names) {
    try {
      return Arguments.hasSpellingOfV3(words) && Root.accepts(words);
    } catch (Failure notV2) {
      boolean isGroup = Command.named(names.getFirst()).isEmpty() && names.size() > 1;
      return isGroup && Command.named(String.join(" ", names)).isEmpty()
          ? Root.hasSubcommand(names.getFirst(), names.getLast())
          : Words.areText(words) && Root.accepts(words);
    }
  }

  /** Returns the first two words that are no flags, values of global flags, or {@code help}. */
  private static List<String> names(List<String> words) {
    List<String> names = new ArrayList<>();
    for (int i = 0; i < words.size() && names.size() < 2; i++) {
      String word = words.get(i);
      if (word.startsWith("-")) {
        i += takesValue(word.substring(word.startsWith("--") ? 2 : 1)) ? 1 : 0;
      } else if (!word.equals("help")) {
        names.add(word);
      }
    }
    return names;
  }

  /** Returns whether an option of this name takes a value. */
  private static boolean takesValue(String flag) {
    for (Option option : Option.values()) {
      if (option.isNamed(flag)) {
        return !option.isSwitch();
      }
    }
    return false;
  }
}
