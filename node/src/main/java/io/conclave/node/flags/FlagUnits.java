package io.conclave.node.flags;

import io.conclave.base.ByteSize;
import io.conclave.go.TypedDuration;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;

/** Converts sizes and times with units into the forms that etcd's flags take. */
final class FlagUnits {
  private static final Set<Flag> IN_BYTES =
      Set.of(Flag.QUOTA_BACKEND_BYTES, Flag.MAX_REQUEST_BYTES);
  private static final Set<Flag> IN_MILLIS =
      Set.of(
          Flag.HEARTBEAT_INTERVAL,
          Flag.ELECTION_TIMEOUT,
          Flag.PROXY_FAILURE_WAIT,
          Flag.PROXY_REFRESH_INTERVAL,
          Flag.PROXY_DIAL_TIMEOUT,
          Flag.PROXY_WRITE_TIMEOUT,
          Flag.PROXY_READ_TIMEOUT);

  private FlagUnits() {}

  /** Returns the converted value, or {@code text} if that needs no conversion or has none. */
  static String convert(Flag flag, String text) {
    if (flag.kind().problemOf(flag, text).isEmpty()) {
      return text;
    }
    if (IN_BYTES.contains(flag)) {
      OptionalLong bytes = ByteSize.parse(text);
      return bytes.isPresent() ? Long.toString(bytes.getAsLong()) : text;
    }
    Duration time;
    try {
      time = TypedDuration.parse(text);
    } catch (IllegalArgumentException noDuration) {
      return text;
    }
    if (flag == Flag.AUTH_TOKEN_TTL && time.toNanosPart() == 0) {
      return Long.toString(time.toSeconds());
    }
    if (IN_MILLIS.contains(flag) && time.equals(Duration.ofMillis(time.toMillis()))) {
      return Long.toString(time.toMillis());
    }
    return flag.kind() == FlagKind.DURATION ? time.toMillis() + "ms" : text;
  }
}
