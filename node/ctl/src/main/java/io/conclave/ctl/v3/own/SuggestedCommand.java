package io.conclave.ctl.v3.own;

import io.conclave.base.Bytes;
import io.conclave.ctl.connection.ConnectionVariables;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.v3.command.GlobalFlags;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The beginning of a command that reaches the same cluster as the running one, and as the same
 * user. It is made of the values of the flags, however they were spelled, and has no secret.
 */
record SuggestedCommand(GlobalFlags flags, Console console) {
  /** Also repeats what variables have set, because these may have been set for one command only. */
  String withAllFlags() {
    return words(connection(), user());
  }

  /** The password or token of another user must not reach the command. */
  String asRoot() {
    String unset =
        Stream.of("ETCDCTL_PASSWORD", "ETCDCTL_AUTH_JWT_TOKEN")
            .filter(name -> !console.variable(name).isEmpty())
            .map(name -> "-u " + name + " ")
            .collect(Collectors.joining());
    return (unset.isEmpty() ? "" : "env " + unset) + words(connection(), Map.of("--user", "root"));
  }

  /** Repeats no variable, because the commands of etcdctl refuse a flag beside its variable. */
  String besideVariables() {
    Map<String, String> connection = connection();
    Map<String, String> user = user();
    connection.entrySet().removeIf(flag -> flag.getValue().equals(variable(flag.getKey())));
    user.keySet().removeIf(flag -> flag.equals("--user") && flags.user.equals(variable(flag)));
    return words(connection, user);
  }

  private String variable(String flag) {
    return console.variable(ConnectionVariables.nameOf(flag));
  }

  private Map<String, String> connection() {
    Map<String, String> all = new LinkedHashMap<>();
    all.put("--endpoints", String.join(",", flags.endpoints));
    all.put("--discovery-srv", flags.domain);
    all.put("--discovery-srv-name", flags.serviceName);
    all.put("--insecure-discovery", Objects.toString(flags.insecureDiscovery, ""));
    all.put("--cacert", flags.authority);
    all.put("--cert", flags.certificate);
    all.put("--key", flags.key);
    all.put("--insecure-transport", Objects.toString(flags.insecureTransport, ""));
    all.put("--insecure-skip-tls-verify", flags.skipVerify ? "true" : "");
    return all;
  }

  private Map<String, String> user() {
    Map<String, String> all = new LinkedHashMap<>();
    if (!flags.token.isEmpty()) {
      all.put("--auth-jwt-token", flags.token.equals(variable("--auth-jwt-token")) ? "" : "TOKEN");
    } else if (flags.password.isEmpty()) {
      all.put("--user", flags.user.split(":", 2)[0]);
    } else {
      all.put("--user", flags.user);
      // Without a password, a colon in the name would begin one.
      boolean needsFlag = flags.user.contains(":") && variable("--password").isEmpty();
      all.put("--password", needsFlag ? "PASSWORD" : "");
    }
    return all;
  }

  private static String words(Map<String, String> connection, Map<String, String> user) {
    var line = new StringBuilder("conclavectl");
    connection.putAll(user);
    connection.forEach((flag, value) -> {
      if (!value.isEmpty()) {
        line.append(' ').append(flag).append('=').append(TerminalText.shellWord(Bytes.utf8(value)));
      }
    });
    return line.toString();
  }
}
