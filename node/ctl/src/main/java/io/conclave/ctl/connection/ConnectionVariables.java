package io.conclave.ctl.connection;

import io.conclave.ctl.process.Console;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The {@code ETCDCTL_*} variables, which give every command the global flags that its line lacks. A
 * flag is named as in etcdctl 3, with its dashes.
 *
 * @param givenUser the value of {@code --user} on the command line
 */
public record ConnectionVariables(Console console, Optional<String> givenUser) {
  /** Returns the variable that is named after a flag. */
  public static String nameOf(String flag) {
    return "ETCDCTL_" + flag.substring(2).toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /** Returns the variables of a flag: that of etcdctl 3, and then those of etcdctl 2. */
  public static List<String> namesOf(String flag) {
    return switch (flag) {
      case "--endpoints" -> List.of(nameOf(flag), "ETCDCTL_ENDPOINT", "ETCDCTL_PEERS");
      case "--cacert" -> List.of(nameOf(flag), "ETCDCTL_CA_FILE");
      case "--cert" -> List.of(nameOf(flag), "ETCDCTL_CERT_FILE");
      case "--key" -> List.of(nameOf(flag), "ETCDCTL_KEY_FILE");
      default -> List.of(nameOf(flag));
    };
  }

  /** Returns the value for a flag, or an empty string. A given user overrides a token. */
  public String valueOf(String flag) {
    if (givenUser.isPresent() && flag.equals("--auth-jwt-token")) {
      return "";
    }
    if (givenUser.isPresent() && flag.equals("--password")) {
      return passwordOf(givenUser.get());
    }
    // A script for etcd 2 names its own files, also in a shell that is set up for v3.
    boolean olderFirst = console.prefersV2() && !flag.equals("--endpoints");
    for (String name : olderFirst ? namesOf(flag).reversed() : namesOf(flag)) {
      if (!console.variable(name).isEmpty()) {
        return console.variable(name);
      }
    }
    return "";
  }

  private String passwordOf(String user) {
    String[] login = console.variable("ETCDCTL_USER").split(":", 2);
    boolean isSameUser = login[0].equals(user);
    // etcdctl 2 has no such variables, so its scripts pipe the password of the user that they name.
    boolean isOfAnotherUser = console.prefersV2() && !login[0].isEmpty() && !isSameUser;
    if (user.contains(":") || isOfAnotherUser) {
      return "";
    }
    String password = console.variable("ETCDCTL_PASSWORD");
    return password.isEmpty() && isSameUser && login.length == 2 && !console.prefersV2()
        ? login[1]
        : password;
  }
}
