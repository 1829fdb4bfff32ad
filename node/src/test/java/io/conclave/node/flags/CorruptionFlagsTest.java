package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import io.conclave.member.RaftSettings;
import io.conclave.member.agreement.CheckSchedule;
import io.conclave.node.log.StartupLog;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.InstantSource;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CorruptionFlagsTest {
  private static final long SECOND = 1_000_000_000;

  @ParameterizedTest
  @CsvSource({
    "FEATURE_GATES, AllAlpha=false, BACKGROUND, 300, 0",
    "FEATURE_GATES, InitialCorruptCheck=true, WAIT, 300, 0",
    "FEATURE_GATES, InitialCorruptCheck=false, OFF, 300, 0",
    "FEATURE_GATES, CompactHashCheck=true, BACKGROUND, 300, 60",
    "EXPERIMENTAL_INITIAL_CORRUPT_CHECK, true, WAIT, 300, 0",
    "EXPERIMENTAL_COMPACT_HASH_CHECK_ENABLED, true, BACKGROUND, 300, 60",
    "CORRUPT_CHECK_TIME, 2h, BACKGROUND, 7200, 0",
    "CORRUPT_CHECK_TIME, 0s, BACKGROUND, 0, 0"
  })
  void theFlagsSetTheSchedule(
      Flag flag, String value, CheckSchedule.AtStart atStart, long seconds, long afterCompaction) {
    var log =
        new StartupLog(new PrintStream(OutputStream.nullOutputStream()), InstantSource.system());
    var config =
        ConfigFactory.parseMap(CorruptionFlags.settings(new FlagValues(Map.of(flag, value)), log))
            .withFallback(ConfigFactory.defaultReference());
    assertEquals(
        new CheckSchedule(atStart, seconds * SECOND, afterCompaction * SECOND),
        RaftSettings.from(config).checks());
  }
}
