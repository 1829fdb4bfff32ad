package io.conclave.ctl.v2;

import io.conclave.ctl.process.Console;
import io.conclave.ctl.syntax.Option;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Translates the connection flags and variables of etcdctl 3 for the commands that it does not
 * have, so that {@code doctor} or {@code backup} work in a shell that is set up for v3.
 */
final class V3Spellings {
  private static final Map<String, Option> FLAGS =
      Map.of(
          "cacert", Option.CA_FILE,
          "cert", Option.CERT_FILE,
          "key", Option.KEY_FILE,
          "user", Option.USERNAME,
          "dial-timeout", Option.TIMEOUT,
          "command-timeout", Option.TOTAL_TIMEOUT);

  private V3Spellings() {}

  /**
   * Returns the words with v2's flags. The variables apply only with {@code ETCDCTL_API=3}, or to a
   * command that only diagnoses.
   */
  static List<String> translate(List<String> words, String command, Console console) {
    boolean readsVariables =
        console.variable("ETCDCTL_API").equals("3")
            || List.of("doctor", "top", "clients", "overruled").contains(command);
    List<String> result = fromVariables(readsVariables ? FLAGS.keySet() : Set.of(), console);
    String password = readsVariables ? console.variable("ETCDCTL_PASSWORD") : "";
    int at = 0;
    for (; at < words.size() && !words.get(at).equals("--"); at++) {
      String word = words.get(at);
      String[] flag = word.replaceFirst("^--?", "").split("=", 2);
      if (!word.startsWith("-")
          || !ApiChoice.takesValue(flag[0])
          || flag.length == 1 && at + 1 == words.size()) {
        result.add(word);
        continue;
      }
      String value = flag.length > 1 ? flag[1] : words.get(++at);
      if (flag[0].equals("password")) {
        password = value;
      } else if (command.equals("clients") && List.of("w", "write-out").contains(flag[0])) {
        result.addAll(List.of(Option.OUTPUT.dashed(), value));
      } else {
        result.addAll(
            List.of(
                FLAGS.containsKey(flag[0]) ? FLAGS.get(flag[0]).dashed() : word.split("=", 2)[0],
                value));
      }
    }
    int user = result.lastIndexOf(Option.USERNAME.dashed()) + 1;
    if (!password.isEmpty()
        && user > 0
        && user < result.size()
        && !result.get(user).contains(":")) {
      result.set(user, result.get(user) + ":" + password);
    }
    result.addAll(words.subList(at, words.size()));
    return result;
  }

  /** Adds v3's timeouts to a command of both APIs, which tries v2 first even if that is off. */
  static List<String> withTimeouts(List<String> words, Console console) {
    List<String> result = fromVariables(Set.of("dial-timeout", "command-timeout"), console);
    result.addAll(words);
    return result;
  }

  private static List<String> fromVariables(Set<String> flags, Console console) {
    List<String> result = new ArrayList<>();
    for (String flag : flags) {
      String value = console.variable("ETCDCTL_" + flag.toUpperCase(Locale.ROOT).replace('-', '_'));
      if (!value.isEmpty()) {
        result.addAll(List.of(FLAGS.get(flag).dashed(), value)); // a later flag overrides it
      }
    }
    return result;
  }
}
