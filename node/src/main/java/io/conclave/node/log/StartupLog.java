package io.conclave.node.log;

import io.conclave.net.http.JsonBytes;
import java.io.PrintStream;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import org.slf4j.event.KeyValuePair;

/**
 * The log for the time until startup is certain to proceed. It writes the same line format as the
 * later log, but without loading the logging library, so that a refused start takes only a tenth of
 * a second. {@link LogLineLayout} reuses its formatting.
 */
public final class StartupLog {
  /** Whether all log lines of this process are JSON, including those of the logging library. */
  private static volatile boolean json;

  private final PrintStream out;
  private final InstantSource clock;

  public StartupLog(PrintStream out, InstantSource clock) {
    this.out = out;
    this.clock = clock;
  }

  public void error(String text) {
    line('E', text);
  }

  public void warn(String text) {
    line('W', text);
  }

  public void info(String text) {
    line('I', text);
  }

  private void line(char level, String text) {
    out.println(format(clock.instant(), level, "node", text, List.of()));
  }

  /**
   * Selects the format of all later lines.
   *
   * @param format the value of {@code --log-format}: {@code etcd} or {@code json}
   */
  public static void use(String format) {
    json = format.equals("json");
  }

  static boolean isJson() {
    return json;
  }

  /** Formats one line in the selected format, including the message's key-value pairs. */
  static String format(
      Instant time, char level, String origin, String text, List<KeyValuePair> pairs) {
    if (json) {
      return json(time, level, origin, text, pairs);
    }
    var message = new StringBuilder(text);
    for (KeyValuePair pair : pairs) {
      message.append(' ').append(pair.key).append('=').append(quoted(text(pair.value)));
    }
    return format(time, level, origin, message.toString());
  }

  /**
   * Formats one line as JSON: {@code
   * {"time":"…Z","level":"info","package":"raft","message":"…","index":7}}.
   */
  static String json(
      Instant time, char level, String origin, String text, List<KeyValuePair> pairs) {
    String name =
        switch (level) {
          case 'E' -> "error";
          case 'W' -> "warning";
          case 'I' -> "info";
          default -> "debug";
        };
    var line = new JsonBytes(128 + text.length());
    line.raw("{\"time\":").string(time.toString()).raw(",\"level\":").string(name);
    line.raw(",\"package\":").string(origin).raw(",\"message\":").string(text);
    for (KeyValuePair pair : pairs) {
      line.raw(',').string(pair.key).raw(':');
      if (pair.value instanceof Long || pair.value instanceof Integer) {
        line.number(((Number) pair.value).longValue());
      } else if (pair.value instanceof Collection<?> values) {
        String comma = "";
        line.raw('[');
        for (Object value : values) {
          line.raw(comma).string(String.valueOf(value));
          comma = ",";
        }
        line.raw(']');
      } else {
        line.string(String.valueOf(pair.value));
      }
    }
    return line.raw('}').toByteString().utf8String();
  }

  private static String text(Object value) {
    return value instanceof Collection<?> values
        ? values.stream().map(String::valueOf).collect(Collectors.joining(","))
        : String.valueOf(value);
  }

  private static String quoted(String value) {
    boolean isPlain = !value.isEmpty() && value.chars().allMatch(c -> c > ' ' && c != '"');
    return isPlain ? value : "\"" + value.replace("\"", "\\\"") + "\"";
  }

  /**
   * Formats one line as etcd 2.3.8 does, without a line terminator: {@code 2006-01-02
   * 15:04:05.000000 L | package: text}. The time is local, and L is one of C E W N I D. Control
   * characters are escaped, so that a message stays on one line.
   */
  static String format(Instant time, char level, String origin, String text) {
    LocalDateTime local = LocalDateTime.ofInstant(time, ZoneId.systemDefault());
    var line = new StringBuilder(64 + text.length());
    digits(line, local.getYear(), 4).append('-');
    digits(line, local.getMonthValue(), 2).append('-');
    digits(line, local.getDayOfMonth(), 2).append(' ');
    digits(line, local.getHour(), 2).append(':');
    digits(line, local.getMinute(), 2).append(':');
    digits(line, local.getSecond(), 2).append('.');
    digits(line, local.getNano() / 1000, 6);
    line.append(' ').append(level).append(" | ").append(origin).append(": ");
    escape(line, text);
    return line.toString();
  }

  private static StringBuilder digits(StringBuilder line, int number, int width) {
    String digits = Integer.toString(number);
    return line.repeat('0', width - digits.length()).append(digits);
  }

  private static void escape(StringBuilder line, String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '\n') {
        line.append("\\n");
      } else if (Character.isISOControl(c) && c != '\t') {
        line.append(String.format("\\u%04x", (int) c));
      } else {
        line.append(c);
      }
    }
  }
}
