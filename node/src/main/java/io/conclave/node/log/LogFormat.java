package io.conclave.node.log;

import io.conclave.json.JsonBytes;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.event.KeyValuePair;

/** The formats of a log line. They need no logging library, so {@link StartupLog} can use them. */
public enum LogFormat {
  /** As etcd 2.3.8: {@code 2006-01-02 15:04:05.000000 I | raft: text index=7}, in local time. */
  ETCD,

  /** {@code {"time":"…Z","level":"info","package":"raft","message":"text","index":7}}. */
  JSON,

  /** As etcd 3.5: {@code {"level":"info","ts":"…","caller":"raft","msg":"text","index":7}}. */
  ZAP,

  /** The values of {@link #ZAP} separated by tabs, with the pairs as a JSON object at the end. */
  CONSOLE;

  /** The keys of {@link #ZAP}. A pair with one of these names gets an underscore after it. */
  private static final Set<String> ZAP_KEYS = Set.of("level", "ts", "caller", "msg");

  private static volatile LogFormat current = ETCD;

  /** Selects the format of all later lines of this process. */
  public static void use(LogFormat format) {
    current = format;
  }

  static LogFormat current() {
    return current;
  }

  boolean isJson() {
    return this == JSON || this == ZAP;
  }

  /**
   * Formats one line, without a line terminator. Control characters are escaped, so that a message
   * stays on one line.
   *
   * @param level one of E, W, I and D
   */
  String line(Instant time, char level, String origin, String text, List<KeyValuePair> pairs) {
    return switch (this) {
      case ETCD -> {
        var message = new StringBuilder(text);
        for (KeyValuePair pair : pairs) {
          message.append(' ').append(pair.key).append('=').append(quoted(text(pair.value)));
        }
        yield etcd(time, level, origin, message.toString());
      }
      case JSON -> {
        var line = new JsonBytes(128 + text.length());
        line.raw("{\"time\":").string(time.toString()).raw(",\"level\":").string(name(level));
        line.raw(",\"package\":").string(origin).raw(",\"message\":").string(text);
        yield withPairs(line, ",", pairs);
      }
      case ZAP -> {
        var line = new JsonBytes(128 + text.length());
        line.raw("{\"level\":").string(name(level)).raw(",\"ts\":").string(ZapTime.of(time));
        line.raw(",\"caller\":").string(origin).raw(",\"msg\":").string(text);
        yield withPairs(line, ",", pairs);
      }
      case CONSOLE -> {
        var line = new StringBuilder(String.join("\t", ZapTime.of(time), name(level), origin, ""));
        escape(line, text.replace('\t', ' '));
        yield pairs.isEmpty()
            ? line.toString()
            : line + "\t" + withPairs(new JsonBytes(64).raw('{'), "", pairs);
      }
    };
  }

  /** A class of its own, so that the other formats do not load the formatter. */
  private static final class ZapTime {
    private static final DateTimeFormatter FORMAT =
        DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSSXX", Locale.ROOT)
            .withZone(ZoneId.systemDefault());

    static String of(Instant time) {
      return FORMAT.format(time);
    }
  }

  private String name(char level) {
    return switch (level) {
      case 'E' -> "error";
      case 'W' -> this == JSON ? "warning" : "warn";
      case 'I' -> "info";
      default -> "debug";
    };
  }

  /** Appends the pairs to an open JSON object, and closes it. */
  private String withPairs(JsonBytes line, String firstSeparator, List<KeyValuePair> pairs) {
    String separator = firstSeparator;
    for (KeyValuePair pair : pairs) {
      String key = this == ZAP && ZAP_KEYS.contains(pair.key) ? pair.key + "_" : pair.key;
      line.raw(separator).string(key).raw(':');
      separator = ",";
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

  private static String etcd(Instant time, char level, String origin, String text) {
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
