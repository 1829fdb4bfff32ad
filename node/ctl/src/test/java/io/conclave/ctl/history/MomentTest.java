package io.conclave.ctl.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.time.LocalZone;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class MomentTest {
  private static final ZonedDateTime NOW =
      ZonedDateTime.parse("2026-03-01T15:00:00+01:00[Europe/Berlin]");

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
    "now, 2026-03-01T14:00:00Z",
    "yesterday 14:30, 2026-02-28T13:30:00Z",
    "10 minutes ago, 2026-03-01T13:50:00Z",
    "1 hour 5 min ago, 2026-03-01T12:55:00Z",
    "a week ago, 2026-02-22T14:00:00Z",
    "2026-3-1 9:30, 2026-03-01T08:30:00Z",
    "2026-03-01 9:30 UTC, 2026-03-01T09:30:00Z",
    "2026-03-01 09:30:00 +0200, 2026-03-01T07:30:00Z",
    "9:30 Asia/Tokyo, 2026-03-01T00:30:00Z",
    "20260301T093000.250Z, 2026-03-01T09:30:00.250Z",
    "-10m, 2026-03-01T13:50:00Z",
    "1d12h, 2026-02-28T02:00:00Z"
  })
  void timesAreParsedAndPrintedTimesAreAccepted(String text, Instant expected) {
    assertEquals(new Moment.Time(expected), parse(text, false));
    assertEquals(
        new Moment.Time(expected), parse(LocalZone.format(expected, NOW.getZone()), false));
  }

  @ParameterizedTest
  @CsvSource({
    "14:31:07, 2026-03-01T13:31:07.999Z",
    "14:31:07.2, 2026-03-01T13:31:07.299Z",
    "14:31:07.250, 2026-03-01T13:31:07.250Z",
    "15:00, 2026-03-01T14:00:59.999Z",
    "2025-10-26, 2025-10-26T22:59:59.999Z",
    "10m, 2026-03-01T13:50:00Z"
  })
  void anEndIncludesTheTypedUnit(String text, Instant expected) {
    assertEquals(new Moment.Time(expected), parse(text, true));
  }

  @ParameterizedTest
  @ValueSource(strings = {"2025-10-26T02:30", "2025-03-30T02:30"})
  void aRepeatedOrSkippedHourIsRefusedWithItsCandidates(String text) {
    String message =
        assertThrows(IllegalArgumentException.class, () -> parse(text, false)).toString();
    assertTrue(message.contains(text + "+01:00") && message.contains(text + "+02:00"), message);
  }

  private static Moment parse(String text, boolean isEnd) {
    return Moment.parse(text, NOW.toInstant(), Optional.of(NOW.getZone()), isEnd);
  }

  @Test
  void aNumberIsARevision() {
    assertEquals(new Moment.Revision(2026), parse("2026", false));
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
        "3 months ago",
        "1M",
        "UTC",
        "-10",
        "25:00",
        "2026-13-01",
        "16:00"
      })
  void otherTextAndTheFutureAreRefused(String text) {
    assertThrows(IllegalArgumentException.class, () -> parse(text, false));
  }
}
