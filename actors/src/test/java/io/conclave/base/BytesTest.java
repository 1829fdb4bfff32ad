package io.conclave.base;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BytesTest {
  @Test
  void aViewBehavesLikeACopy() {
    Bytes view = Bytes.utf8("<<value>>").view(1, 8).view(1, 6);
    Bytes copy = Bytes.utf8("value");
    assertEquals(copy, view);
    assertEquals(copy.hashCode(), view.hashCode());
    assertEquals(0, view.compareTo(copy));
    assertTrue(view.startsWith(copy) && copy.startsWith(view));
    assertEquals("value", view.utf8());
    assertEquals("valuf", view.prefixEnd().utf8());
    assertEquals("alu", view.slice(1, 4).utf8());
    assertEquals("valuevalue", view.concat(view).utf8());
    assertEquals("valuevalue", Bytes.join(List.of(view, view)).utf8());
    assertArrayEquals(copy.toArray(), view.unsafeArray());
    assertEquals(ByteBuffer.wrap(copy.toArray()), view.asBuffer());
    assertEquals(view, new BinaryReader(new BinaryWriter(0).writeBytes(view).finish()).readBytes());
    assertThrows(IndexOutOfBoundsException.class, () -> view.at(5));
    assertThrows(MalformedData.class, () -> new BinaryReader(view).readBytes(6));
  }

  @ParameterizedTest
  @CsvSource({"1100, 1023, 1023", "1100, 1024, 1100", "5000, 4000, 5000", "5001, 4000, 4000"})
  void onlyALargePartThatFillsMostOfItsArrayIsShared(int whole, int part, int retained) {
    assertEquals(retained, Bytes.adopt(new byte[whole]).share(1, 1 + part).retainedBytes());
  }

  @Test
  void viewsOfViewsDoNotAddUpTheirWaste() {
    Bytes command = Bytes.adopt(new byte[5_000]).share(0, 4_000);
    assertEquals(3_500, command.share(0, 3_500).retainedBytes());
  }

  @Test
  void nothingThatIsReadFromAReusedBufferChangesWithIt() {
    Bytes payload = Bytes.utf8("x".repeat(2_000));
    byte[] buffer = new BinaryWriter(0).writePayload(payload).finish().toArray();
    Bytes read = BinaryReader.copyingFrom(buffer, buffer.length).readPayload();
    Arrays.fill(buffer, (byte) 0);
    assertEquals(payload, read);
  }
}
