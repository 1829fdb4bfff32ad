package io.conclave.testkit.flags;

import static io.conclave.testkit.flags.FlaggedMember.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.grpc.AuthRoleAddRequest;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** The flags and the file of the access log, with a real member. */
@Tag("campaign")
@Timeout(600)
final class AccessLogFileTest {
  private static final String LOST = "conclave_access_log_lost_lines_total";

  @TempDir private Path home;
  private MemberProcess member;

  @BeforeEach
  void prepare() throws IOException {
    member = MemberProcess.prepare(LaunchCommand.member(), "one", home);
  }

  @AfterEach
  void stop() {
    member.close();
  }

  private GrpcClient start(String... flags) throws Exception {
    member.start(List.of(flags));
    member.awaitReady();
    return new GrpcClient(member.clientUrl().getPort());
  }

  private static void put(GrpcClient client, String key) throws IOException {
    client.call(KvService.PUT, new PutRequest().key(key));
  }

  @Test
  void theLevelAndThePrefixesChooseTheLines() throws Exception {
    Path file = home.resolve("access");
    try (var client =
        start(
            "--access-log=" + file, "--access-log-level=writes", "--access-log-prefixes=/a/,/c/")) {
      put(client, "/b/1");
      client.call(AuthService.ROLE_ADD, new AuthRoleAddRequest().name("r"));
      put(client, "/c/1");
      client.call(KvService.RANGE, new RangeRequest().key("/c/1"));
      client.call(KvService.DELETE_RANGE, new DeleteRangeRequest().key("/").rangeEnd("/a/"));
      client.call(KvService.DELETE_RANGE, new DeleteRangeRequest().key("/").rangeEnd("/b"));
    }
    member.terminate();
    assertEquals(
        List.of(List.of(), List.of("put /c/1"), List.of("delete /../b")),
        new AccessLines(file).all().stream().map(AccessLines::keys).toList());
    assertEquals("r", new AccessLines(file).all().getFirst().path("role").asString());
  }

  @Test
  void theLogFollowsLogrotateAndItsOwnRotation() throws Exception {
    Path file = Files.createDirectory(home.resolve("logs")).resolve("access.log");
    try (var client =
        start(
            "--access-log=" + file,
            "--enable-log-rotation",
            "--log-rotation-config-json={\"maxsize\":1}")) {
      put(client, "/first");
      new AccessLines(file).skipThrough(KvService.PUT.path());
      Files.move(file, home.resolve("rotated"));
      Files.write(file, new byte[0]);
      put(client, "/second");
      JsonNode line = new AccessLines(file).next(KvService.PUT.path(), "ok");
      assertEquals(List.of("put /second"), AccessLines.keys(line));
      for (int i = 0; i < 99; i++) {
        put(client, "/" + "k".repeat(30_000));
      }
    }
    member.terminate();
    int lines = 0;
    try (Stream<Path> files = Files.list(home.resolve("logs"))) {
      for (Path each : files.toList()) {
        assertTrue(Files.size(each) <= 1 << 20);
        lines += new AccessLines(each).all().size();
      }
    }
    assertEquals(100, lines);
  }

  private long lost() {
    Matcher metric =
        Pattern.compile("\n" + LOST + " (\\d+)").matcher(ProcessCluster.ask(member, "/metrics"));
    assertTrue(metric.find());
    return Long.parseLong(metric.group(1));
  }

  /** A pipe without a reader blocks as a hung disk does. */
  @Test
  void aBlockedFileDelaysNoRequestAndItsLostLinesAreCounted() throws Exception {
    Path pipe = home.resolve("pipe");
    assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
    try (var client = start("--access-log=" + pipe)) {
      while (lost() == 0) {
        for (int i = 0; i < 100; i++) {
          client.call(KvService.RANGE, new RangeRequest().key("k".repeat(30_000)));
        }
      }
      await("a warning", () -> member.log().contains("the access log has lost lines"));
      try (Stream<String> lines = Files.lines(pipe)) {
        assertTrue(lines.anyMatch(line -> line.contains("\"lost\":")));
      }
    }
  }

