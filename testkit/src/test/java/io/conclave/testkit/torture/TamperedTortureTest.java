package io.conclave.testkit.torture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveCluster;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.TamperingRelay;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Plants one false response between real members and the torture's clients. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class TamperedTortureTest {
  private static final int RUNS_MAX = 4;

  enum Plant {
    WRONG_V2_READ("is not linearizable"),
    LOST_V2_EVENT("missed by a watch"),
    WRONG_SERIALIZABLE_V3_READ("a read contradicts"),
    LOST_V3_EVENT("missed by a watch");

    final String violation;

    Plant(String violation) {
      this.violation = violation;
    }

    TamperingRelay relay() {
      return new TamperingRelay(
          switch (this) {
            case WRONG_V2_READ -> TamperingRelay.wrongValue("GET /v2/keys/torture/register");
            case WRONG_SERIALIZABLE_V3_READ -> TamperingRelay.wrongValue("serializable");
            case LOST_V2_EVENT -> TamperingRelay.lostLine("stream=true", "action");
            case LOST_V3_EVENT ->
                (request, piece) -> piece.replaceFirst("\"events\"", "\"hidden\"");
          });
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("nightly")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
  void oneFalseResponseFailsTheRun(Plant plant, @TempDir Path home) throws Exception {
    var plan =
        new TorturePlan(3, Duration.ofSeconds(15), List.of(), 200, 1, 0, 0, false, List.of());
    assertFound(
        plant,
        () -> {
          try (var relay = plant.relay()) {
            return new TortureRun(plan, Files.createTempDirectory(home, "run"), line -> {})
                .run(relay::route)
                .violations();
          }
        });
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void oneFalseResponseIsAViolation(Plant plant) throws Exception {
    assertFound(plant, () -> runWorkloads(plant));
  }

  private static List<String> runWorkloads(Plant plant) throws Exception {
    try (var cluster = ConclaveCluster.start(1);
        var relay = plant.relay()) {
      List<URI> urls = List.of(relay.route(cluster.member(0).clientEndpoint()));
      Duration timeout = ProcessCluster.PATIENCE;
      var pace = new Pace(30);
      var ledger = new V3Ledger();
      List<Workload> workloads =
          switch (plant) {
            case WRONG_V2_READ -> List.of(Registers.v2(urls, timeout, pace, 1));
            case LOST_V2_EVENT -> List.of(new Watches(urls, timeout, pace, 1));
            case WRONG_SERIALIZABLE_V3_READ, LOST_V3_EVENT ->
                List.of(
                    Registers.v3(urls, timeout, pace, 1, ledger),
                    new V3Watches(urls, timeout, pace, 1, ledger, member -> 0, member -> false));
          };
      try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
        try {
          workloads.forEach(workload -> workload.clients().forEach(threads::execute));
          Polling.await(() -> "a response to falsify", relay::hasTampered);
        } finally {
          pace.end();
          for (Workload workload : workloads) {
            assertEquals(Optional.empty(), workload.settle());
          }
        }
      }
      return workloads.getLast().violations();
    }
  }

  /**
   * A client may give up its connection just before the false response, and get the true one on the
   * next. Such a run has had nothing to find, so another takes its place.
   */
  private static void assertFound(Plant plant, Callable<List<String>> run) throws Exception {
    List<String> violations = new ArrayList<>();
    for (int runs = 0; runs < RUNS_MAX && violations.isEmpty(); runs++) {
      violations.addAll(run.call());
    }
    assertFalse(violations.isEmpty());
    assertTrue(
        violations.stream().allMatch(found -> found.contains(plant.violation)),
        violations::toString);
  }
}
