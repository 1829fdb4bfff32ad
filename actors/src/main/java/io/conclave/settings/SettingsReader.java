package io.conclave.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * Reads one section of the configuration for a settings record, and checks ranges. It continues
 * after a problem, so that {@link #finish} can report all problems together. Until then an invalid
 * value is replaced by the lowest legal one, which is never used.
 */
public final class SettingsReader {
  private final Config config;
  private final String section;
  private final Set<String> problems = new LinkedHashSet<>();

  /**
   * @param root the whole configuration
   * @param section the prefix of the module's keys, such as {@code conclave.raft}
   */
  public SettingsReader(Config root, String section) {
    this.config = root.getConfig(section);
    this.section = section;
  }

  /** Reads a whole number within the given range, both ends included. */
  public int integer(String key, int min, int max) {
    return (int) number(key, min, max);
  }

  /** Like {@link #integer}, for a number of 64 bits. */
  public long number(String key, long min, long max) {
    long value = read(key, config::getLong, min);
    boolean legal = value >= min && value <= max;
    return inRange(key, legal, min + " to " + max, value) ? value : min;
  }

  /** Reads a size such as {@code 64 MiB}. */
  public long bytes(String key, long min, long max) {
    long value = read(key, config::getBytes, min);
    return inRange(key, value >= min && value <= max, min + " to " + max + " bytes", value)
        ? value
        : min;
  }

  /**
   * Reads a size, or a share of this JVM's {@linkplain PlannedHeap#ofBudgets heap} such as {@code
   * 15%}. A share is clamped to the range. Don't use it for a setting that must be equal on all
   * members.
   */
  public long bytesOrShare(String key, long min, long max) {
    return bytesOrShare(key, min, max, PlannedHeap.ofBudgets());
  }

  /** Like {@link #bytesOrShare(String, long, long)}, for a share of the given heap. */
  public long bytesOrShare(String key, long min, long max, long heapBytes) {
    String written = text(key).strip();
    if (!written.endsWith("%")) {
      return bytes(key, min, max);
    }
    long share = heapBytes / 100 * read(key, this::percent, 1);
    return Math.clamp(share, min, max);
  }

  private int percent(String key) {
    String written = config.getString(key).strip();
    try {
      int percent = Integer.parseInt(written.substring(0, written.length() - 1).strip());
      check(percent >= 1 && percent <= 100, key, "must be 1% to 100%, is " + written);
      return percent;
    } catch (NumberFormatException noNumber) {
      throw new ConfigException.BadValue(
          config.origin(), key, "the value is not a percentage: " + written);
    }
  }

  public Duration duration(String key, Duration min, Duration max) {
    Duration value = read(key, config::getDuration, min);
    boolean legal = value.compareTo(min) >= 0 && value.compareTo(max) <= 0;
    return inRange(key, legal, min + " to " + max, value) ? value : min;
  }

  public boolean flag(String key) {
    return read(key, config::getBoolean, false);
  }

  public String text(String key) {
    return read(key, config::getString, "");
  }

  /** Adds a problem unless {@code holds}. Use it for conditions that involve several keys. */
  public void check(boolean holds, String key, String problem) {
    if (!holds) {
      problems.add(section + "." + key + " " + problem);
    }
  }

  /** Throws {@link InvalidSettings} if there was any problem. */
  public void finish() {
    if (!problems.isEmpty()) {
      throw new InvalidSettings(List.copyOf(problems));
    }
  }

  private <T> T read(String key, Function<String, T> reader, T instead) {
    try {
      return reader.apply(key);
    } catch (ConfigException unreadable) {
      problems.add(section + "." + key + " can't be read: " + unreadable.getMessage());
      return instead;
    }
  }

  private boolean inRange(String key, boolean legal, String range, Object value) {
    check(legal, key, "must be " + range + ", is " + value);
    return legal;
  }
}
