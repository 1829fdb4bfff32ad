package io.conclave.ctl.keyfile;

import io.conclave.base.Bytes;
import io.conclave.text.TextFile;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;

/**
 * Reads a mapping from keys to values in YAML or JSON, or the output of {@code etcdctl get -w
 * json}.
 */
public final class KeyFile {
  /** The first line of a dump in YAML. A file that has it must also have {@link #END}. */
  static final String BEGIN = "# Keys of conclavectl dump.";

  static final String END = "# End of the dump.";

  /** Marks base64 in YAML as a tag, and in JSON as the start of a string. */
  static final String BINARY = "!!binary ";

  /** The limit of a key or value in the file. This is room for the largest value in base64. */
  static final int TEXT_LENGTH_MAX = 16 << 20;

  /** The limit of a line of YAML, and of a key in JSON. */
  static final int LINE_CHARS_MAX = 1 << 21;

  private static final int PEEKED_CHARS_MAX = 4096;

  /** Receives the entries in the order of the file. */
  public interface Visitor {
    void entry(Bytes key, Bytes value, long line) throws IOException;

    /** Receives a key that had a lease when the file was written. */
    void leased(Bytes key) throws IOException;

    /** Learns that the file lacks keys of its range, because a limit cut it short. */
    void partial();

    /** Learns of a spelling that is legal and in use, but may not be what the author meant. */
    void warning(long line, String text);
  }

  private KeyFile() {}

  /**
   * Reads a whole file. The visitor must change nothing before this returns, because a mistake may
   * follow.
   *
   * @throws MalformedKeyFile for the first mistake
   */
  public static void read(InputStream in, Visitor visitor) throws IOException {
    var text = new BufferedReader(TextFile.reader(in), 1 << 16);
    if (isJson(text)) {
      JsonKeys.read(new SourceLines(text, Integer.MAX_VALUE), visitor);
    } else {
      YamlKeys.read(text, visitor);
    }
  }

  /** YAML may begin with a brace too, but then rarely continues with a double quote. */
  private static boolean isJson(BufferedReader text) throws IOException {
    text.mark(PEEKED_CHARS_MAX);
    var start = new StringBuilder();
    try {
      for (int i = 0; i < PEEKED_CHARS_MAX && start.length() < 2; i++) {
        int next = text.read();
        if (next > ' ') {
          start.append((char) next);
        }
      }
    } catch (CharacterCodingException invalid) {
      throw SourceLines.notUnicode(1);
    }
    text.reset();
    return Set.of("{\"", "{}").contains(start.toString());
  }

  /** Returns the text of valid UTF-8 without a zero byte, and otherwise nothing. */
  static Optional<String> asText(Bytes bytes) {
    String text = bytes.utf8();
    boolean isText =
        text.indexOf(0) < 0 && (text.indexOf('\uFFFD') < 0 || Bytes.utf8(text).equals(bytes));
    return isText ? Optional.of(text) : Optional.empty();
  }

  /** Encodes a text, unless an escape has left half of a surrogate pair in it. */
  static Bytes ofText(String text, long line) throws MalformedKeyFile {
    Bytes bytes = Bytes.utf8(text);
    if (!bytes.utf8().equals(text)) {
      throw noCharacter(line);
    }
    return bytes;
  }

  static MalformedKeyFile noCharacter(long line) {
    return new MalformedKeyFile(
        line, "an escape names no character: write such bytes as " + BINARY + "BASE64");
  }

  static String toBase64(Bytes bytes) {
    return Base64.getEncoder().encodeToString(bytes.unsafeArray());
  }

  static Bytes ofBase64(String text, long line) throws MalformedKeyFile {
    try {
      return Bytes.adopt(
          Base64.getDecoder().decode(text.replace("\n", "").replace(" ", "").replace("\t", "")));
    } catch (IllegalArgumentException malformed) {
      throw new MalformedKeyFile(line, "this is not base64", ": " + malformed.getMessage());
    }
  }

  static MalformedKeyFile tooLong(long line) {
    return new MalformedKeyFile(
        line,
        "the text that begins here has more than %d MiB, which no key can hold: close its quote, or shorten it"
            .formatted(TEXT_LENGTH_MAX >> 20));
  }

  /** Returns the string that a dump in JSON has for some bytes. */
  public static String toJsonString(Bytes bytes) {
    return asText(bytes)
        .filter(text -> !text.startsWith(BINARY))
        .orElseGet(() -> BINARY + toBase64(bytes));
  }

  static MalformedKeyFile nested(long line) {
    return new MalformedKeyFile(
        line,
        "a value must be text, not a mapping or a list: write each key in full, as in /app/db/port:"
            + " 5432, or put the value in quotes. An export of another program must be converted"
            + " first");
  }
}
