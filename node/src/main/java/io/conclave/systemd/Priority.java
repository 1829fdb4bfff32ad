package io.conclave.systemd;

import io.conclave.base.Bytes;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;

/** The priority of a line in systemd's journal, by which {@code journalctl -p} filters. */
public enum Priority {
  ERROR("<3>"),
  WARNING("<4>"),
  INFO("<6>"),
  DEBUG("<7>");

  /**
   * The journal splits a line that has 48 KiB, with its prefix and its terminator, and gives the
   * rest the unit's default priority (LineMax in the man page journald.conf(5)).
   */
  private static final int TEXT_BYTES_MAX = (48 << 10) - 4;

  private static final byte[] BETWEEN_OBJECTS = Bytes.utf8("},{\"").toArray();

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

  public String mark(String text) {
    return mark(Bytes.utf8(text)).utf8();
  }

  /**
   * Begins each line with the prefix that the journal reads and removes (man page sd-daemon(3)). A
   * line that is too long for the journal becomes several.
   */
  public Bytes mark(Bytes lines) {
    byte[] text = lines.toArray();
    var marked = new ByteArrayOutputStream();
    for (int from = 0, end; from < text.length; from = end) {
      end = endOfEntry(text, from);
      marked.writeBytes(Bytes.utf8(prefix).unsafeArray());
      marked.write(text, from, end - from);
      if (end < text.length && text[end - 1] != '\n') {
        marked.write('\n');
      }
    }
    return Bytes.adopt(marked.toByteArray());
  }

  /** A long line breaks between two objects of JSON if possible, and never within a character. */
  private static int endOfEntry(byte[] text, int from) {
    int limit = from + TEXT_BYTES_MAX;
    for (int at = from; at <= limit; at++) {
      if (at + 1 == text.length || text[at] == '\n') {
        return at + 1;
      }
    }
    for (int at = limit - BETWEEN_OBJECTS.length; at >= from; at--) {
      int length = BETWEEN_OBJECTS.length;
      if (Arrays.equals(text, at, at + length, BETWEEN_OBJECTS, 0, length)) {
        return at + "},".length();
      }
    }
    while ((text[limit] & 0xc0) == 0x80) {
      limit--;
    }
    return limit;
  }
}
