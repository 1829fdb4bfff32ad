package io.conclave.testkit.golden;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Replays the recordings of etcd against {@code RunningMember.route()} in Pekko's own server. */
@Tag("campaign")
class MountedReplayTest {
  private static final Path RECORDINGS = Path.of("src/test/resources/golden");

  private static final Set<String> NOT_REPLAYED =
      Set.of(
          // These are about paths that are not mounted.
          "c07-log-level",
          "c11-pprof",
          // Pekko's parser changes or refuses their malformed paths and Content-Type headers.
          "c02-members-errors",
          "e04-forms",
          "e06-paths",
          // These restart the member.
          "a08-restart",
          "r01-restart",
          "r02-snapshot-restart");

  private static final ActorTestKit HOST =
      ActorTestKit.create(
          "host",
          ConfigFactory.parseString(
              """
              pekko.loglevel = OFF
              pekko.http.server.raw-request-uri-header = on
              pekko.http.server.parsing {
                uri-parsing-mode = relaxed
                max-uri-length = 2m
                max-content-length = 32m
              }
              """));

  @AfterAll
  static void stopHost() {
    HOST.shutdownTestKit();
  }

  static List<String> recordings() throws IOException {
    try (Stream<Path> files = Files.list(RECORDINGS)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".jsonl"))
          .map(name -> name.replace(".jsonl", ""))
          .filter(name -> name.matches(System.getProperty("conclave.replay.only", ".*")))
          .filter(name -> !NOT_REPLAYED.contains(name))
          .sorted()
          .toList();
    }
  }

  @ParameterizedTest
  @MethodSource("recordings")
  void theMountedRouteRespondsAsEtcdDid(String recording) throws Exception {
    var expected =
        ExpectedDifferences.read(RECORDINGS.resolve("expected-differences.txt"))
            .and(ExpectedDifferences.read(RECORDINGS.resolve("mounted-differences.txt")));
    try (ServerUnderTest server = new MountedServer(HOST.system())) {
      ReplayResult result =
          new GoldenReplay(expected, Set.of("server"), Duration.ZERO)
              .replay(GoldenFile.read(RECORDINGS.resolve(recording + ".jsonl")), server);
      assertEquals(List.of(), result.mismatches(), result::describe);
    }
  }
}
