package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.node.log.CapturedLog;
import io.conclave.node.log.LogFile.Rotation;
import io.conclave.node.log.LogFormat;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class LogFlagsTest {
  private final CapturedLog log = new CapturedLog();

  private FlagValues values(String flags) throws StartRefused {
    List<String> words = flags.isEmpty() ? List.of() : List.of(flags.split(" "));
    return ((CommandLine.Request.Start) CommandLine.read(words, Map.of(), log.log())).values();
  }

  @ParameterizedTest
  @CsvSource({
    "'', ETCD",
    "--log-format=json, JSON",
    "--log-format=console, CONSOLE",
    "--logger=zap, ZAP",
    "--logger=zap --log-format=json, ZAP",
    "--logger=zap --log-format=etcd, ETCD",
    "--enable-v2=false, ZAP",
    "--enable-v2=false --log-format=json, ZAP",
    "--enable-v2=false --logger=capnslog, ETCD"
  })
  void theFormatFollowsFlagsAndConventions(String flags, LogFormat format) throws StartRefused {
    assertEquals(format, LogFlags.format(values(flags)));
  }

  @ParameterizedTest
  @CsvSource({
    "'', I",
    "--log-level=warn, W",
    "--log-level=fatal, E",
    "--log-level=error --debug, D"
  })
  void debugWinsOverTheLevel(String flags, char level) throws StartRefused {
    assertEquals(level, LogFlags.level(values(flags)));
  }

  private Rotation rotation(String json) throws StartRefused {
    String flags = "--enable-log-rotation --log-rotation-config-json=" + json.replace('\'', '"');
    return LogFlags.rotation(values(flags), log.log()).orElseThrow();
  }

  @Test
  void theRotationHasEtcdsKeys() throws StartRefused {
    assertEquals(
        new Rotation(2 << 20, Duration.ofDays(3), 4, true, true),
        rotation("{'MaxSize':2,'maxage':3,'maxbackups':4,'localtime':true,'compress':true}"));
    assertEquals(List.of(), log.lines());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"{", "[]", "{'maxsize':'1'}", "{'maxage':-1}", "{'compress':1}", "{'size':1}"})
  void aBadRotationKeepsTheDefaultsWithAWarning(String json) throws StartRefused {
    assertEquals(new Rotation(100 << 20, Duration.ZERO, 0, false, false), rotation(json));
    assertEquals(1, log.lines().size(), log.lines()::toString);
  }
}
