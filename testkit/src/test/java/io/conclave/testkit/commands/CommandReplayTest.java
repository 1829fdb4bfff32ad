package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.conclave.testkit.commands.CommandReplay.Members;
import io.conclave.testkit.golden.ExpectedDifferences;
import io.conclave.testkit.golden.IndexOffsets;
import io.conclave.testkit.golden.ReplayResult;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.Readiness;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that our command line has the output and exit status of etcdctl 2.3.8, except for the
 * listed differences. The system property {@code conclave.replay.only} is a pattern for the names
 * of the recordings.
 */
@Tag("campaign")
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs GNU's env")
@Tag("ecosystem")
class CommandReplayTest {
  private static final Path RECORDINGS = Path.of("src/test/resources/golden/cli");
  private static final Pattern ONLY =
      Pattern.compile(System.getProperty("conclave.replay.only", ".*"));

  /**
   * Recordings that need their own members, because they change members or state other than keys.
   */
  private static final Set<String> ALONE =
      Set.of(
          "ctl-auth",
          "ctl-backup",
          "ctl-health-one",
          "ctl-health-three",
          "ctl-member",
          "ctl-member-one",
          "ctl-prompt",
          "ctl-role",
          "ctl-timeout",
          "ctl-user");

  /** A recording is replayed again only if the step that differed was late. */
  private static final int ATTEMPTS_IN_TIME = 3;

  private static final Pattern MEMBER =
      Pattern.compile("\"id\":\"([0-9a-f]+)\",\"name\":\"([^\"]*)\"");
  private static final Pattern KEY = Pattern.compile("\"key\":\"([^\"]*)\"");

  @TempDir private static Path home;
  private static MemberProcess shared;

  @BeforeAll
  static void startMember() throws Exception {
    shared = MemberProcess.prepare(LaunchCommand.member(), "m1", home);
    shared.start(List.of());
    shared.awaitReady();
  }

  @AfterAll
  static void stopMember() {
    shared.close();
  }

  @TestFactory
  Stream<DynamicTest> recordings() throws IOException {
    var expected = ExpectedDifferences.read(RECORDINGS.resolve("expected-differences.txt"));
    List<DynamicTest> tests = new ArrayList<>();
    try (Stream<Path> files = Files.list(RECORDINGS)) {
      for (Path file : files.filter(path -> path.toString().endsWith(".jsonl")).sorted().toList()) {
        CommandRecording recording = CommandRecording.read(file);
        if (ONLY.matcher(recording.scenario()).matches()) {
          tests.add(
              DynamicTest.dynamicTest(recording.scenario(), () -> replay(recording, expected)));
        }
      }
    }
    return tests.stream();
  }

  private static void replay(CommandRecording recording, ExpectedDifferences expected)
      throws Exception {
    assumeTrue(
        Files.exists(Path.of("../node/ctl/target/jdk.properties")),
        "node is not packaged, and the launcher would start a build within this one");
    Replayed replayed = replayOnce(recording, expected);
    for (int i = 1; i < ATTEMPTS_IN_TIME && replayed.differsByDelay(); i++) {
      System.out.println(
          "replayed again, because a step was late: " + replayed.result().describe());
      replayed = replayOnce(recording, expected);
    }
    assertEquals(List.of(), replayed.result().mismatches(), replayed.result()::describe);
  }

  private record Replayed(ReplayResult result, boolean differsByDelay) {}

  private static Replayed replayOnce(CommandRecording recording, ExpectedDifferences expected)
      throws Exception {
    Path own = Files.createTempDirectory(home, recording.scenario()).toRealPath();
    if (recording.servers() <= 1 && !ALONE.contains(recording.scenario())) {
      removeAllKeys();
      var members = new OneForAll(List.of(shared.clientUrl()));
      return replay(recording, expected, members, List.of(shared.peerUrl()), own);
    }
    try (var members = Processes.start(recording.servers(), own)) {
      List<URI> peers = members.all().stream().map(MemberProcess::peerUrl).toList();
      return replay(recording, expected, members, peers, own);
    }
  }

  private static Replayed replay(
      CommandRecording recording,
      ExpectedDifferences expected,
      Members members,
      List<URI> peerUrls,
      Path own)
      throws Exception {
    URI first = members.clientUrls().getFirst();
    long start =
        recording.servers() == 0
            ? 0
            : Readiness.await(first, Duration.ZERO, ProcessCluster.PATIENCE, () -> {});
    Map<String, String> ids = new HashMap<>();
    MEMBER
        .matcher(ask(first, "/v2/members"))
        .results()
        .forEach(member -> ids.put(member.group(1), member.group(2)));
    var placeholders =
        new CommandPlaceholders(own, members.clientUrls(), peerUrls, ids, new IndexOffsets(start));
    members.dataDirectory().ifPresent(path -> placeholders.name("<dataDir>", path));
    try (var replay = new CommandReplay(recording, members, own, placeholders)) {
      ReplayResult result = replay.replay(expected);
      return new Replayed(result, !result.mismatches().isEmpty() && replay.wasLate());
    }
  }

  private static void removeAllKeys() throws IOException {
    List<String> keys =
        KEY.matcher(ask(shared.clientUrl(), "/v2/keys"))
            .results()
            .map(key -> key.group(1))
            .collect(Collectors.toList());
    for (String key : keys) {
      String target = "/v2/keys" + key.replace(" ", "%20") + "?recursive=true";
      WireConnection.exchange(
          shared.clientUrl(), WireRequest.form("DELETE", target, ""), ProcessCluster.PATIENCE);
    }
  }

  private static String ask(URI url, String target) throws IOException {
    return WireConnection.exchange(url, WireRequest.get(target), ProcessCluster.PATIENCE)
        .body()
        .utf8();
  }

  private record OneForAll(List<URI> clientUrls) implements Members {
    @Override
    public void control(int number, String what) {
      throw new UnsupportedOperationException("others need this member, too");
    }
  }

  /** Members {@code m1} and so on, for one recording. */
  private record Processes(List<MemberProcess> all) implements Members, AutoCloseable {
    static Processes start(int count, Path own) throws Exception {
      List<MemberProcess> all = new ArrayList<>();
      for (int i = 1; i <= count; i++) {
        Path directory = Files.createDirectory(own.resolve("m" + i));
        all.add(MemberProcess.prepare(LaunchCommand.member(), "m" + i, directory));
      }
      var members = new Processes(all);
      for (MemberProcess member : all) {
        members.start(member);
      }
      members.awaitReady(all);
      return members;
    }

    private void start(MemberProcess member) throws IOException {
      member.start(
          List.of("--initial-cluster", ProcessCluster.initialCluster(all), "--bcrypt-cost=4"));
    }

    private void awaitReady(List<MemberProcess> some)
        throws TimeoutException, InterruptedException {
      for (MemberProcess member : some) {
        member.awaitReady();
      }
    }

    @Override
    public Optional<Path> dataDirectory() {
      return all.stream().map(MemberProcess::dataDirectory).findFirst();
    }

    @Override
    public List<URI> clientUrls() {
      return all.stream().map(MemberProcess::clientUrl).toList();
    }

    /**
     * Two restarted members may need each other for a quorum, so waiting for one waits for both.
     */
    @Override
    public void control(int number, String what) throws Exception {
      MemberProcess member = all.get(number - 1);
      switch (what) {
        case "KILL" -> member.kill();
        case "TERM" -> member.terminate();
        case "start" -> {
          start(member);
          member.awaitReady();
        }
        default -> throw new IllegalArgumentException(what);
      }
    }

    @Override
    public void close() {
      all.forEach(MemberProcess::close);
    }
  }
}
