package io.conclave.go;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class GoTextTest {
  @Test
  void booleansHaveSixSpellingsEach() {
    assertEquals(Optional.of(true), GoText.bool("T"));
    assertEquals(Optional.of(false), GoText.bool("False"));
    assertEquals(Optional.empty(), GoText.bool("yes"));
  }

  @Test
  void numbersMayHaveASignAndABase() {
    assertEquals(-16, GoText.number("-0x10"));
    assertEquals(8, GoText.number("010"));
    assertEquals(8, GoText.number("0o10"));
    assertEquals(5, GoText.number("+0b101"));
    assertEquals(0, GoText.number("0"));
    assertEquals(Long.MIN_VALUE, GoText.number("-9223372036854775808"));
    for (String none : List.of("", "-", "08", "0x", "1.5", "--1", "0x-1", "9223372036854775808")) {
      assertThrows(NumberFormatException.class, () -> GoText.number(none), none);
    }
  }

  @Test
  void durationsAreReadAsTheyAreWritten() {
    for (String text : List.of("0s", "1ns", "1.5µs", "2.25ms", "2.5s", "1m3.2s", "1h0m2s")) {
      assertEquals(text, GoText.text(GoText.duration(text)));
    }
    assertEquals("10.000000001s", GoText.text(Duration.ofSeconds(10, 1)));
    assertEquals("100.05ms", GoText.text(Duration.ofNanos(100_050_000)));
    assertEquals("1m0s", GoText.text(Duration.ofMinutes(1)));
    assertEquals(Duration.ofMillis(-1500), GoText.duration("-1.5s"));
    assertEquals(Duration.ZERO, GoText.duration("0"));
    for (String none : List.of("", "5", "s", "1x", "1.2.3s")) {
      assertThrows(IllegalArgumentException.class, () -> GoText.duration(none), none);
    }
  }
}
