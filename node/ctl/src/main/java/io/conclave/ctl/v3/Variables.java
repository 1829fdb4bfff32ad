package io.conclave.ctl.v3;

import io.conclave.ctl.connection.ConnectionVariables;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Turns {@code ETCDCTL_*} variables into global flags. */
final class Variables {
  private static final String PREFIX = "ETCDCTL_";

  private Variables() {}

  /**
   * Returns the flags that the variables stand for.
   *
   * @param isOwn whether etcdctl does not have the command. A flag overrides its variable, except
   *     that the commands of etcdctl 3 refuse to have both under {@code ETCDCTL_API=3}.
   */
  static List<String> flags(ParseResult parsed, Console console, boolean isOwn) throws Failure {
    boolean refusesBoth = !isOwn && console.variable("ETCDCTL_API").equals("3");
    var variables = new ConnectionVariables(console, givenUser(parsed));
    Set<String> known =
        new HashSet<>(List.of("ETCDCTL_API", "ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END"));
    List<String> flags = new ArrayList<>();
    for (OptionSpec option : parsed.commandSpec().options()) {
      String flag = option.names()[0];
      String variable = ConnectionVariables.nameOf(flag);
      known.addAll(ConnectionVariables.namesOf(flag));
      if (!isGiven(parsed, flag)) {
        String value = variables.valueOf(flag);
        if (!value.isEmpty()) {
          flags.add(flag + "=" + value);
        }
      } else if (refusesBoth && !console.variable(variable).isEmpty()) {
        throw Exit.ERROR.because(
            "conflicting environment variable \""
                + variable
                + "\" is shadowed by corresponding command-line flag (either unset environment"
                + " variable or disable flag)");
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

  private static Optional<String> givenUser(ParseResult parsed) {
    return isGiven(parsed, "--user")
        ? Optional.of(parsed.commandSpec().findOption("--user").getValue())
        : Optional.empty();
  }

  /** Whether the environment has a variable that can set a flag, even if it is empty. */
  static boolean isSet(String flag, Console console) {
    return console.variables().containsKey(ConnectionVariables.nameOf(flag))
        || (flag.equals("--password") && isSet("--user", console));
  }

  private static boolean isGiven(ParseResult parsed, String flag) {
    return parsed.hasMatchedOption(flag)
        || parsed.hasSubcommand() && isGiven(parsed.subcommand(), flag);
  }
}
