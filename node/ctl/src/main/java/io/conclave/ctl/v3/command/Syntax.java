package io.conclave.ctl.v3.command;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.go.GoText;
import io.conclave.go.TypedDuration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.MissingParameterException;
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

  /** Returns the failure for a command line that cannot be parsed. */
  public static Failure failure(ParameterException invalid) {
    String command = invalid.getCommandLine().getCommandSpec().qualifiedName();
    return Exit.ERROR.because(describe(invalid) + "\nRun '" + command + " --help' for usage.");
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
