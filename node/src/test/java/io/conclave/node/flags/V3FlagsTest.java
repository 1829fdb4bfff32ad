package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import io.conclave.net.http.HttpSettings;
import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.log.CapturedLog;
import io.conclave.settings.v3.V3Settings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class V3FlagsTest {
  private static final V3Settings DEFAULTS = HttpSettings.from(ConfigFactory.load()).v3Api();

  private final CapturedLog log = new CapturedLog();

  private V3Settings settings(Map<String, String> variables, String... flags) throws StartRefused {
    var start = (Request.Start) CommandLine.read(List.of(flags), variables, log.log());
    var given =
        ConfigFactory.parseMap(V3Flags.settings(start.values(), log.log()))
            .withoutPath("conclave.http.conventions-note");
    return HttpSettings.from(given.withFallback(ConfigFactory.load())).v3Api();
  }

  private V3Settings settings(String... flags) throws StartRefused {
    return settings(Map.of(), flags);
  }

  @Test
  void flagsAndVariablesBecomeSettings() throws StartRefused {
    var expected =
        new V3Settings(
            1024,
            100_000,
            Duration.ofSeconds(5),
            Duration.ofMinutes(1),
            false,
            true,
            false,
            "",
            true,
            "");
    assertEquals(
        expected,
        settings(
            "--max-txn-ops=1024",
            "--max-request-bytes=100000",
            "--watch-progress-notify-interval=5s",
            "--auth-token-ttl=60",
            "--metrics=extensive",
            "--enable-grpc-gateway=false"));
    assertEquals(List.of(), log.lines());
    assertEquals(
        expected,
        settings(
            Map.of(
                "ETCD_MAX_TXN_OPS", "1024",
                "ETCD_METRICS", "extensive",
                "ETCD_MAX_REQUEST_BYTES", "100000",
                "ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL", "5s",
                "ETCD_AUTH_TOKEN_TTL", "60",
                "ETCD_ENABLE_GRPC_GATEWAY", "false")));
  }

  @Test
  void theDefaultsInTheHelpAreThoseOfTheSettings() throws StartRefused {
    String[] flags =
        Stream.of(Flag.values())
            .filter(flag -> flag.section() == Flag.Section.V3 && !flag.defaultText().isEmpty())
            .map(flag -> "--" + flag.flagName() + "=" + flag.defaultText())
            .toArray(String[]::new);
    assertEquals(DEFAULTS, settings(flags));
  }

  @Test
  void theLogNamesTheFlagsThatHaveNoEffectWithoutV3() throws StartRefused {
    settings("--v3=off", "--max-txn-ops=1024");
    assertEquals(List.of("W | node: --max-txn-ops has no effect: --v3 is off"), log.lines());
  }

  @Test
  void onlyAnExplicitFlagAllowsARemovalThatCostsTheQuorum() throws StartRefused {
    assertEquals(
        List.of(true, false),
        List.of(
            settings().strictRemoval(), settings("--strict-reconfig-check=false").strictRemoval()));
  }

  @Test
  void aTimeOfZeroSelectsTheDefault() throws StartRefused {
    assertEquals(DEFAULTS, settings("--watch-progress-notify-interval=0", "--auth-token-ttl=0"));
  }

  @Test
  void valuesBeyondOurLimitsStartWithAWarning() throws StartRefused {
    V3Settings settings =
        settings(
            "--max-txn-ops=99999999999",
            "--max-request-bytes=33554432",
            "--watch-progress-notify-interval=1ms",
            "--auth-token-ttl=" + Long.MAX_VALUE);
    assertEquals(10 << 20, settings.requestBytesMax());
    assertEquals(Duration.ofMillis(100), settings.progressInterval());
    assertEquals(3, log.lines().stream().filter(line -> line.startsWith("W |")).count());
  }

  @Test
  void aMalformedIntervalIsWarnedOfAndTheCurrentNameWins() throws StartRefused {
    String flag = "--watch-progress-notify-interval";
    assertEquals(DEFAULTS, settings(flag + "=5"));
    assertEquals(1, log.lines().stream().filter(line -> line.startsWith("W |")).count());
    assertEquals(
        Duration.ofSeconds(5),
        settings(flag + "=5s", "--experimental-watch-progress-notify-interval=6s")
            .progressInterval());
  }

  @Test
  void theReportedVersionIsASetting() throws StartRefused {
    assertEquals("3.8.0", settings("--reported-version=3.8.0").reportedVersion());
  }
}
