package io.conclave.ctl.keyfile;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;

/**
 * Passes the text of a file to its parser. It counts the lines, drops the byte order marks that
 * joined files have at the start of a line, and finds the comments around a dump.
 */
final class SourceLines extends Reader {
  private static final int START_CHARS = Math.max(KeyFile.BEGIN.length(), KeyFile.END.length());

  private final BufferedReader text;
  private final int lineCharsMax;
  private final StringBuilder start = new StringBuilder();
  private long line = 1;
  private long column;
  private char last;

  /** The line of a {@link KeyFile#BEGIN} that has had no {@link KeyFile#END} yet, or 0. */
  private long openDumpLine;

  SourceLines(BufferedReader text, int lineCharsMax) {
    this.text = text;
    this.lineCharsMax = lineCharsMax;
  }

  static MalformedKeyFile notUnicode(long line) {
    return new MalformedKeyFile(
        line,
        "from here or a later line on, the file is not UTF-8: unpack it, or save it as UTF-8");
  }

  long line() {
    return line;
  }

  /** Whether the last character that was read ends a line. */
  boolean isAtStartOfLine() {
    return last == '\n' || last == '\r';
  }

  @Override
  public int read(char[] into, int offset, int length) throws IOException {
    int kept = 0;
    while (kept == 0 && length > 0) {
      int count = decode(into, offset, length);
      if (count < 0) {
        endLine();
        requireEnd();
        return -1;
      }
      for (int i = offset; i < offset + count; i++) {
        if (column > 0 || into[i] != '\uFEFF') {
          follow(into[i]);
          into[offset + kept++] = into[i];
        }
      }
    }
    return kept;
  }

  private int decode(char[] into, int offset, int length) throws IOException {
    try {
      return text.read(into, offset, length);
    } catch (CharacterCodingException invalid) {
      throw notUnicode(line);
    }
  }

  private void follow(char next) throws MalformedKeyFile {
    last = next;
    if (next == '\n') {
      endLine();
      line++;
    } else if (column++ < START_CHARS) {
      start.append(next);
    } else if (column > lineCharsMax) {
      throw new MalformedKeyFile(
          line,
          "the line has more than "
              + lineCharsMax
              + " characters: break it with a backslash inside double quotes, or use JSON");
    }
  }

  private void endLine() throws MalformedKeyFile {
    if (start.indexOf(KeyFile.BEGIN) == 0) {
      requireEnd();
      openDumpLine = line;
    } else if (start.indexOf(KeyFile.END) == 0) {
      openDumpLine = 0;
    }
    start.setLength(0);
    column = 0;
  }

  private void requireEnd() throws MalformedKeyFile {
    if (openDumpLine != 0) {
      throw new MalformedKeyFile(
          line,
          "the dump was cut off, because '%s' is missing: make a new one, or if you shortened it yourself, delete line %d"
              .formatted(KeyFile.END, openDumpLine));
    }
  }

  @Override
  public void close() {
    // The caller owns the stream.
  }
}
