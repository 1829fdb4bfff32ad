package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.conclave.net.http.HttpSettings;
import io.conclave.node.log.CapturedLog;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class AccessFlagsTest {
  private final CapturedLog log = new CapturedLog();

  private FlagValues values(String flags) throws StartRefused {
    List<String> words = flags.isEmpty() ? List.of() : List.of(flags.split(" "));
    return ((CommandLine.Request.Start) CommandLine.read(words, Map.of(), log.log())).values();
  }

  private HttpSettings settings(String flags) throws StartRefused {
    var given = ConfigFactory.parseMap(V3Flags.settings(values(flags), log.log()));
    return HttpSettings.from(given.withFallback(ConfigFactory.load()));
  }

  @ParameterizedTest
  @CsvSource({
    "'', true",
    "--enable-v2, true",
    "--v2-deprecation=not-yet, true",
    "--enable-v2=false, false",
    "--v2-deprecation=write-only, false"
  })
  void twoFlagsCloseV2(String flags, boolean open) throws StartRefused {
    assertEquals(open, settings(flags).access().v2());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--enable-v2=false --v3=off",
        "--enable-v2=true --v2-deprecation=gone",
        "--auth-token=jwt"
      })
  void aRestrictionThatCannotApplyIsRefused(String flags) {
    assertThrows(StartRefused.class, () -> settings(flags));
  }

  @Test
  void aProxyCannotCloseV2() throws StartRefused {
    FlagValues values = values("--proxy=on --enable-v2=false");
    assertThrows(StartRefused.class, () -> AccessFlags.checkForProxy(values, log.log()));
  }

  @ParameterizedTest
  @CsvSource({
    "'', 3600",
    "--enable-v2=false, 300",
    "--enable-v2=false --auth-token-ttl=0, 300",
    "--enable-v2=false --auth-token-ttl=7, 7"
  })
  void theDefaultLifetimeOfTokensFollowsTheConventions(String flags, int seconds)
      throws StartRefused {
    assertEquals(Duration.ofSeconds(seconds), settings(flags).v3Api().tokenTtl());
  }

  @ParameterizedTest
  @CsvSource({"4, 4, 0", "14, 14, 1", "3, 10, 1", "32, 10, 1"})
  void anUnusualCostGetsAWarning(int given, int used, int warnings) throws StartRefused {
    assertEquals(used, settings("--bcrypt-cost=" + given).access().bcryptCost());
    assertEquals(warnings, log.lines().size());
  }

  @Test
  void aWhitelistWithoutTheAdvertisedHostGetsAWarning() throws StartRefused {
    var hosts =
        settings("--host-whitelist=a,b --advertise-client-urls=http://a:1,http://c:1,https://d:1")
            .access()
            .hosts();
    assertTrue(hosts.allows("b:1"));
    assertEquals(1, log.lines().size());
    assertTrue(log.lines().getFirst().contains("lacks c:"), log.lines()::toString);
  }

  @Test
  void theWarningDurationSetsTheLogOfSlowRequests() throws StartRefused {
    assertEquals(
        Duration.ofMillis(300), settings("--warning-unary-request-duration=300ms").slowRequest());
  }
}
