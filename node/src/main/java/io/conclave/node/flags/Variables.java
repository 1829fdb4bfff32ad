package io.conclave.node.flags;

import io.conclave.node.log.StartupLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the {@code ETCD_} variables of the environment (spec cli §3). An empty variable counts as
 * not set, and an unknown one causes only a warning, as in etcd.
 */
final class Variables {
  private static final String PREFIX = "ETCD_";
  private static final Pattern QUOTED = Pattern.compile("\"[^\"]*\"|'[^']*'");
  private static final Pattern SECRET = Pattern.compile("PASSWORD|SECRET");

  /**
   * The variable that lets etcd run on untested architectures. It is ignored, since Conclave runs
   * wherever Java does.
   */
  private static final String UNSUPPORTED_ARCH = "ETCD_UNSUPPORTED_ARCH";

  private Variables() {}

  /**
   * Returns the settings in the environment.
   *
   * @param onCommandLine the flags that win over their variables
   * @throws StartRefused for an invalid variable; as in etcd, for the last one by name
   */
  static GivenFlags read(
      Map<String, String> environment, Map<Flag, String> onCommandLine, StartupLog log)
      throws StartRefused {
    SortedMap<String, String> unread = new TreeMap<>();
    // The first name in an environment file may begin with the file's byte order mark.
    environment.forEach((name, text) -> unread.put(name.replaceFirst("^\uFEFF", ""), text));
    unread.keySet().removeIf(name -> !name.startsWith(PREFIX) || name.equals(UNSUPPORTED_ARCH));
    String chosen =
        onCommandLine.getOrDefault(
            Flag.CONVENTIONS, unread.getOrDefault(Flag.CONVENTIONS.variable(), "").strip());
    boolean ignoresOld = chosen.equals("etcd3");
    GivenFlags given = new GivenFlags(log);
    List<String> shadowed = new ArrayList<>();
    Optional<String> lastProblem = Optional.empty();
    for (String name :
        Stream.of(Flag.values()).flatMap(flag -> flag.names().stream()).sorted().toList()) {
      Flag flag = Flag.named(name).orElseThrow();
      boolean isOld = flag.section() == Flag.Section.OLD;
      if (isOld && ignoresOld) {
        continue;
      }
      String variable = Flag.variableOf(name);
      String text =
          withoutCarriageReturn(flag, Optional.ofNullable(unread.remove(variable)).orElse(""));
      if (text.isEmpty()) {
        continue;
      }
      if (QUOTED.matcher(text).matches()) {
        log.warn(
            ("the quotes in %s count as a part of the value: a shell takes them away, but"
                    + " docker's --env-file does not")
                .formatted(forLog(variable, text)));
      }
      if (onCommandLine.containsKey(flag)) {
        shadowed.add(variable);
        continue;
      }
      Optional<String> problem = given.add(flag, variable, text);
      if (isOld && problem.isPresent()) {
        // Other programs use these names too, with values of their own.
        log.warn(
            "%s, a variable of etcd 0.4, has no effect: %s".formatted(variable, problem.get()));
        continue;
      }
      if (problem.isPresent()) {
        lastProblem =
            Optional.of("invalid value \"%s\" for %s: %s".formatted(text, variable, problem.get()));
      }
      if (problem.isPresent()
          || given.values().containsKey(flag)
          || flag.kind() == FlagKind.IGNORED) {
        log.info("recognized and used environment variable " + forLog(variable, text));
      }
    }
    for (String name : shadowed) {
      log.info(
          "recognized environment variable %s, but unused: shadowed by corresponding flag "
              .formatted(name));
    }
    unread.forEach(
        (name, text) -> log.warn("unrecognized environment variable " + forLog(name, text)));
    if (lastProblem.isPresent()) {
      throw StartRefused.invalid(lastProblem.get());
    }
    return given;
  }

  /**
   * Removes the carriage return that an environment file from Windows leaves behind each value. It
   * stays if an earlier version has created a directory with it, which holds the member's data.
   */
  private static String withoutCarriageReturn(Flag flag, String text) {
    if (!text.endsWith("\r")) {
      return text;
    }
    boolean namesData =
        switch (flag) {
          case DATA_DIR, WAL_DIR -> Files.exists(Path.of(text));
          case NAME -> Files.exists(Path.of(text + ".etcd"));
          default -> false;
        };
    return namesData ? text : text.substring(0, text.length() - 1);
  }

  private static String forLog(String variable, String text) {
    return variable + "=" + (SECRET.matcher(variable).find() ? "(hidden)" : text);
  }
}
