package io.conclave.node.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Encodes and verifies small human-readable files whose last line is the CRC of the other lines.
 */
final class CheckedLines {
  /** Upper bound on the size of the files that Conclave writes in this format, in bytes. */
  private static final int BYTES_MAX = 1 << 20;

  private static final String CRC = "crc32c ";

  private CheckedLines() {}

  /** Returns the file's text: the lines, then the CRC. No line may contain a line break. */
  static String seal(List<String> lines) {
    String body = String.join("\n", lines) + "\n";
    return body + CRC + crc(body) + "\n";
  }

  /** Returns the lines without the CRC, or empty if {@code text} was not made by {@link #seal}. */
  static Optional<List<String>> open(String text) {
    int end = text.lastIndexOf(CRC);
    if (end < 0) {
      return Optional.empty();
    }
    String body = text.substring(0, end);
    boolean whole = text.substring(end).equals(CRC + crc(body) + "\n");
    return whole ? Optional.of(body.lines().toList()) : Optional.empty();
  }

  /**
   * Returns the text of a file: "" if it is too long to be valid, and empty if it does not exist.
   */
  static Optional<String> read(Path file) throws IOException {
    try {
      boolean ours = Files.size(file) <= BYTES_MAX;
      return Optional.of(ours ? new String(Files.readAllBytes(file), UTF_8) : "");
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  private static String crc(String body) {
    var crc = new CRC32C();
    crc.update(body.getBytes(UTF_8));
    return Long.toHexString(crc.getValue());
  }
}
