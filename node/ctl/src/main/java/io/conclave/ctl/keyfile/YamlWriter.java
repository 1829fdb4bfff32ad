package io.conclave.ctl.keyfile;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.base.Bytes;
import java.io.PrintStream;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * Writes a mapping in which any parser of YAML finds only strings and binaries. No line ends with a
 * space, so an editor that removes those changes no value.
 */
final class YamlWriter implements KeyWriter {
  /** Longer lines are broken, because editors and many parsers are slow to read them. */
  private static final int LINE_CHARS_MAX = 16 << 10;

  /** YAML allows 1,024 characters for a key that has no question mark before it. */
  private static final int SIMPLE_KEY_CHARS_MAX = 1000;

  private static final int BASE64_LINE_CHARS = 76;
  private static final Set<String> KEYWORDS =
      Set.of("y", "n", "yes", "no", "on", "off", "true", "false", "null");

  private final PrintStream out;
  private boolean hasBegun;

  YamlWriter(PrintStream out) {
    this.out = out;
  }

  @Override
  public void write(Bytes key, Bytes value) {
    begin();
    var entry = new StringBuilder(key.length() + value.length() + 16);
    Optional<String> name = KeyFile.asText(key);
    name.ifPresentOrElse(
        text -> appendLine(text, entry),
        () -> entry.append(KeyFile.BINARY).append(KeyFile.toBase64(key)));
    if (name.isEmpty() || entry.length() > SIMPLE_KEY_CHARS_MAX) {
      entry.insert(0, "? ").append('\n');
    }
    entry.append(": ");
    KeyFile.asText(value)
        .ifPresentOrElse(text -> appendText(text, entry), () -> appendBinary(value, entry));
    out.writeBytes(entry.append('\n').toString().getBytes(UTF_8));
  }

  private void begin() {
    if (!hasBegun) {
      out.print(KeyFile.BEGIN + " Keep the last line, which shows that none is missing.\n");
      hasBegun = true;
    }
  }

  @Override
  public void end() {
    begin();
    out.print(KeyFile.END + "\n");
  }

  private static void appendBinary(Bytes value, StringBuilder to) {
    String base64 = KeyFile.toBase64(value);
    to.append(KeyFile.BINARY);
    if (base64.length() <= BASE64_LINE_CHARS) {
      to.append(base64);
      return;
    }
    to.append('|');
    for (int at = 0; at < base64.length(); at += BASE64_LINE_CHARS) {
      to.append("\n  ").append(base64, at, Math.min(base64.length(), at + BASE64_LINE_CHARS));
    }
  }

  private static void appendText(String text, StringBuilder to) {
    if (text.indexOf('\n') < 0 && text.length() <= LINE_CHARS_MAX) {
      appendLine(text, to);
    } else if (fitsBlock(text)) {
      appendBlock(text, to);
    } else {
      appendBroken(text, to);
    }
  }

  private static void appendLine(String text, StringBuilder to) {
    to.append(isPlain(text) ? text : Quoting.forYaml(text));
  }

  /** Whether a text needs no quotes. One that begins with a digit might be read as a number. */
  private static boolean isPlain(String text) {
    return !text.isEmpty()
        && (text.charAt(0) == '/' || Character.isLetter(text.charAt(0)))
        && !text.endsWith(" ")
        && !text.endsWith(":")
        && !text.contains(": ")
        && !text.contains(" #")
        && !(text.length() <= "false".length() && KEYWORDS.contains(text.toLowerCase(Locale.ROOT)))
        && Quoting.isPrintable(text);
  }

  private static boolean fitsBlock(String text) {
    if (text.isBlank() || text.endsWith("\n\n")) {
      return false;
    }
    for (String line : text.split("\n", -1)) {
      if (line.length() > LINE_CHARS_MAX
          || line.endsWith(" ")
          || line.endsWith("\t")
          || !Quoting.isPrintable(line.replace('\t', ' '))) {
        return false;
      }
    }
    return true;
  }

  private static void appendBlock(String text, StringBuilder to) {
    boolean endsLine = text.endsWith("\n");
    to.append(text.charAt(0) <= ' ' ? "|2" : "|").append(endsLine ? "" : "-");
    for (String line : text.substring(0, text.length() - (endsLine ? 1 : 0)).split("\n", -1)) {
      to.append(line.isEmpty() ? "\n" : "\n  ").append(line);
    }
  }

  /** Appends a text in double quotes, with a line of the file for each of its own. */
  private static void appendBroken(String text, StringBuilder to) {
    to.append('"');
    int lineStart = to.length();
    for (int i = 0; i < text.length(); i++) {
      char each = text.charAt(i);
      boolean isLong = to.length() - lineStart >= LINE_CHARS_MAX && !Character.isLowSurrogate(each);
      if (isLong || (i > 0 && text.charAt(i - 1) == '\n')) {
        to.append(each == ' ' ? "\\\n  \\" : "\\\n  ");
        lineStart = to.length();
      }
      Quoting.append(each, to);
    }
    to.append('"');
  }
}
