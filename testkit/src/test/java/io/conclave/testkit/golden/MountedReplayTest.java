package io.conclave.testkit.golden;

import static io.conclave.testkit.golden.ParallelReplays.RECORDINGS;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Replays the recordings of etcd against {@code RunningMember.route()} in Pekko's own server. */
@Tag("campaign")
class MountedReplayTest {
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

  @TestFactory
  Stream<DynamicTest> theMountedRouteRespondsAsEtcdDid() throws IOException {
    return ParallelReplays.start(NOT_REPLAYED, MountedReplayTest::replay);
  }

  private static ReplayResult replay(Path recording) throws Exception {
    var expected =
        ExpectedDifferences.read(RECORDINGS.resolve("expected-differences.txt"))
            .and(ExpectedDifferences.read(RECORDINGS.resolve("mounted-differences.txt")));
    try (ServerUnderTest server = new MountedServer(HOST.system())) {
      return new GoldenReplay(expected, Set.of("server"), Duration.ZERO)
          .replay(GoldenFile.read(recording), server);
    }
  }
}
