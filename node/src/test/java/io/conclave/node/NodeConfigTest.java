package io.conclave.node;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.conclave.settings.InvalidSettings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class NodeConfigTest {
  private final Config ours = NodeConfig.ofServer();

  private List<String> problems(String overridden) {
    Config other = ConfigFactory.parseString(overridden).withFallback(ours);
    return List.of(
        assertThrows(InvalidSettings.class, () -> NodeConfig.check(other))
            .getMessage()
            .split("; "));
  }

  @Test
  void aSettingThatAFlagReplacesCausesAWarning() {
    Config files =
        ConfigFactory.parseString(
                "conclave.raft { election-timeout = 5s, heartbeat-interval = 0.1s }")
            .withFallback(ours);
    Config effective = ConfigFactory.parseString("conclave.http.ui = off").withFallback(ours);
    List<String> warnings = new ArrayList<>();
    NodeConfig.warn(files, effective, warnings::add);
    assertEquals(
        List.of(
            "the setting conclave.raft.election-timeout has no effect: use --election-timeout,"
                + " which sets it to \"1000 ms\""),
        warnings);
  }

  @Test
  void oursAreFine() {
    NodeConfig.check(ours);
  }

  @Test
  void onlyTheServerEndsTheJvmAfterAFatalError() {
    Config embedded = NodeConfig.ofEmbedded(ConfigFactory.load());
    NodeConfig.check(embedded);
    assertTrue(ours.getBoolean("pekko.jvm-exit-on-fatal-error"));
    assertFalse(embedded.getBoolean("pekko.jvm-exit-on-fatal-error"));
    assertEquals(ours.getConfig("conclave"), embedded.getConfig("conclave"));
  }

  @Test
  void theSameValueMayBeSpelledOtherwise() {
    assertDoesNotThrow(() ->
        NodeConfig.check(
            ConfigFactory.parseString(
                    """
                    pekko.remote.artery.advanced.handshake-retry-interval = 0.2s
                    pekko.remote.artery.advanced.maximum-frame-size = 262144
                    pekko.actor.allow-java-serialization = false
                    """)
                .withFallback(ours)));
  }

  @Test
  void everyOtherValueIsReported() {
    assertEquals(
        List.of(
            "conclave.persistence.journal.replay-filter.mode must be \"fail\", is \"off\"",
            "pekko.remote.artery.advanced.inbound-max-restarts must be 1000000, is 5",
            "pekko.remote.artery.untrusted-mode must be \"on\", is \"off\""),
        problems(
            """
            pekko.remote.artery.advanced.inbound-max-restarts = 5
            pekko.remote.artery.untrusted-mode = off
            conclave.persistence.journal.replay-filter.mode = off
            """));
    assertEquals(
        List.of("pekko.remote.artery.advanced.tcp-magic must be [\"\\u0001cv1\"], is []"),
        problems("pekko.remote.artery.advanced.tcp-magic = []"));
    assertEquals(1, problems("pekko.cluster.downing-provider-class = some.Provider").size());
  }
}
