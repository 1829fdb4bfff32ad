package io.conclave.systemd;

import java.util.regex.Pattern;

/** The priority of a line in systemd's journal, by which {@code journalctl -p} filters. */
public enum Priority {
  ERROR("<3>"),
  WARNING("<4>"),
  INFO("<6>"),
  DEBUG("<7>");

  private static final Pattern START_OF_LINE = Pattern.compile("(?md)^");

  private final String prefix;

  Priority(String prefix) {
    this.prefix = prefix;
  }

  /** Returns the priority for the letter of a log level. */
  public static Priority ofLevel(char letter) {
    return switch (letter) {
      case 'E' -> ERROR;
      case 'W' -> WARNING;
      case 'I' -> INFO;
      default -> DEBUG;
    };
  }

  /**
   * Begins each line with the prefix that the journal reads and removes (man page sd-daemon(3)).
   */
  public String mark(String text) {
    return START_OF_LINE.matcher(text).replaceAll(prefix);
  }
}
