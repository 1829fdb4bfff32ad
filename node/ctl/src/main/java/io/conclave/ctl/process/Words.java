package io.conclave.ctl.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.base.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Carries arbitrary bytes in the words of a command line. A byte that is not part of valid UTF-8 is
 * represented by the unpaired surrogate U+DC00 plus its value, which no text contains.
 */
public final class Words {
  private static final int ESCAPE = 0xdc00;

  /** The character that the JVM substitutes for bytes of an argument that it cannot decode. */
  private static final char REPLACEMENT = '\ufffd';

  /** Marks bytes that the JVM has replaced and that could not be recovered. */
  private static final char LOST = '\ud800';

  private Words() {}

  /** Returns the arguments of {@code main}, with the bytes that the JVM could not decode. */
  public static List<String> ofProcess(String[] decoded) {
    List<String> words = new ArrayList<>(List.of(decoded));
    if (areText(words)) {
      return words;
    }
    List<Bytes> raw = commandLine();
    for (int i = 0; i < decoded.length; i++) {
      int at = raw.size() - decoded.length + i;
      if (decoded[i].indexOf(REPLACEMENT) >= 0) {
        words.set(i, at < 0 ? decoded[i].replace(REPLACEMENT, LOST) : of(raw.get(at)));
      }
    }
    return words;
  }

  /** Returns the words with which this process was started; none on systems other than Linux. */
  private static List<Bytes> commandLine() {
    List<Bytes> words = new ArrayList<>();
    try {
      Bytes all = Bytes.adopt(Files.readAllBytes(Path.of("/proc/self/cmdline")));
      for (int start = 0, end = 0; end < all.length(); end++) {
        if (all.at(end) == 0) {
          words.add(all.slice(start, end));
          start = end + 1;
        }
      }
      return words;
    } catch (IOException notLinux) {
      return List.of();
    }
  }

  /** Returns whether all words are text without replaced or escaped bytes. */
  public static boolean areText(List<String> words) {
    for (String word : words) {
      for (int i = 0; i < word.length(); i += Character.charCount(word.codePointAt(i))) {
        int point = word.codePointAt(i);
        if (point == REPLACEMENT || point == LOST || isEscape(point)) {
          return false;
        }
      }
    }
    return true;
  }

  /** Returns whether bytes of the word are unknown. Using it could merge two distinct keys. */
  public static boolean hasLostBytes(String word) {
    return word.codePoints().anyMatch(point -> point == LOST);
  }

  /** Returns the word for these bytes. */
  public static String of(Bytes bytes) {
    CharsetDecoder decoder = UTF_8.newDecoder();
    ByteBuffer from = bytes.asBuffer();
    CharBuffer to = CharBuffer.allocate(bytes.length());
    while (decoder.decode(from, to, true).isError()) {
      to.put((char) (ESCAPE | from.get() & 0xff));
    }
    return to.flip().toString();
  }

  /** Returns the bytes of a word. */
  public static Bytes bytes(String word) {
    var bytes = new ByteArrayOutputStream(word.length());
    int start = 0;
    for (int i = 0; i < word.length(); i += Character.charCount(word.codePointAt(i))) {
      if (isEscape(word.codePointAt(i))) {
        bytes.writeBytes(word.substring(start, i).getBytes(UTF_8));
        bytes.write(word.charAt(i));
        start = i + 1;
      }
    }
    bytes.writeBytes(word.substring(start).getBytes(UTF_8));
    return Bytes.adopt(bytes.toByteArray());
  }

  /** Returns whether the code point stands for one byte that is not UTF-8: its lowest 8 bits. */
  public static boolean isEscape(int point) {
    return (point & ~0xff) == ESCAPE;
  }
}
