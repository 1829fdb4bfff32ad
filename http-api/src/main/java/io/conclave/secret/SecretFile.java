package io.conclave.secret;

import io.conclave.base.Bytes;
import io.conclave.text.TextFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** The content of a file with a password, a passphrase or a key. No message quotes the content. */
public final class SecretFile {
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

  /** Returns all bytes, because gpg takes a byte order mark as part of a secret. */
  public Bytes stored() {
    return stored;
  }

  /**
   * Returns what an editor shows, without the final line endings. Text with a byte order mark is
   * converted to UTF-8. Any other content may be binary, and keeps its bytes.
   */
  public Bytes text() {
    Bytes text = TextFile.decode(stored).map(Bytes::utf8).orElse(stored);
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
}
