package io.conclave.node.flags;

import io.conclave.member.RaftSettings;
import io.conclave.node.log.StartupLog;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Translates etcd's flags and gates for corruption checks into {@link RaftSettings#checks}. */
final class CorruptionFlags {
  private static final String SECTION = "conclave.raft.state-check.";

  private CorruptionFlags() {}

  /** Returns the values of the flags that were given, by their keys in the configuration. */
  static Map<String, Object> settings(FlagValues values, StartupLog log) {
    Map<String, Object> settings = new HashMap<>();
    choice(values, FeatureGate.INITIAL_CORRUPT_CHECK, Flag.EXPERIMENTAL_INITIAL_CORRUPT_CHECK)
        .ifPresent(on -> {
          settings.put(SECTION + "at-start", on);
          settings.put(SECTION + "before-serving", on);
        });
    if (values.isGiven(Flag.CORRUPT_CHECK_TIME)) {
      settings.put(SECTION + "interval", interval(values, Flag.CORRUPT_CHECK_TIME));
    }
    Optional<Boolean> afterCompactions =
        choice(
            values, FeatureGate.COMPACT_HASH_CHECK, Flag.EXPERIMENTAL_COMPACT_HASH_CHECK_ENABLED);
    afterCompactions.ifPresent(on ->
        settings.put(
            SECTION + "compaction-interval",
            on ? interval(values, Flag.COMPACT_HASH_CHECK_TIME) : Duration.ZERO));
    if (values.isGiven(Flag.COMPACT_HASH_CHECK_TIME) && afterCompactions.isEmpty()) {
      log.info("--compact-hash-check-time applies only with --feature-gates=CompactHashCheck=true");
    }
    return settings;
  }

  /** A gate overrides the flag that it has replaced. */
  private static Optional<Boolean> choice(FlagValues values, FeatureGate gate, Flag flag) {
    return gate.choiceIn(values)
        .or(() -> Optional.of(flag).filter(values::isGiven).map(values::isOn));
  }

  private static Duration interval(FlagValues values, Flag flag) {
    Duration given = values.duration(flag);
    Duration longest = RaftSettings.CHECK_INTERVAL_MAX;
    return given.isNegative() ? Duration.ZERO : given.compareTo(longest) > 0 ? longest : given;
  }
}
