package io.conclave.node.flags;

import io.conclave.go.GoText;
import io.conclave.net.http.HostPort;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.transport.IpLiteral;
import io.conclave.settings.v3.V3Settings;
import java.util.Optional;

/** The syntax of a flag's value. The error messages are those of etcd 2.3.8. */
enum FlagKind {
  /** Any text. */
  TEXT,
  /** Zero or a positive whole number; {@code 0x}, {@code 0} and {@code 0b} prefixes as in Go. */
  NUMBER,
  /** Like {@link #NUMBER}, but it may have a sign. */
  SIGNED_NUMBER,
  /** A time with its unit, as in Go: {@code 5s}, {@code 1m30s}. */
  DURATION,
  /** Given alone or with {@code =}; never takes the next argument. */
  BOOLEAN,

  /**
   * A {@link #BOOLEAN} or a decimal number. It takes the next argument only if that is a number.
   */
  BOOLEAN_OR_NUMBER,
  /** {@linkplain FeatureGate Feature gates} with their values, separated by commas. */
  GATES,
  /** A version of etcd 3, such as {@code 3.7.1}. */
  RELEASE,
  /** URLs separated by commas. The list may be empty only if that is the flag's default. */
  URLS,

  /** One word of a fixed set. */
  CHOICE,
  /** {@code ip:port}. */
  ADDRESS,
  /**
   * A flag from before etcd 2.0 that is ignored with a warning. It is parsed like a boolean, but
   * accepts any value.
   */
  IGNORED,
  /** A flag from before etcd 2.0 that is refused. */
  REMOVED;

  private static final Optional<String> PARSE_ERROR = Optional.of("parse error");
  private static final Optional<String> INVALID = Optional.of("invalid value");

  /** Whether the flag may appear without a value. */
  boolean isBoolean() {
    return this == BOOLEAN || this == BOOLEAN_OR_NUMBER || this == IGNORED;
  }

  /** Returns why {@code text} is invalid for {@code flag}, or empty if it is valid. */
  Optional<String> problemOf(Flag flag, String text) {
    return switch (this) {
      case TEXT, IGNORED -> Optional.empty();
      case NUMBER -> problemOfNumber(text);
      case SIGNED_NUMBER -> problemOfNumber(text.replaceFirst("^[+-]", ""));
      case DURATION -> problemOfDuration(text);
      case BOOLEAN -> GoText.bool(text).isPresent() ? Optional.empty() : PARSE_ERROR;
      case BOOLEAN_OR_NUMBER ->
          GoText.bool(text).isPresent() || text.matches("[0-9]{1,15}")
              ? Optional.empty()
              : Optional.of("parse error: write true, false, or a number of up to 15 digits");
      case CHOICE -> flag.choices().contains(text) ? Optional.empty() : INVALID;
      case RELEASE -> V3Settings.problemOfVersion(text);
      case GATES -> FeatureGate.problemOf(text);
      case URLS ->
          text.equals(flag.defaultText()) ? Optional.empty() : MemberUrl.problemOfClientList(text);
      case ADDRESS -> problemOfAddress(text.strip());
      case REMOVED ->
          Optional.of("flag \"-%s\" is no longer supported.".formatted(flag.flagName()));
    };
  }

  private static Optional<String> problemOfNumber(String text) {
    try {
      GoText.number(text);
      return text.matches("[+-].*") ? PARSE_ERROR : Optional.empty();
    } catch (NumberFormatException e) {
      boolean isTooLarge = text.matches("[1-9][0-9]*");
      return isTooLarge ? Optional.of("value out of range") : PARSE_ERROR;
    }
  }

  private static Optional<String> problemOfDuration(String text) {
    try {
      GoText.duration(text);
      return Optional.empty();
    } catch (IllegalArgumentException e) {
      return Optional.of("parse error: write a time with its unit, such as 5s");
    }
  }

  private static Optional<String> problemOfAddress(String text) {
    Optional<HostPort> address = HostPort.parse(text);
    if (address.isEmpty()) {
      return Optional.of("address " + text + " does not have the form ip:port");
    }
    if (!isLiteral(address.get().host())) {
      return Optional.of("bad IP in address specification");
    }
    // The port's range is checked later, when it is listened on.
    return address.get().port().matches("[0-9]{1,18}")
        ? Optional.empty()
        : Optional.of("bad port in address specification");
  }

  private static boolean isLiteral(String ip) {
    // Go does not accept the short forms of IPv4, such as "1.2.3".
    return IpLiteral.parse(ip).isPresent()
        && (ip.contains(":") || ip.chars().filter(c -> c == '.').count() == 3);
  }
}
