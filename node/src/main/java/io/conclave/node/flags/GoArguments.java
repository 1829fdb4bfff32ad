package io.conclave.node.flags;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A command line normalized to the form {@code --flag=value}. Go's flag package accepts several
 * forms: one dash or two, the value after {@code =} or as the next argument, and booleans without a
 * value.
 *
 * @param flags the flags before the first argument that is not a flag or can't be parsed
 * @param positional the first argument that is not a flag
 * @param problem the parse error, in the words of Go's flag package; the flags before it still
 *     count
 * @param help whether parsing ended at {@code -h} or {@code --help}
 */
record GoArguments(
    List<String> flags, Optional<String> positional, Optional<String> problem, boolean help) {

  /** Go's message for an unknown flag, which is followed by the flag's name. */
  static final String UNKNOWN = "flag provided but not defined: -";

  static GoArguments read(List<String> arguments) {
    return read(arguments, name -> Flag.named(name).map(flag -> flag.kind().isBoolean()));
  }

  /**
   * @param isBoolean returns whether the named flag may appear without a value, or empty if it is
   *     unknown
   */
  static GoArguments read(List<String> arguments, Function<String, Optional<Boolean>> isBoolean) {
    var flags = new ArrayList<String>();
    for (int i = 0; i < arguments.size(); i++) {
      String argument = arguments.get(i);
      if (argument.length() < 2 || !argument.startsWith("-")) {
        return ended(flags, Optional.of(argument));
      }
      if (argument.equals("--")) {
        return ended(flags, arguments.stream().skip(i + 1).findFirst());
      }
      String text = argument.substring(argument.startsWith("--") ? 2 : 1);
      if (text.startsWith("-") || text.startsWith("=")) {
        return broken(flags, "bad flag syntax: " + argument);
      }
      int equals = text.indexOf('=');
      String name = equals < 0 ? text : text.substring(0, equals);
      Optional<Boolean> alone = isBoolean.apply(name);
      if (alone.isEmpty() && (name.equals("h") || name.equals("help"))) {
        return new GoArguments(flags, Optional.empty(), Optional.empty(), true);
      }
      if (alone.isEmpty()) {
        return broken(flags, UNKNOWN + name);
      }
      if (equals >= 0) {
        flags.add("--" + text);
      } else if (alone.get() && !takesNumber(name, arguments.subList(i + 1, arguments.size()))) {
        flags.add("--" + name + "=true");
      } else if (i + 1 < arguments.size()) {
        i++;
        flags.add("--" + name + "=" + arguments.get(i));
      } else {
        return broken(flags, "flag needs an argument: -" + name);
      }
    }
    return ended(flags, Optional.empty());
  }

  private static boolean takesNumber(String name, List<String> rest) {
    return !rest.isEmpty()
        && rest.getFirst().matches("[0-9]+")
        && Flag.named(name).filter(flag -> flag.kind() == FlagKind.BOOLEAN_OR_NUMBER).isPresent();
  }

  private static GoArguments ended(List<String> flags, Optional<String> positional) {
    return new GoArguments(flags, positional, Optional.empty(), false);
  }

  private static GoArguments broken(List<String> flags, String problem) {
    return new GoArguments(flags, Optional.empty(), Optional.of(problem), false);
  }
}
