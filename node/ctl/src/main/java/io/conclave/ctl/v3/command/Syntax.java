package io.conclave.ctl.v3.command;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.go.GoText;
import io.conclave.go.TypedDuration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Makes picocli read flags as etcdctl 3 does, and words its errors alike. */
public final class Syntax {
  private Syntax() {}

  /** Configures a command line to which all subcommands have been added. */
  public static CommandLine configure(CommandLine line) {
    ITypeConverter<Long> number = converter(GoText::number, "a whole number");
    ITypeConverter<Boolean> bool =
        converter(
            text -> GoText.bool(text).orElseThrow(IllegalArgumentException::new), "true or false");
    return line.setExpandAtFiles(false)
        .setAbbreviatedSubcommandsAllowed(true)
        .setOverwrittenOptionsAllowed(true)
        .setAllowOptionsAsOptionParameters(true)
        .setAllowSubcommandsAsOptionParameters(true)
        .setUsageHelpWidth(100)
        .setUsageHelpLongOptionsMaxWidth(32)
        .registerConverter(Bytes.class, Words::bytes)
        .registerConverter(
            Duration.class, converter(TypedDuration::parse, "a time such as 500ms, 3s or 1m"))
        .registerConverter(Long.class, number)
        .registerConverter(long.class, number)
        .registerConverter(Boolean.class, bool)
        .registerConverter(boolean.class, bool);
  }

  private static <T> ITypeConverter<T> converter(Function<String, T> parse, String expected) {
    return text -> {
      try {
        return parse.apply(text);
      } catch (IllegalArgumentException invalid) {
        throw new TypeConversionException("it must be " + expected);
      }
    };
  }

  /** Returns a mutable copy of the words, in which {@code help X} has become {@code X --help}. */
  public static List<String> withHelpAsFlag(List<String> words) {
    List<String> given = new ArrayList<>(words);
    if (!given.isEmpty() && given.getFirst().equals("help")) {
      given.removeFirst();
      given.add("--help");
    }
    return given;
  }

  /**
   * Moves the words that name the command to the front, because picocli binds a flag to the command
   * before it. etcdctl first finds the command, and then gives it all other words (cobra's {@code
   * Command.Find}). The result differs from the words only if a flag precedes such a name.
   */
  public static List<String> withCommandFirst(CommandLine root, List<String> words) {
    List<String> names = new ArrayList<>();
    List<String> others = new ArrayList<>(words);
    for (CommandLine line = root; ; ) {
      int at = firstArgument(line.getCommandSpec(), others);
      Optional<CommandLine> next = at < 0 ? Optional.empty() : subcommand(line, others.get(at));
      if (next.isEmpty()) {
        names.addAll(others);
        return names;
      }
      names.add(others.remove(at));
      line = next.get();
    }
  }

  /**
   * Returns the index of the first word that is neither a flag nor its value, or -1. A flag without
   * {@code =} takes the next word, unless it is a switch of this command.
   */
  private static int firstArgument(CommandSpec command, List<String> words) {
    for (int at = 0; at < words.size() && !words.get(at).equals("--"); at++) {
      String word = words.get(at);
      if (!word.isEmpty() && !word.startsWith("-")) {
        return at;
      }
      if (!word.contains("=") && (word.startsWith("--") || word.length() == 2)) {
        OptionSpec known = command.optionsMap().get(word);
        at += known != null && known.typeInfo().isBoolean() ? 0 : 1;
      }
    }
    return -1;
  }

  /** Returns the subcommand with this name, or else the only one that begins with it. */
  private static Optional<CommandLine> subcommand(CommandLine group, String word) {
    Map<String, CommandLine> all = group.getSubcommands();
    List<String> names = all.keySet().stream().filter(name -> name.startsWith(word)).toList();
    return names.contains(word) || names.size() == 1
        ? Optional.ofNullable(all.get(names.contains(word) ? word : names.getFirst()))
        : Optional.empty();
  }

  /** Returns the subcommands that the help lists. */
  public static List<String> listedCommands(CommandLine group) {
    return group.getSubcommands().entrySet().stream()
        .filter(command -> !command.getValue().getCommandSpec().usageMessage().hidden())
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * Returns the failure for a command line that cannot be parsed.
   *
   * @param firstWords the words with which a command can begin
   */
  public static Failure failure(ParameterException invalid, List<String> firstWords) {
    CommandLine line = invalid.getCommandLine();
    String advice =
        invalid instanceof UnmatchedArgumentException unmatched
                && !unmatched.getUnmatched().isEmpty()
            ? advice(line, unmatched.getUnmatched().getFirst(), firstWords)
            : "";
    return Exit.ERROR.because(
        "%s%s\nRun '%s --help' for usage."
            .formatted(describe(invalid), advice, line.getCommandSpec().qualifiedName()));
  }

  private static String advice(CommandLine line, String unknown, List<String> firstWords) {
    if (isBelow(line, unknown)) {
      return "\nIt is a flag of a subcommand, so put it after that command's name.";
    }
    List<String> commands = line.getParent() == null ? firstWords : listedCommands(line);
    Optional<String> meant =
        unknown.startsWith("-")
            ? Suggestion.ofFlag(unknown, line.getCommandSpec().optionsMap().keySet())
            : Suggestion.of(unknown, commands);
    return meant.map(word -> "\nDid you mean " + word + "?").orElse("");
  }

  private static boolean isBelow(CommandLine group, String flag) {
    return group.getSubcommands().values().stream()
        .anyMatch(
            line -> line.getCommandSpec().optionsMap().containsKey(flag) || isBelow(line, flag));
  }

  public static String describe(ParameterException invalid) {
    if (invalid instanceof UnmatchedArgumentException unmatched
        && !unmatched.getUnmatched().isEmpty()) {
      List<String> words = unmatched.getUnmatched();
      String word = words.getFirst();
      if (word.startsWith("--")) {
        return "unknown flag: " + word.split("=", 2)[0];
      }
      return word.startsWith("-") && word.length() > 1
          ? "unknown shorthand flag: '" + word.charAt(1) + "' in " + word
          : "unknown command \""
              + word
              + "\" for \""
              + invalid.getCommandLine().getCommandSpec().qualifiedName()
              + "\"";
    }
    if (invalid instanceof MissingParameterException missing
        && missing.getMissing().getFirst() instanceof OptionSpec option) {
      return "flag needs an argument: " + option.longestName();
    }
    if (invalid.getArgSpec() instanceof OptionSpec option
        && invalid.getCause() instanceof TypeConversionException cause) {
      return "invalid argument \"%s\" for \"%s\" flag: %s"
          .formatted(invalid.getValue(), option.longestName(), cause.getMessage());
    }
    return invalid.getMessage();
  }
}
