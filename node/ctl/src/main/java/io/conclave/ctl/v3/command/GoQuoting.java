package io.conclave.ctl.v3.command;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Words;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Writes and reads Go's quoted strings, which etcdctl uses in its output and interactive input. */
public final class GoQuoting {
  private static final String ESCAPED = "\007\b\f\n\r\t\013\\\"";
  private static final String LETTERS = "abfnrtv\\\"";

  /** A string in double quotes. The quantifiers are possessive, so that long ones need no stack. */
  public static final String QUOTED = "\"(?:[^\"\\\\]++|\\\\.)*+\"";

  private static final Pattern WORD = Pattern.compile(QUOTED + "|'[^']*+'|[^'\"\\s]\\S*+");

  private GoQuoting() {}

  /** Quotes bytes as Go's {@code %q} does. The result has no control characters. */
  public static String quote(Bytes bytes) {
    var text = new StringBuilder("\"");
    Words.of(bytes)
        .codePoints()
        .forEach(point -> {
          if (ESCAPED.indexOf(point) >= 0) {
            text.append('\\').append(LETTERS.charAt(ESCAPED.indexOf(point)));
          } else if (Words.isEscape(point) || point < ' ' || point == 0x7f) {
            text.append("\\x%02x".formatted(point & 0xff));
          } else if (isPrintable(point)) {
            text.appendCodePoint(point);
          } else {
            text.append((point > 0xffff ? "\\U%08x" : "\\u%04x").formatted(point));
          }
        });
    return text.append('"').toString();
  }

  private static boolean isPrintable(int point) {
    return switch (Character.getType(point)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.PRIVATE_USE,
          Character.SURROGATE,
          Character.UNASSIGNED,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          false;
      case Character.SPACE_SEPARATOR -> point == ' ';
      default -> true;
    };
  }

  /**
   * Returns the bytes of a string that matches {@link #QUOTED}.
   *
   * @throws IllegalArgumentException if it has an invalid escape
   */
  public static Bytes unquote(String quoted) {
    var bytes = new ByteArrayOutputStream();
    int end = quoted.length() - 1;
    for (int at = 1; at < end; ) {
      int slash = quoted.indexOf('\\', at);
      bytes.writeBytes(Words.bytes(quoted.substring(at, slash < 0 ? end : slash)).unsafeArray());
      at = slash < 0 ? end : unescape(quoted, slash + 1, bytes);
    }
    return Bytes.adopt(bytes.toByteArray());
  }

  /** Decodes the escape whose letter is at {@code at}, and returns the position after it. */
  private static int unescape(String quoted, int at, ByteArrayOutputStream bytes) {
    char letter = quoted.charAt(at);
    if (LETTERS.indexOf(letter) >= 0) {
      bytes.write(ESCAPED.charAt(LETTERS.indexOf(letter)));
      return at + 1;
    }
    boolean isOctal = "xuU".indexOf(letter) < 0;
    int end = at + (letter == 'U' ? 9 : letter == 'u' ? 5 : 3);
    String digits = quoted.substring(isOctal ? at : at + 1, Math.min(end, quoted.length()));
    if (!digits.matches(isOctal ? "[0-3][0-7]{2}" : "\\p{XDigit}+")) {
      throw new IllegalArgumentException("invalid syntax");
    }
    int value = Integer.parseUnsignedInt(digits, isOctal ? 8 : 16);
    if (isOctal || letter == 'x') {
      bytes.write(value);
    } else {
      bytes.writeBytes(Bytes.utf8(Character.toString(value)).unsafeArray());
    }
    return end;
  }

  /**
   * Splits a line of {@code txn} or {@code watch -i} into words, which may be in single or double
   * quotes.
   *
   * @throws IllegalArgumentException if a word has an invalid escape
   */
  public static List<String> split(String line) {
    List<String> words = new ArrayList<>();
    for (Matcher found = WORD.matcher(line); found.find(); ) {
      String word = found.group();
      words.add(
          switch (word.charAt(0)) {
            case '"' -> Words.of(unquote(word));
            case '\'' -> word.substring(1, word.length() - 1);
            default -> word;
          });
    }
    return words;
  }
}
