package io.conclave.ctl.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.base.Bytes;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.util.HexFormat;
import java.util.regex.Pattern;

/** Formats keys, names and values so that they cannot control a terminal or imitate other lines. */
public final class TerminalText {
  private static final Pattern PLAIN_WORD = Pattern.compile("[\\w/.,:=@%+-]+");

  private TerminalText() {}

  /** Writes control characters and invalid UTF-8 as {@code \xNN}, and doubles backslashes. */
  public static String of(Bytes bytes) {
    CharsetDecoder decoder = UTF_8.newDecoder();
    ByteBuffer in = bytes.asBuffer();
    CharBuffer decoded = CharBuffer.allocate(bytes.length());
    StringBuilder text = new StringBuilder();
    while (in.hasRemaining()) {
      boolean invalid = decoder.decode(in, decoded.clear(), true).isError();
      text.append(line(decoded.flip().toString().replace("\\", "\\\\")).replace("\t", "\\x09"));
      if (invalid) {
        escape(in.get(), text);
      }
    }
    return text.toString();
  }

  /** Escapes the control characters in a line of a value, except tabs. */
  public static String line(String line) {
    StringBuilder text = new StringBuilder(line.length());
    line.codePoints()
        .forEach(point -> {
          if (point == '\t' || !isControl(point)) {
            text.appendCodePoint(point);
          } else {
            for (byte each : Character.toString(point).getBytes(UTF_8)) {
              escape(each, text);
            }
          }
        });
    return text.toString();
  }

  /** Quotes an argument, so that a user can paste it into a shell. */
  public static String shellWord(Bytes word) {
    String text = of(word);
    if (PLAIN_WORD.matcher(text).matches()) {
      return text;
    }
    return text.contains("\\")
        ? "$'" + text.replace("'", "\\x27") + "'"
        : "'" + text.replace("'", "'\\''") + "'";
  }

  /** Formats a number with a noun: {@code 1 key}, {@code 2 keys}. */
  public static String count(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  private static boolean isControl(int point) {
    int type = Character.getType(point);
    return type == Character.CONTROL
        || type == Character.FORMAT
        || type == Character.LINE_SEPARATOR
        || type == Character.PARAGRAPH_SEPARATOR;
  }

  private static void escape(byte value, StringBuilder text) {
    text.append("\\x").append(HexFormat.of().toHexDigits(value));
  }
}
