package io.conclave.api.v2;

import static io.conclave.api.keys.Parameters.Parameter.PREV_VALUE;
import static io.conclave.api.keys.Parameters.Parameter.TTL;
import static io.conclave.api.keys.Parameters.Parameter.VALUE;

import io.conclave.api.keys.Parameters;
import io.conclave.api.keys.Parameters.Parameter;
import io.conclave.base.Bytes;
import io.conclave.go.GoText;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.command.V2Error.Code;
import io.conclave.keyspace.key.Ttl;
import java.util.Optional;

/**
 * Parses the typed parameters of a v2 request and records the first error. An invalid parameter is
 * treated as absent, since the request is refused anyway.
 */
final class Checks {
  private final Parameters parameters;
  private V2Error firstError;

  Checks(Parameters parameters) {
    this.parameters = parameters;
  }

  Optional<V2Error> error() {
    return Optional.ofNullable(firstError);
  }

  /** Records an error, unless {@code cause} is "" or an earlier check has failed. */
  void fail(Code code, String cause) {
    if (firstError == null && !cause.isEmpty()) {
      firstError = V2Error.of(code, cause, 0);
    }
  }

  /** Parses an unsigned index; returns 0 if it is absent. */
  long index(Parameter parameter) {
    Bytes given = parameters.get(parameter).orElse(null);
    if (given == null) {
      return 0;
    }
    Optional<Long> number = unsigned(given);
    if (number.isEmpty()) {
      fail(Code.INDEX_NOT_A_NUMBER, "invalid value for \"" + parameter.text() + "\"");
    }
    return number.orElse(0L);
  }

  /** Parses a boolean; returns false if it is absent. */
  boolean flag(Parameter parameter) {
    return bool(parameter, "\"").orElse(false);
  }

  /**
   * Parses an optional boolean. Unlike in {@link #flag}, the error does not quote the name, as in
   * etcd.
   */
  Optional<Boolean> choice(Parameter parameter) {
    return bool(parameter, "");
  }

  private Optional<Boolean> bool(Parameter parameter, String quote) {
    Optional<Bytes> given = parameters.get(parameter);
    Optional<Boolean> read = given.map(Bytes::utf8).flatMap(GoText::bool);
    if (given.isPresent() && read.isEmpty()) {
      fail(Code.INVALID_FIELD, "invalid value for " + quote + parameter.text() + quote);
    }
    return read;
  }

  /**
   * Returns {@code prevValue}, or empty bytes if it is absent. An explicitly empty value is an
   * error.
   */
  Bytes prevValue() {
    Bytes given = parameters.get(PREV_VALUE).orElse(Bytes.EMPTY);
    if (given.isEmpty() && parameters.has(PREV_VALUE)) {
      fail(Code.PREV_VALUE_REQUIRED, "\"prevValue\" cannot be empty");
    }
    return given;
  }

  /** Parses the TTL. An absent or empty one means permanent. */
  Ttl ttl() {
    Bytes given = parameters.get(TTL).orElse(Bytes.EMPTY);
    if (given.isEmpty()) {
      return Ttl.PERMANENT;
    }
    Optional<Long> seconds = unsigned(given);
    if (seconds.isEmpty()) {
      fail(Code.TTL_NOT_A_NUMBER, "invalid value for \"ttl\"");
    }
    return seconds.<Ttl>map(Ttl.Seconds::new).orElse(Ttl.PERMANENT);
  }

  /** Parses the refresh flag. A refresh needs a TTL and forbids a value. */
  boolean refresh() {
    boolean refresh = choice(Parameter.REFRESH).orElse(false);
    if (refresh) {
      if (parameters.get(VALUE).filter(value -> !value.isEmpty()).isPresent()) {
        fail(Code.REFRESH_VALUE, "A value was provided on a refresh");
      }
      if (parameters.get(TTL).filter(ttl -> !ttl.isEmpty()).isEmpty()) {
        fail(Code.REFRESH_TTL_REQUIRED, "No TTL value set");
      }
    }
    return refresh;
  }

  /** Parses decimal digits, up to 2^64 - 1, into an unsigned long. */
  private static Optional<Long> unsigned(Bytes given) {
    if (given.isEmpty()) {
      return Optional.empty();
    }
    long number = 0;
    for (int i = 0; i < given.length(); i++) {
      int digit = given.at(i) - '0';
      if (digit < 0 || digit > 9 || overflows(number, digit)) {
        return Optional.empty();
      }
      number = number * 10 + digit;
    }
    return Optional.of(number);
  }

  private static boolean overflows(long number, int digit) {
    long tenth = Long.divideUnsigned(-1L, 10);
    int compared = Long.compareUnsigned(number, tenth);
    return compared > 0 || (compared == 0 && digit > 5);
  }
}
