package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import io.conclave.keyspace.KeySpaceSettings;
import io.conclave.node.log.StartupLog;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.InstantSource;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StorageFlagsTest {
  @ParameterizedTest
  @CsvSource({
    "periodic, 72, Periodic[millis=259200000]",
    "periodic, 1h30m, Periodic[millis=5400000]",
    "periodic, 999999999999, Periodic[millis=3153600000000]",
    "periodic, 0, Unlimited[]",
    "periodic, 3d, Periodic[millis=259200000]",
    "periodic, 3 moons, Unlimited[]",
    "periodic, -5m, Unlimited[]",
    "revision, 1000, Revisions[count=1000]",
    "revision, 5m, Unlimited[]"
  })
  void theRetentionHasTheSyntaxOfEtcd(String mode, String retention, String expected) {
    var values =
        new FlagValues(
            Map.of(Flag.AUTO_COMPACTION_MODE, mode, Flag.AUTO_COMPACTION_RETENTION, retention));
    var log =
        new StartupLog(new PrintStream(OutputStream.nullOutputStream()), InstantSource.system());
    var config =
        ConfigFactory.parseMap(StorageFlags.settings(values, log))
            .withFallback(ConfigFactory.defaultReference());
    assertEquals(expected, KeySpaceSettings.from(config).compaction().retention().toString());
  }
}
