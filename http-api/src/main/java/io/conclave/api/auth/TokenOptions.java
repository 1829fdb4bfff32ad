package io.conclave.api.auth;

import io.conclave.go.TypedDuration;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The value of {@code --auth-token}: {@code simple}, or {@code jwt} followed by options, as in
 * {@code jwt,sign-method=RS256,priv-key=jwt.key,ttl=10m}.
 *
 * @param jwt the issuer of JSON Web Tokens; empty for simple tokens
 * @param unknown the names of the options that have no meaning, for which etcd only warns
 */
public record TokenOptions(Optional<JwtTokens> jwt, List<String> unknown) {
  private static final Duration JWT_TTL = Duration.ofMinutes(5);

  /** Signals a malformed value or an unusable key. The message gives the cause. */
  public static final class Invalid extends Exception {
    private static final long serialVersionUID = 1L;

    Invalid(String problem) {
      super(problem);
    }

    /** Reports a key file that cannot be used. Only this problem has a cause. */
    Invalid(Exception ofFile) {
      super(ofFile.getMessage(), ofFile);
    }
  }

  /** Parses the value, and reads the key files that it names. */
  public static TokenOptions parse(String text) throws Invalid {
    return parse(text, InstantSource.system());
  }

  static TokenOptions parse(String text, InstantSource clock) throws Invalid {
    List<String> items = List.of(text.split(",", -1));
    Map<String, String> options = new LinkedHashMap<>();
    for (String item : items.subList(1, items.size())) {
      String[] pair = item.split("=", -1);
      if (pair.length != 2) {
        throw new Invalid("the option \"" + item + "\" is not of the form NAME=VALUE");
      }
      if (options.put(pair[0], pair[1]) != null) {
        throw new Invalid("the option " + pair[0] + " is given twice");
      }
    }
    Optional<JwtTokens> jwt =
        switch (items.getFirst()) {
          case "simple", "" -> Optional.empty();
          case "jwt" -> {
            Duration ttl = ttl(take(options, "ttl"));
            JwtKey key =
                JwtKey.read(
                    take(options, "sign-method"),
                    take(options, "priv-key"),
                    take(options, "pub-key"));
            yield Optional.of(new JwtTokens(key, ttl, clock));
          }
          default -> throw new Invalid("the token type must be simple or jwt");
        };
    return new TokenOptions(jwt, new ArrayList<>(options.keySet()));
  }

  private static String take(Map<String, String> options, String name) {
    return Optional.ofNullable(options.remove(name)).orElse("");
  }

  private static Duration ttl(String text) throws Invalid {
    Duration ttl;
    try {
      ttl = text.isEmpty() ? JWT_TTL : TypedDuration.parse(text);
    } catch (IllegalArgumentException malformed) {
      ttl = Duration.ZERO;
    }
    if (!ttl.isPositive()) {
      throw new Invalid("ttl must be a positive duration, such as 10m");
    }
    return ttl;
  }
}
