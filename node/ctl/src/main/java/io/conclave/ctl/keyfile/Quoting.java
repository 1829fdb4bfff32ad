package io.conclave.ctl.keyfile;

import java.util.HexFormat;

/** The escapes inside double quotes, as far as YAML and JSON share them. */
final class Quoting {
  private Quoting() {}

  /** Whether an editor and a terminal show a character as itself. */
  static boolean isPrintable(char each) {
    if (each < 0x7f) {
      return each >= ' ';
    }
    int type = Character.getType(each);
    return type != Character.CONTROL
        && type != Character.FORMAT
        && type != Character.LINE_SEPARATOR
        && type != Character.PARAGRAPH_SEPARATOR
        && each < 0xfffe;
  }

  static boolean isPrintable(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (!isPrintable(text.charAt(i))) {
        return false;
      }
    }
    return true;
  }

  /** Returns a text in single quotes, or in double quotes if it needs escapes. */
  static String forYaml(String text) {
    if (isPrintable(text)) {
      return "'" + text.replace("'", "''") + "'";
    }
    var quoted = new StringBuilder();
    appendQuoted(text, quoted);
    return quoted.toString();
  }

  static void append(char each, StringBuilder to) {
    switch (each) {
      case '"', '\\' -> to.append('\\').append(each);
      case '\n' -> to.append("\\n");
      case '\r' -> to.append("\\r");
      case '\t' -> to.append("\\t");
      default -> {
        if (isPrintable(each)) {
          to.append(each);
        } else {
          to.append("\\u").append(HexFormat.of().toHexDigits(each));
        }
      }
    }
  }

  /** Appends a text in double quotes, on one line. */
  static void appendQuoted(String text, StringBuilder to) {
    to.append('"');
    for (int i = 0; i < text.length(); i++) {
      append(text.charAt(i), to);
    }
    to.append('"');
  }
}
