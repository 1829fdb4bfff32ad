package io.conclave.testkit.torture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveCluster;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.TamperingRelay;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
  /** A watcher leaves after a second of silence, so it might never read a later response. */
  private static final Duration PROMPTNESS = Duration.ofMillis(400);

  /**
   * Edits the first two lines of a watch, and sends them together with the head. A watcher may
   * leave before any later line, and then gets the true events on its next connection.
   */
  private record StartOfWatch(String inRequest, TamperingRelay.Edit edit)
      implements TamperingRelay.Edit {
    private static final Pattern TWO_LINES = Pattern.compile("(?s)(.*?\\}\n\r\n){2}");

    @Override
    public boolean needsMore(String request, String piece) {
      return isStart(request, piece) && !TWO_LINES.matcher(piece).lookingAt();
    }

    @Override
    public String apply(String request, String piece) {
      Matcher start = TWO_LINES.matcher(piece);
      return isStart(request, piece) && start.lookingAt()
          ? edit.apply(request, start.group()) + piece.substring(start.end())
          : piece;
    }

    private boolean isStart(String request, String piece) {
      return request.contains(inRequest) && piece.startsWith("HTTP/1.1 200");
    }
  }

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
            case LOST_V2_EVENT ->
                new StartOfWatch("stream=true", TamperingRelay.lostLine("", "action"));
            case LOST_V3_EVENT ->
                new StartOfWatch(
                    "start_revision",
                    (request, piece) -> piece.replaceFirst("\"events\"", "\"hidden\""));
          },
          PROMPTNESS);
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("nightly")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
  void oneFalseResponseFailsTheRun(Plant plant, @TempDir Path home) throws Exception {
    var plan =
        new TorturePlan(3, Duration.ofSeconds(45), List.of(), 200, 1, 0, 0, false, List.of());
    try (var relay = plant.relay()) {
      List<String> violations =
          new TortureRun(plan, home, line -> {}).run(relay::route).violations();
      assertTrue(relay.hasTampered(), "no response was falsified");
      assertFound(plant, violations);
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  @Tag("gate")
  void oneFalseResponseIsAViolation(Plant plant) throws Exception {
    assertFound(plant, runWorkloads(plant));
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
                    new V3Watches(urls, timeout, pace, 1, ledger, member -> 0));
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

  private static void assertFound(Plant plant, List<String> violations) {
    assertFalse(violations.isEmpty());
    assertTrue(
        violations.stream().allMatch(found -> found.contains(plant.violation)),
        violations::toString);
  }
}
