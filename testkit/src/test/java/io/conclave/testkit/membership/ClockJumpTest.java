package io.conclave.testkit.membership;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import io.conclave.json.JsonMappers;
import io.conclave.testkit.commands.Etcdctl;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.ObjectMapper;

/**
 * Tests a member whose clock is set to another hour, which libfaketime simulates for one process.
 */
@Tag("campaign")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class ClockJumpTest {
  private static final ObjectMapper JSON = JsonMappers.create();
  private static final int SHORT_SECONDS = 10;
  private static final int LONG_SECONDS = 1_000;

  @TempDir private Path home;

  @Test
  void keysLiveAsLongAsWasSaid() throws Exception {
    Path clock = Files.writeString(home.resolve("clock"), "+0");
    Map<String, String> faked =
        Map.of(
            "LD_PRELOAD",
            library().toString(),
            "FAKETIME_TIMESTAMP_FILE",
            clock.toString(),
            "FAKETIME_NO_CACHE",
            "1",
            "FAKETIME_DONT_FAKE_MONOTONIC",
            "1",
            "FAKETIME_FORCE_MONOTONIC_FIX",
            "0");
    try (MemberProcess member = MemberProcess.prepare(LaunchCommand.member(), faked, "one", home)) {
      member.start(List.of());
      member.awaitReady();
      Keys keys = Keys.of(member);
      long begun = System.nanoTime();
      keys.set("short", "1&ttl=" + SHORT_SECONDS);
      keys.set("long", "1&ttl=" + LONG_SECONDS);

      Files.writeString(clock, "+1h");
      awaitDiagnosis(member, " s ahead of this machine's");
      assertTrue(ttl(member, "long") > LONG_SECONDS / 2);
      Files.writeString(clock, "-1h");
      awaitDiagnosis(member, " s behind this machine's");
      member.kill();
      member.start(List.of());
      member.awaitReady();
      int left = ttl(member, "long");
      assertTrue(left > LONG_SECONDS / 2 && left <= LONG_SECONDS, "left: " + left);
      while (keys.holds("short", "1")) {
        Thread.sleep(20);
      }
      long seconds = (System.nanoTime() - begun) / 1_000_000_000;
      assertTrue(seconds >= SHORT_SECONDS - 1, "gone after " + seconds + " s");
    }
  }

  private static Path library() throws IOException {
    try (DirectoryStream<Path> systems =
        Files.newDirectoryStream(Path.of("/usr/lib"), "*-linux-gnu")) {
      for (Path system : systems) {
        Path library = system.resolve("faketime/libfaketimeMT.so.1");
        if (Files.exists(library)) {
          return library;
        }
      }
    }
    return abort("The test needs libfaketime. Install Debian's faketime.");
  }

  private static int ttl(MemberProcess member, String key) throws IOException {
    return JSON.readTree(ProcessCluster.ask(member, "/v2/keys/" + key)).at("/node/ttl").asInt();
  }

  /**
   * Waits for the diagnosis, because the server updates the date of its responses only once a
   * second.
   */
  private static void awaitDiagnosis(MemberProcess member, String words) throws Exception {
    List<String> doctor = List.of("--endpoints", member.clientUrl().toString(), "doctor");
    Deadline.after(ProcessCluster.PATIENCE)
        .await(words, () -> Etcdctl.printed(Map.of(), doctor).output().contains(words));
  }
}
