package io.conclave.secret;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SecretFileTest {
  @TempDir private Path home;

  private SecretFile read(byte[] content) throws IOException {
    return SecretFile.read(Files.write(home.resolve("secret"), content), 64, "too long");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void aMarkChoosesTheEncoding(String encoding) throws IOException {
    byte[] content = "\uFEFFgrüner Tee\r\n".getBytes(Charset.forName(encoding));
    SecretFile file = read(content);
    assertEquals(Bytes.utf8("grüner Tee"), file.text());
    assertEquals(Bytes.adopt(content), file.stored());
    assertFalse(file.hasInvisibleCharacters());
  }

  @ParameterizedTest
  @ValueSource(strings = {" a", "a ", "a\t", "a\u00a0", "a\u200bb", "a\0b\0"})
  void invisibleCharactersAreKeptAndReported(String text) throws IOException {
    SecretFile file = read(Bytes.utf8(text + "\n").toArray());
    assertEquals(text, file.text().utf8());
    assertTrue(file.hasInvisibleCharacters());
  }

  @Test
  void randomBytesThatBeginLikeAMarkAreKept() throws IOException {
    byte[] content = {-1, -2, 7, 8, -9};
    assertEquals(Bytes.adopt(content), read(content).text());
  }

  @Test
  void theSizeIsLimited() {
    assertEquals(
        "too long", assertThrows(IOException.class, () -> read(new byte[65])).getMessage());
  }
}