  @Test
  void bothLogsCanShareAFileThatIsNotRotated() throws Exception {
    Path file = home.resolve("both");
    try (var client = start("--access-log=" + file, "--log-outputs=stderr," + file)) {
      put(client, "/shared");
    }
    member.terminate();
    String lines = Files.readString(file);
    assertTrue(
        lines.contains("\"key\":\"/shared\"") && lines.contains("this member follows"), lines);

    member.start(List.of("--access-log=" + file, "--log-outputs=" + file, "--enable-log-rotation"));
    assertEquals(1, member.awaitExit(ProcessCluster.PATIENCE).orElseThrow());
    assertTrue(member.log().contains("must name different files"), member::log);
  }

  /** The script runs the member, and passes both its outputs on to the file {@code $0}. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "exec \"$@\" >\"$0\" 2>&1",
        "exec \"$@\" >\"$0\" 2>\"$0\"",
        "exec \"$@\" \"--access-log=$0\" >\"$0\" 2>&1",
        "exec \"$@\" \"--log-outputs=$0\" >\"$0\"",
        "mkfifo \"$0.pipe\"; (while IFS= read -r line; do printf '%s\\n"
            + "' \"$line\"; done <\"$0.pipe\" >\"$0\") & exec \"$@\" >\"$0.pipe\" 2>&1",
        // The option of dd makes the pipe non-blocking for all of its writers.
        "mkfifo \"$0.pipe\"; (while IFS= read -r line; do printf '%s\n"
            + "' \"$line\"; done <\"$0.pipe\" >\"$0\") & exec >\"$0.pipe\" 2>&1;"
            + " dd if=/dev/null oflag=nonblock 2>/dev/null; exec \"$@\""
      })
  void aStandardOutputThatBothLogsShareGetsWholeLines(String script) throws Exception {
    Path file = home.resolve("output");
    member.close();
    member =
        MemberProcess.prepare(
            LaunchCommand.member().under(List.of("sh", "-c", script, file.toString())),
            "two",
            home);
    try (var client = start("--access-log=stdout")) {
      for (int i = 0; i < 50; i++) {
        put(client, "/" + "k".repeat(20_000));
        client.call(AuthService.ROLE_ADD, new AuthRoleAddRequest().name("r" + i));
      }
    }
    member.terminate();
    var whole = Pattern.compile("\\{\"time[^{]*\\{\"op\":\"put\",\"key\":\"/k{20000}\"}[^{]*}");
    await(
        "50 whole lines",
        () -> Files.readAllLines(file).stream().filter(whole.asMatchPredicate()).count() == 50);
    List<String> lines = Files.readAllLines(file);
    assertEquals(50, lines.stream().filter(line -> line.matches("[0-9].* auth: .*role.*")).count());
  }

  /** The variable makes the file stand for the journal's socket. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void eachLineForTheJournalHasAPriorityAndFitsAnEntry() throws Exception {
    Path file = Files.createFile(home.resolve("journal"));
    String script = "export JOURNAL_STREAM=$(stat -c %d:%i \"$0\"); exec \"$@\" >\"$0\"";
    member.close();
    List<String> redirect = List.of("sh", "-c", script, file.toString());
    member = MemberProcess.prepare(LaunchCommand.member().under(redirect), "two", home);
    try (var client = start("--access-log=stdout", "--access-log-level=writes")) {
      put(client, "/short");
      put(client, "/" + "\t".repeat(10_000)); // A tab takes six characters.
    }
    member.terminate();
    List<String> lines = Files.readAllLines(file);
    assertEquals(3, lines.size());
    assertTrue(lines.stream().allMatch(line -> line.startsWith("<6>") && line.length() < 48 << 10));
  }

  @Test
  void aRedirectedOutputStartsAnewWhenItIsTruncated() throws Exception {
    Path file = home.resolve("output");
    member.close();
    List<String> redirect = List.of("sh", "-c", "exec \"$@\" >\"$0\"", file.toString());
    member = MemberProcess.prepare(LaunchCommand.member().under(redirect), "two", home);
    try (var client = start("--access-log=stdout", "--access-log-level=writes")) {
      put(client, "/first");
      new AccessLines(file).skipThrough(KvService.PUT.path());
      Files.write(file, new byte[0]);
      put(client, "/second");
    }
    member.terminate();
    assertTrue(Files.readString(file).matches("\\{\"time.*/second.*\n"));
  }

  @Test
  void aFileThatCannotBeOpenedRefusesTheStart() throws Exception {
    member.start(List.of("--access-log=" + home.resolve("missing/access")));
    assertEquals(1, member.awaitExit(ProcessCluster.PATIENCE).orElseThrow());
    assertTrue(member.log().contains("--access-log: the file cannot be opened"), member::log);
  }
}
