package io.conclave.testkit.golden;

import static io.conclave.testkit.golden.ParallelReplays.RECORDINGS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.ReplayedMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Replays every recording of etcd 2.3.8. System properties: {@code conclave.replay.only} is a
 * pattern for the names of the recordings, {@code conclave.command} replays against another
 * program, with headers that are not compared in {@code conclave.replay.ignored} and its own list
 * of differences in {@code conclave.replay.expected}.
 */
@Tag("slow")
@Order(1)
@Tag("gate")
class GoldenReplayTest {
  private static final Pattern SHORT_TTL = Pattern.compile("ttl=\\d\\b");

  /**
   * A process may still be starting up when it first responds. The recorded TTLs include that time,
   * whereas ours exclude time without a leader.
   */
  private static final Duration SETTLE_PROCESS = Duration.ofMillis(600);

  private final boolean other = !System.getProperty("conclave.command", "").isEmpty();

  @TestFactory
  Stream<DynamicTest> recordings() throws IOException {
    ExpectedDifferences expected = expected();
    return ParallelReplays.start(Set.of(), path -> replay(path, expected));
  }

  /** TLS does not change the responses. */
  @Test
  @ResourceLock(Certificates.DEFAULT_CONTEXT)
  @Needs(Program.ANY_OPENSSL)
  void overTlsTheSame(@TempDir Path home) throws Exception {
    Certificates certificates = Certificates.generate(home);
    certificates.use();
    try (ServerUnderTest server = new InProcessServer(certificates)) {
      GoldenFile file = GoldenFile.read(RECORDINGS.resolve("e09-all-codes.jsonl"));
      var replay = new GoldenReplay(expected(), ignored(), Duration.ZERO);
      ReplayResult result = replay.replay(file, server);
      assertEquals(List.of(), result.mismatches(), result::describe);
    }
  }

  /**
   * The member runs in this JVM, where its TTLs advance only with the steps of the recording. A
   * recording that restarts the member gets a process, unless it waits for a key to expire.
   */
  private ReplayResult replay(Path path, ExpectedDifferences expected) throws Exception {
    GoldenFile file = GoldenFile.read(path);
    boolean process = other || file.restarts() && !SHORT_TTL.matcher(Files.readString(path)).find();
    Duration settle = process ? SETTLE_PROCESS : Duration.ZERO;
    try (ServerUnderTest server =
        process ? ReplayedMember.create(LaunchCommand.member()) : new InProcessServer()) {
      return new GoldenReplay(expected, ignored(), settle).replay(file, server);
    }
  }

  private static ExpectedDifferences expected() throws IOException {
    String ours = RECORDINGS.resolve("expected-differences.txt").toString();
    return ExpectedDifferences.read(Path.of(System.getProperty("conclave.replay.expected", ours)));
  }

  private static Set<String> ignored() {
    return Stream.of(System.getProperty("conclave.replay.ignored", "").split(","))
        .filter(name -> !name.isEmpty())
        .collect(Collectors.toSet());
  }
}
