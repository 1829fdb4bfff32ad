package io.conclave.text;

import io.conclave.base.Bytes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.util.Optional;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

/**
 * Decodes the text files that users write. A file is UTF-8, unless it begins with the byte order
 * mark of UTF-16 or UTF-32. The mark is not part of the text, and invalid bytes are never replaced.
 */
public final class TextFile {
  private TextFile() {}

  /** Returns a reader that fails with a {@link CharacterCodingException} at invalid bytes. */
  public static Reader reader(InputStream content) {
    return new YamlUnicodeReader(content);
  }

  /** Returns the text of a whole file, or nothing if it has invalid bytes. */
  public static Optional<String> decode(Bytes content) {
    try {
      return Optional.of(reader(new ByteArrayInputStream(content.unsafeArray())).readAllAsString());
    } catch (IOException invalid) {
      return Optional.empty();
    }
  }
}
