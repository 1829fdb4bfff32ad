package io.conclave.secret;

import io.conclave.base.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The content of a file with a password, a passphrase or a key. No message quotes the content. */
public final class SecretFile {
  /** The mark of UTF-32LE begins with that of UTF-16LE, so it is tried first. */
  private static final List<Charset> ENCODINGS =
      Stream.of("UTF-8", "UTF-32LE", "UTF-32BE", "UTF-16LE", "UTF-16BE")
          .map(Charset::forName)
          .toList();

  private static final Pattern INVISIBLE = Pattern.compile("^\\p{Z}|\\p{Z}$|[\\p{Cc}\\p{Cf}]");

  private final Bytes stored;

  private SecretFile(Bytes stored) {
    this.stored = stored;
  }

  /**
   * Reads a file or a pipe.
   *
   * @param ifTooLong the error message for more than {@code bytesMax} bytes
   */
  public static SecretFile read(Path file, int bytesMax, String ifTooLong) throws IOException {
    if (!Files.isReadable(file) || Files.isDirectory(file)) {
      throw new IOException(
          file + " is not a readable file: give the path of the secret, and check its permissions");
    }
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(bytesMax + 1);
      if (bytes.length > bytesMax) {
        throw new IOException(ifTooLong);
      }
      return new SecretFile(Bytes.adopt(bytes));
    }
  }

  /**
   * Returns all bytes. Releases up to 1.2.0, and gpg, take a byte order mark as part of a secret.
   */
  public Bytes stored() {
    return stored;
  }

  /**
   * Returns what an editor shows, without the final line endings. Text with a byte order mark is
   * converted to UTF-8. Any other content may be binary, and keeps its bytes.
   */
  public Bytes text() {
    Bytes text = decoded();
    int end = text.length();
    while (end > 0 && (text.at(end - 1) == '\n' || text.at(end - 1) == '\r')) {
      end--;
    }
    return text.slice(0, end);
  }

  /**
   * Whether the text has surrounding spaces, or other characters that its reader would not type.
   */
  public boolean hasInvisibleCharacters() {
    return INVISIBLE.matcher(text().utf8()).find();
  }

  private Bytes decoded() {
    for (Charset encoding : ENCODINGS) {
      Bytes mark = Bytes.adopt("\uFEFF".getBytes(encoding));
      if (stored.startsWith(mark)) {
        try {
          Bytes rest = stored.slice(mark.length(), stored.length());
          return Bytes.utf8(encoding.newDecoder().decode(rest.asBuffer()).toString());
        } catch (CharacterCodingException binary) {
          return stored;
        }
      }
    }
    return stored;
  }
}
