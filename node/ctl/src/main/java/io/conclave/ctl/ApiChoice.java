package io.conclave.ctl;

import io.conclave.ctl.process.BriefCommands;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Command;
import io.conclave.ctl.syntax.Option;
import io.conclave.ctl.v3.Root;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a command line is one of etcdctl 2 or of etcdctl 3, without asking a server.
 * {@code ETCDCTL_API} decides for the commands that both have. Without it, a line that only one of
 * them accepts goes to that one, and the program's name decides for all others.
 */
final class ApiChoice {
  private ApiChoice() {}

  /**
   * Returns whether the command is one of those that scripts and probes run often, and that end at
   * once.
   */
  static boolean isBrief(List<String> words) {
    List<String> names = names(words);
    return !names.isEmpty()
        && BriefCommands.NAMES.contains(names.getFirst())
        && (!names.getFirst().equals("member") || names.getLast().equals("list"));
  }

  /** Returns the line for {@link Root}, or empty if {@link Arguments} is to parse the words. */
  static Optional<List<String>> lineOfV3(List<String> words, Console console) throws Failure {
    String first = firstName(words);
    boolean inV2 = Command.firstWords().contains(first);
    boolean inV3 = Root.has(inV2 ? first : Root.expanded(first));
    if (!inV2 && Root.OWN_COMMANDS.contains(first)) {
      return Optional.of(words);
    }
    String version = console.variable("ETCDCTL_API");
    return switch (version) {
      case "2" -> Optional.empty();
      case "3" -> onlyIf(inV3 || !inV2, words);
      case "" -> inV2 == inV3 ? byLineAndName(words, !console.prefersV2()) : onlyIf(inV3, words);
      default ->
          throw Failure.usage(
              "unsupported API version " + version + ": ETCDCTL_API must be 2 or 3");
    };
  }

  /** Chooses for a command that both versions have, or neither. */
  private static Optional<List<String>> byLineAndName(List<String> words, boolean prefersV3) {
    Arguments ofV2;
    try {
      ofV2 = Arguments.parse(words);
    } catch (Failure notV2) {
      return onlyIf(prefersV3 || Root.accepts(words), words);
    }
    if (hasArgumentsOnlyOfV2(ofV2)) {
      return Optional.empty();
    }
    if (ofV2.hasSpellingOfV3() && Root.accepts(words)) {
      return Optional.of(words);
    }
    // v3 tolerates these two options. The other global options of v2 are its own under other names.
    boolean hasOptionOfV2 =
        ofV2.options().containsKey(Option.OUTPUT) || ofV2.options().containsKey(Option.NO_SYNC);
    boolean wantsV3 =
        (prefersV3 && !hasOptionOfV2) || ofV2.hasSpellingOfV3() || hasArgumentsOnlyOfV3(ofV2);
    return onlyIf(wantsV3, withMarkedChild(words, ofV2)).filter(Root::accepts);
  }

  /** v3 takes the URL of a member from a flag. */
  private static boolean hasArgumentsOnlyOfV2(Arguments line) {
    return (line.is(Command.MEMBER_ADD) || line.is(Command.MEMBER_UPDATE))
        && line.positional().size() == 2;
  }

  /** v3 holds a lock without a command, and reads {@code grant} as {@code grant-role} and so on. */
  private static boolean hasArgumentsOnlyOfV3(Arguments line) {
    int count = line.positional().size();
    boolean changesRights = line.topic().endsWith(" grant") || line.topic().endsWith(" revoke");
    return line.is(Command.LOCK) ? count == 1 : changesRights && count > 1;
  }

  /** Puts {@code --} before the command of a lock, whose options v3 would take for its own. */
  private static List<String> withMarkedChild(List<String> words, Arguments ofV2) {
    List<String> line = new ArrayList<>(words);
    if (ofV2.is(Command.LOCK) && ofV2.positional().size() > 1) {
      int child = words.size() - ofV2.positional().size() + 1;
      if (!words.subList(0, child + 1).contains("--")) {
        line.add(child, "--");
      }
    }
    return line;
  }

  private static Optional<List<String>> onlyIf(boolean isV3, List<String> line) {
    return isV3 ? Optional.of(line) : Optional.empty();
  }

  /** Returns the first word of the command's name, also if a flag of a v3 command precedes it. */
  private static String firstName(List<String> words) {
    String first = names(words).stream().findFirst().orElse("");
    return first.isEmpty() || Command.firstWords().contains(first) || Root.has(first)
        ? first
        : names(Root.withCommandFirst(words)).stream().findFirst().orElse("");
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
