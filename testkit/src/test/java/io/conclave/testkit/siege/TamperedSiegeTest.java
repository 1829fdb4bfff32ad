package io.conclave.testkit.siege;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveCluster;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.TamperingRelay;
import io.conclave.testkit.wire.WrongResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Plants one false response between a real member and the siege's checking client. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class TamperedSiegeTest {
  enum Plant {
    WRONG_READ("a read after"),
    LOST_EVENT("a watch that awaits");

    final String finding;

    Plant(String finding) {
      this.finding = finding;
    }

    /** The first event passes, because it precedes the siege. */
    TamperingRelay relay() {
      return new TamperingRelay(
          switch (this) {
            case WRONG_READ -> TamperingRelay.wrongValue("quorum=true");
            case LOST_EVENT -> TamperingRelay.lostLine("stream=true", "prevNode");
          });
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("nightly")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "reads /proc")
  void oneFalseResponseFailsTheRun(Plant plant, @TempDir Path home) throws Exception {
    try (var relay = plant.relay()) {
      List<String> findings =
          new SiegeRun(
                  List.of(Mischief.SLOW_BODIES),
                  Duration.ofSeconds(3),
                  1,
                  List.of("-Xmx192m"),
                  ProcessCluster.PATIENCE,
                  home,
                  System.out::println,
                  relay::route)
              .run();
      assertTrue(
          findings.stream().anyMatch(found -> found.contains(plant.finding)), findings::toString);
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  @Tag("gate")
  void oneFalseResponseFailsTheClient(Plant plant) throws Exception {
    try (var cluster = ConclaveCluster.start(1);
        var relay = plant.relay();
        var client = new CheckingClient(relay.route(cluster.member(0).clientEndpoint()))) {
      var wrong =
          assertThrows(
              WrongResponse.class,
              () -> {
                while (!relay.hasTampered()) {
                  client.completeRound();
                }
              });
      assertTrue(relay.hasTampered() && wrong.toString().contains(plant.finding), wrong::toString);
    }
  }
}
