package io.conclave.ctl.time;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.zone.ZoneRules;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class LocalZoneTest {
  @ParameterizedTest
  @CsvSource({
    "GMT+3, -03, -03",
    "<+0530>-5:30, +05:30, +05:30",
    "'', Z, Z",
    ":Europe/Berlin, +01, +02",
    ":/usr/share/zoneinfo/America/New_York, -05, -04",
    "'CET-1CEST,M3.5.0,M10.5.0/3', +01, +02",
    "'AEST-10AEDT,M10.1.0,M4.1.0/3', +11, +10"
  })
  void theVariableIsReadAsByTheCLibrary(String variable, ZoneOffset january, ZoneOffset july) {
    ZoneRules rules = LocalZone.parse(variable, 2024).orElseThrow().getRules();
    assertEquals(january, rules.getOffset(Instant.parse("2024-01-15T00:00:00Z")));
    assertEquals(july, rules.getOffset(Instant.parse("2024-07-15T00:00:00Z")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"Europe/Berln", "/missing", "GMT+99", "AAA3BBB,M1.1.1,M2.2.2"})
  void otherValuesAreNotGuessed(String variable) {
    assertTrue(LocalZone.parse(variable, 2024).isEmpty());
  }
}
