package io.conclave.json;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonBytesTest {
  @ParameterizedTest
  @CsvSource({
    "0.0, 0",
    "1.0, 1",
    "0.1, 0.1",
    "12.345678, 12.345678",
    "0.000001, 0.000001",
    "2.5E-9, 0.0000000025",
    "1.0E7, 10000000",
    "0x1p63, 9223372036854776000",
    "-3.25, -3.25"
  })
  void numbersAreAsShortAsGoWritesThem(double number, String json) {
    assertEquals(json, new JsonBytes(1).number(number).toByteString().utf8String());
  }

  /**
   * Checks the byte at every position of a text, and that the length matches the one computed
   * before.
   */
  @ParameterizedTest
  @ValueSource(
      ints = {0, 0x1f, ' ', '"', '&', '$', '<', '>', '=', '\\', '[', 0x7f, 0x80, 0xc3, 0xff})
  void everyByteIsWrittenAsGoWritesIt(int one) {
    for (int length = 1; length < 20; length++) {
      for (int at = 0; at < length; at++) {
        byte[] text = "abcdefghijklmnopqrstuvwxyz".substring(0, length).getBytes(US_ASCII);
        text[at] = (byte) one;
        String expected =
            new String(text, 0, at, US_ASCII)
                + escaped(one)
                + new String(text, at + 1, length - at - 1, US_ASCII);
        // A view must not be completed by the continuation byte that follows it in its array.
        Bytes bytes =
            Bytes.join(
                    List.of(
                        Bytes.utf8("<"), Bytes.copyOf(text), Bytes.adopt(new byte[] {(byte) 0xa9})))
                .view(1, 1 + length);
        assertEquals(expected, new JsonBytes(1).escaped(bytes).toByteString().utf8String());
        assertEquals(expected.length(), JsonBytes.escapedLength(bytes));
      }
    }
  }

  private static String escaped(int one) {
    return switch (one) {
      case '"', '\\' -> "\\" + (char) one;
      case 0, 0x1f, '&', '<', '>' -> "\\u%04x".formatted(one);
      case 0x80, 0xc3, 0xff -> "\\ufffd";
      default -> Character.toString(one);
    };
  }
}
