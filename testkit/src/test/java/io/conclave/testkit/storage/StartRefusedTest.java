package io.conclave.testkit.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests starts that can't succeed: each prints one sentence, exits with code 1 and changes nothing.
 */
@Tag("campaign")
@Tag("portable")
class StartRefusedTest {
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final int REFUSED = 1;

  @TempDir private Path home;
  @TempDir private Path otherHome;
  private MemberProcess member;

  @BeforeEach
  void prepare() throws IOException {
    member = MemberProcess.prepare(LaunchCommand.member(), "refused", home);
  }

  @AfterEach
  void end() {
    member.close();
  }

  @Test
  void aDataDirectoryThatAnotherProcessUses() throws Exception {
    try (MemberProcess first =
        MemberProcess.prepare(LaunchCommand.member(), "refused", otherHome)) {
      first.start(List.of());
      first.awaitReady();
      assertRefused(
          List.of("--data-dir", first.dataDirectory().toString()),
          "open wal error: file already locked");
      first.requireAlive();
    }
  }

  @Test
  @Needs(Program.STRACE)
  void aRestoreThatWasKilledWhenItOpenedItsSource() throws Exception {
    String source = Files.writeString(otherHome.resolve("source"), "never read").toString();
    List<String> killer =
        List.of("strace", "-f", "-P", source, "-e", "trace=openat", "-e", "inject=openat:signal=9");
    Path data = member.dataDirectory();
    try (MemberProcess killed =
        MemberProcess.prepare(LaunchCommand.member().under(killer), "refused", otherHome)) {
      killed.start(List.of("--data-dir", data.toString(), "--restore-from", source));
      assertTrue(killed.awaitExit(PATIENCE).isPresent(), killed::logTail);
    }
    assertRefused(
        List.of(),
        "a restore or backup into %s has not finished: if it was interrupted, repeat it with the same command (snapshot restore, backup, or the start with --restore-from). To start without its data, delete %s"
            .formatted(data, data.resolve("unfinished")));
  }

  @Test
  void theDataOfAnotherProgram() throws Exception {
    Path data = member.dataDirectory();
    Files.createDirectories(data.resolve("member/wal"));
    Files.createDirectories(data.resolve("member/snap"));
    assertRefused(
        List.of(),
        data
            + " holds data of etcd: leave it there, and start with another --data-dir and"
            + " --restore-from="
            + data);
    try (Stream<Path> files = Files.walk(data)) {
      assertEquals(4, files.count());
    }
  }

  @Test
  void aFileWhereTheDataDirectoryShouldBe() throws Exception {
    Files.writeString(member.dataDirectory(), "a file");
    assertRefused(List.of(), "error listing data dir: " + member.dataDirectory());
    assertEquals("a file", Files.readString(member.dataDirectory()));
  }

  @Test
  void aDiskThatCanNotBeWritten() throws Exception {
    SmallDisk disk = SmallDisk.mount(otherHome.resolve("disk"), 16);
    try {
      disk.makeReadOnly();
      Path data = otherHome.resolve("disk/data");
      assertRefused(
          List.of("--data-dir", data.toString()),
          "cannot write to data directory %s: %s: Read-only file system".formatted(data, data));
    } finally {
      disk.unmount();
    }
  }

  @Test
  void aPortInUse() throws Exception {
    int port = member.clientUrl().getPort();
    try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      assertRefused(List.of(), "listen tcp 127.0.0.1:" + port + ": bind: address already in use");
      assertTrue(taken.isBound() && Files.notExists(member.dataDirectory()));
    }
  }

  /** Either of the two URLs can be bound, but not both. */
  @Test
  void aPortThatIsTakenWhileItStarts() throws Exception {
    String patient = "-Dconclave.http.stop-grace=60s";
    member = MemberProcess.prepare(LaunchCommand.member(List.of(patient)), "refused", home);
    member.start(List.of("--listen-client-urls", member.peerUrl().toString()));
    assertEquals(OptionalInt.of(REFUSED), member.awaitExit(PATIENCE), member::logTail);
    String address = "127.0.0.1:" + member.peerUrl().getPort();
    assertSaidOnce("listen tcp " + address + ": bind: address already in use");
    assertSaidOnce("stopping");
    assertSaidOnce("stopped");
  }

  private void assertSaidOnce(String sentence) {
    long times = member.log().lines().filter(line -> line.endsWith(": " + sentence)).count();
    assertEquals(1, times, member::logTail);
  }

  private void assertRefused(List<String> arguments, String sentence) throws Exception {
    member.start(arguments);
    assertEquals(OptionalInt.of(REFUSED), member.awaitExit(PATIENCE), member::logTail);
    List<String> said = member.log().lines().toList();
    assertEquals(1, said.size(), member::logTail);
    assertTrue(said.getFirst().endsWith(" E | node: " + sentence), member::logTail);
  }
}
