package io.conclave.node.flags;

import io.conclave.node.log.StartupLog;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Collects the settings of one source: the command line, the environment or a configuration file.
 * All three pass their settings through {@link #add}, so that each has the same {@link FlagOutcome}
 * whatever its source.
 */
final class GivenFlags {
  /** Released versions accepted an empty value for these, as {@code --flag=$UNSET} gives it. */
  private static final Set<Flag> MAY_BE_EMPTY =
      Set.of(Flag.ENABLE_V2, Flag.V2_DEPRECATION, Flag.AUTO_TLS, Flag.PEER_AUTO_TLS);

  private final Map<Flag, String> values = new EnumMap<>(Flag.class);

  /** The name by which each flag was set, which may be an old one. */
  private final Map<Flag, String> names = new EnumMap<>(Flag.class);

  private final Set<Flag> mentioned = EnumSet.noneOf(Flag.class);
  private final StartupLog log;

  GivenFlags(StartupLog log) {
    this.log = log;
  }

  /**
   * Adds a setting, which replaces an earlier one of the same name.
   *
   * @param name the setting's name as its source spells it, for messages
   * @return the reason if the start must be refused
   */
  Optional<String> add(Flag flag, String name, String text) {
    mentioned.add(flag);
    if (text.isEmpty() && MAY_BE_EMPTY.contains(flag)) {
      return Optional.empty();
    }
    boolean isTolerant =
        flag.outcome() == FlagOutcome.OBEYED_IF_VALID
            || flag.outcome() == FlagOutcome.UNSUPPORTED
            || flag.section() == Flag.Section.INTERNALS;
    String value =
        isTolerant && flag.kind() == FlagKind.CHOICE
            ? text.toLowerCase(Locale.ROOT)
            : FlagUnits.convert(flag, text);
    Optional<String> problem = flag.kind().problemOf(flag, value);
    if (problem.isPresent() && !isTolerant) {
      return problem;
    }
    switch (flag.outcome()) {
      case OBEYED, OBEYED_IF_VALID -> {
        if (problem.isEmpty()) {
          put(flag, name, value);
          return Optional.empty();
        }
        log.ignored(
            flag.flagName(),
            "%s=%s is invalid, so the default applies: %s".formatted(name, text, problem.get()));
      }
      case NO_EFFECT -> {
        if (flag.kind() == FlagKind.IGNORED) {
          log.warn("flag \"-%s\" is no longer supported - ignoring.".formatted(flag.flagName()));
        } else {
          log.info("%s has no effect: %s".formatted(name, flag.description()));
        }
      }
      case UNSUPPORTED -> {
        if (!flag.isDefault(text)) {
          log.warn("%s=%s has no effect: %s".formatted(name, text, flag.description()));
        }
      }
      case REFUSED -> {
        if (!flag.isDefault(text)) {
          return Optional.of("not supported: " + flag.description());
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the values of the settings that are obeyed. The map is this object's own. */
  Map<Flag, String> values() {
    return values;
  }

  /** Returns all flags that the source names, also those without effect. */
  Set<Flag> mentioned() {
    return Set.copyOf(mentioned);
  }

  /** Returns the name by which a setting among the {@link #values} was given. */
  String nameOf(Flag flag) {
    return names.get(flag);
  }

  /** If a flag is given by two names, the current one wins. */
  private void put(Flag flag, String name, String value) {
    String otherName = names.get(flag);
    if (otherName != null && !otherName.equals(name) && !values.get(flag).equals(value)) {
      boolean isCurrent =
          Flag.variableOf(name.replaceFirst("^(--|ETCD_)", "")).equals(flag.variable());
      log.warn(
          "%s has no effect, because %s is set too"
              .formatted(isCurrent ? otherName : name, isCurrent ? name : otherName));
      if (!isCurrent) {
        return;
      }
    }
    if (name.equals(otherName)) {
      AccessLogFlags.warnIfReplaced(flag, values.get(flag), value, log);
    }
    names.put(flag, name);
    // As in etcd, repeated feature gates add up.
    values.merge(
        flag, value, (before, now) -> flag.kind() == FlagKind.GATES ? before + "," + now : now);
  }
}
