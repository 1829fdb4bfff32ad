package io.conclave.auth;

import io.conclave.base.Bytes;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes what clients without credentials may do although authentication is enabled. */
public final class AnonymousAccess {
  private static final int PATTERNS_MAX = 5;
  private static final int PATTERN_BYTES_MAX = 80;

  private AnonymousAccess() {}

  /** Returns the warning with its remedy; empty if authentication is off or the store is closed. */
  public static Optional<String> warning(AuthState auth) {
    return auth.anonymousRole()
        .filter(role -> auth.isEnabled())
        .map(AnonymousAccess::rights)
        .filter(rights -> !rights.isEmpty())
        .map(rights ->
            "Authentication is enabled, but the role guest lets anonymous clients "
                + rights
                + ". To require credentials from all clients, run: ETCDCTL_API=3 conclavectl"
                + " --user root role delete guest");
  }

  private static String rights(Role role) {
    return Stream.of(right("read", role.scopes(false)), right("write", role.scopes(true)))
        .flatMap(Optional::stream)
        .collect(Collectors.joining(" and "));
  }

  private static Optional<String> right(String verb, Stream<Scope> scopes) {
    List<Scope> all = scopes.toList();
    String listed =
        all.stream()
            .limit(PATTERNS_MAX)
            .map(AnonymousAccess::text)
            .collect(Collectors.joining(", "));
    String more =
        all.size() > PATTERNS_MAX ? " (and " + (all.size() - PATTERNS_MAX) + " more)" : "";
    return all.isEmpty() ? Optional.empty() : Optional.of(verb + " " + listed + more);
  }

  private static String text(Scope keys) {
    return Scope.isRange(keys.pattern())
        ? "[" + printable(keys.key()) + ", " + printable(keys.end()) + ")"
        : printable(keys.pattern());
  }

  private static String printable(Bytes text) {
    int length = Math.min(text.length(), PATTERN_BYTES_MAX);
    return text.slice(0, length).utf8().replaceAll("\\p{C}", "?")
        + (length < text.length() ? "..." : "");
  }
}
