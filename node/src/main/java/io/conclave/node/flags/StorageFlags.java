package io.conclave.node.flags;

import io.conclave.go.TypedDuration;
import io.conclave.keyspace.KeySpaceSettings;
import io.conclave.node.log.StartupLog;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Translates the flags of the quota and of automatic compaction into {@link KeySpaceSettings}.
 * Earlier releases accepted any value for them, so an invalid one causes only a warning.
 */
public final class StorageFlags {
  private static final String SECTION = "conclave.keyspace.";
  private static final String QUOTA = SECTION + "quota-bytes";

  private StorageFlags() {}

  /** Returns the values of the flags that were given, by their keys in the configuration. */
  static Map<String, Object> settings(FlagValues values, StartupLog log) {
    Map<String, Object> settings = new HashMap<>();
    if (values.isGiven(Flag.QUOTA_BACKEND_BYTES)) {
      settings.put(QUOTA, values.number(Flag.QUOTA_BACKEND_BYTES));
    }
    String retention = values.text(Flag.AUTO_COMPACTION_RETENTION);
    if (!values.isGiven(Flag.AUTO_COMPACTION_RETENTION) || retention.isEmpty()) {
      return settings;
    }
    boolean countsRevisions = values.text(Flag.AUTO_COMPACTION_MODE).equals("revision");
    Optional<?> parsed = countsRevisions ? count(retention) : period(retention);
    String key = SECTION + (countsRevisions ? "retention-revisions" : "retention-period");
    parsed.ifPresentOrElse(
        value -> settings.put(key, value),
        () ->
            log.ignored(
                Flag.AUTO_COMPACTION_RETENTION.flagName(),
                "--auto-compaction-retention=%s is invalid, so the default applies: write %s"
                    .formatted(
                        retention,
                        countsRevisions
                            ? "a number of revisions, or use --auto-compaction-mode=periodic"
                            : "a number of hours, or a time with its unit, such as 30m or 7d")));
    return settings;
  }

  /** Returns the quota in bytes, if {@code --quota-backend-bytes} sets a limit. */
  public static Optional<Long> quota(NodeSettings settings) {
    return settings.v3Settings().get(QUOTA) instanceof Long bytes && bytes > 0
        ? Optional.of(bytes)
        : Optional.empty();
  }

  private static Optional<Long> count(String text) {
    return text.matches("\\+?[0-9]{1,18}") ? Optional.of(Long.parseLong(text)) : Optional.empty();
  }

  private static Optional<Duration> period(String text) {
    Duration longest = KeySpaceSettings.RETENTION_MAX;
    try {
      Duration period =
          count(text)
              .map(hours -> Duration.ofHours(Math.min(hours, longest.toHours())))
              .orElseGet(() -> TypedDuration.parse(text));
      return period.isNegative()
          ? Optional.empty()
          : Optional.of(period.compareTo(longest) > 0 ? longest : period);
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }
}
