package io.conclave.ctl.v3;

import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Turns {@code ETCDCTL_*} variables into global flags. */
final class Variables {
  private static final String PREFIX = "ETCDCTL_";

  /** The variables of the v2 commands that v3 has under other names. */
  private static final Set<String> OF_V2 =
      Set.of(
          "ETCDCTL_ENDPOINT",
          "ETCDCTL_PEERS",
          "ETCDCTL_CA_FILE",
          "ETCDCTL_CERT_FILE",
          "ETCDCTL_KEY_FILE");

  private Variables() {}

  /**
   * Returns the flags that the variables stand for.
   *
   * @param isOwn whether etcdctl does not have the command. A flag then overrides its variable, as
   *     in the v2 commands; etcdctl 3 refuses to have both.
   */
  static List<String> flags(ParseResult parsed, Console console, boolean isOwn) throws Failure {
    boolean readsV2 = isOwn || !console.variable("ETCDCTL_API").equals("3");
    Set<String> known =
        new HashSet<>(List.of("ETCDCTL_API", "ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END"));
    List<String> flags = new ArrayList<>();
    for (OptionSpec option : parsed.commandSpec().options()) {
      String flag = option.names()[0];
      boolean isSet = isGiven(parsed, flag);
      for (String name : option.names()) {
        String variable = variableOf(name);
        if (!name.equals(flag) && !(readsV2 && OF_V2.contains(variable))) {
          continue;
        }
        known.add(variable);
        if (console.variable(variable).isEmpty()) {
          continue;
        }
        if (!isSet) {
          flags.add(flag + "=" + console.variable(variable));
          isSet = true;
        } else if (isOwn && name.equals("--user")) {
          passwordOfSameUser(parsed, console).ifPresent(text -> flags.add("--password=" + text));
        } else if (name.equals(flag) && !isOwn) {
          throw Exit.ERROR.because(
              "conflicting environment variable \""
                  + variable
                  + "\" is shadowed by corresponding command-line flag (either unset environment"
                  + " variable or disable flag)");
        }
      }
    }
    for (String variable : new TreeSet<>(console.variables().keySet())) {
      if (variable.startsWith(PREFIX) && !known.contains(variable)) {
        // The value is not printed, because it may be a password under a misspelled name.
        console.err().println("Warning: unrecognized environment variable " + variable);
      }
    }
    return flags;
  }

  /** A suggested command names its user with a flag, while the password stays in the variable. */
  private static Optional<String> passwordOfSameUser(ParseResult parsed, Console console) {
    String both = console.variable("ETCDCTL_USER");
    String name = parsed.commandSpec().findOption("--user").<String>getValue() + ":";
    boolean hasOther =
        isGiven(parsed, "--password") || !console.variable("ETCDCTL_PASSWORD").isEmpty();
    return both.startsWith(name) && both.indexOf(':') == name.length() - 1 && !hasOther
        ? Optional.of(both.substring(name.length()))
        : Optional.empty();
  }

  /** Whether the environment has the variable of a flag, even if it is empty. */
  static boolean isSet(String flag, Console console) {
    return console.variables().containsKey(variableOf(flag));
  }

  private static String variableOf(String flag) {
    return PREFIX + flag.substring(2).toUpperCase(Locale.ROOT).replace('-', '_');
  }

  private static boolean isGiven(ParseResult parsed, String flag) {
    return parsed.hasMatchedOption(flag)
        || parsed.hasSubcommand() && isGiven(parsed.subcommand(), flag);
  }
}
