package io.conclave.ctl.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Instant;
import java.time.ZonedDateTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class MomentTest {
  private static final ZonedDateTime NOW = ZonedDateTime.parse("2026-03-01T15:00:00+01:00");

  @ParameterizedTest
  @CsvSource({
    "2026-03-01T13:30:00Z, 2026-03-01T13:30:00Z",
    "2026-03-01t14:30:00.25+01:00, 2026-03-01T13:30:00.250Z",
    "2026-03-01 14:30, 2026-03-01T13:30:00Z",
    "2026-03-01, 2026-02-28T23:00:00Z",
    "9:05, 2026-03-01T08:05:00Z",
    "14:30:05, 2026-03-01T13:30:05Z",
    "10m, 2026-03-01T13:50:00Z",
    "1h30m ago, 2026-03-01T12:30:00Z",
    "-10m, 2026-03-01T13:50:00Z",
    "1d12h, 2026-02-28T02:00:00Z"
  })
  void timesAreParsedAndPrintedTimesAreAccepted(String text, Instant expected) {
    assertEquals(new Moment.Time(expected), Moment.parse(text, NOW));
    assertEquals(
        new Moment.Time(expected), Moment.parse(Moment.format(expected, NOW.getZone()), NOW));
  }

  @Test
  void aNumberIsARevision() {
    assertEquals(new Moment.Revision(2026), Moment.parse("2026", NOW));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "0",
        "-5",
        "99999999999999999999",
        "soon",
        "10x",
        "25:00",
        "2026-13-01",
        "16:00"
      })
  void otherTextAndTheFutureAreRefused(String text) {
    assertThrows(IllegalArgumentException.class, () -> Moment.parse(text, NOW));
  }
}
