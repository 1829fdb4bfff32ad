package io.conclave.node.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LogOutputsTest {
  private final CapturedLog log = new CapturedLog();
  private final List<IOException> failures = new ArrayList<>();
  private Instant now = Instant.EPOCH;

  @TempDir private Path directory;

  private LogOutputs open(Path file) {
    return LogOutputs.open(
        List.of(file.toString(), "file://" + file), Optional.empty(), log.log(), failures::add);
  }

  @Test
  void heldLinesAreAppendedToTheFileFromItsLevelUp() throws IOException {
    Path file = Files.writeString(directory.resolve("etcd.log"), "before\n");
    log.log().hold();
    log.log().info("dropped");
    log.log().warn("kept");
    log.log().release(open(file), 'W');
    List<String> lines = Files.readAllLines(file);
    assertEquals(2, lines.size(), lines::toString);
    assertTrue(lines.getLast().endsWith("W | node: kept"), lines::toString);
    assertEquals(List.of(), log.lines());
  }

  @Test
  void aRefusalWritesTheHeldLinesFirst() {
    log.log().hold();
    log.log().info("held");
    log.log().refusal("why");
    assertEquals(List.of("I | node: held", "E | node: why"), log.lines());
  }

  @Test
  void stderrReplacesAFileThatCannotBeWritten() {
    assertTrue(open(directory.resolve("missing/etcd.log")).hasStderr());
    assertTrue(open(directory).hasStderr());
    assertEquals(2, failures.size());
  }

  /** Writes one line a day, each of which fills the file, and returns the names of all files. */
  private List<String> afterFourLines(Duration ageMax, int backupsMax, boolean compress)
      throws IOException {
    Files.writeString(directory.resolve("etcd-other.log"), "");
    var rotation = new LogFile.Rotation(10, ageMax, backupsMax, false, compress);
    var file = new LogFile(directory.resolve("etcd.log"), Optional.of(rotation), () -> now);
    for (int day = 1; day <= 4; day++) {
      file.write('I', "line " + day + "\n");
      now = now.plus(Duration.ofDays(1));
    }
    assertEquals("line 4\n", Files.readString(directory.resolve("etcd.log")));
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(path -> path.getFileName().toString()).sorted().toList();
    }
  }

  @Test
  void aFileWithoutRotationFollowsLogrotate() throws IOException {
    Path path = directory.resolve("etcd.log");
    var file = new LogFile(path, Optional.empty(), () -> now);
    var mode = PosixFilePermissions.fromString("rw-------");
    Files.setPosixFilePermissions(path, mode);
    file.write('I', "before\n");
    Path rotated = Files.move(path, directory.resolve("etcd.log.1"));
    file.write('I', "after\n");
    assertEquals("before\n", Files.readString(rotated));
    assertEquals("after\n", Files.readString(path));
    assertEquals(mode, Files.getPosixFilePermissions(path));
  }

  @Test
  void theNewestBackupsAreKeptAndCompressed() throws IOException {
    String newest = "etcd-1970-01-04T00-00-00.000.log.gz";
    assertEquals(
        List.of("etcd-1970-01-03T00-00-00.000.log.gz", newest, "etcd-other.log", "etcd.log"),
        afterFourLines(Duration.ZERO, 2, true));
    try (var in = new GZIPInputStream(Files.newInputStream(directory.resolve(newest)))) {
      assertEquals("line 3\n", new String(in.readAllBytes(), UTF_8));
    }
  }

  @Test
  void oldBackupsAreDeleted() throws IOException {
    assertEquals(
        List.of("etcd-1970-01-04T00-00-00.000.log", "etcd-other.log", "etcd.log"),
        afterFourLines(Duration.ofHours(1), 0, false));
  }

  @Test
  void theJournalGetsAPriorityForEachLine() throws IOException {
    Path socket = directory.resolve("s");
    try (var journal = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      journal.bind(UnixDomainSocketAddress.of(socket));
      LogOutputs.journal(socket, log.log()).write('W', "a\nb\n");
      String expected = "etcd\n\n6\n1\n0\n0\n0\n<4>a\n<4>b\n";
      try (var in = Channels.newInputStream(journal.accept())) {
        assertEquals(expected, new String(in.readNBytes(expected.length()), UTF_8));
      }
    }
  }

  @Test
  void aRefusalIsNotCopiedToAJournalThatHasIt() {
    List<LogOutputs.Output> stdout = List.of(LogOutputs.STDOUT);
    assertTrue(LogOutputs.withoutRepetition(stdout, true, true).hasStderr());
    assertFalse(LogOutputs.withoutRepetition(stdout, false, true).hasStderr());
    assertFalse(LogOutputs.withoutRepetition(stdout, false, false).hasStderr());
  }

  @Test
  void aMissingJournalGetsAWarning() {
    LogOutputs.journal(directory.resolve("none"), log.log());
    assertTrue(log.lines().getFirst().endsWith("so stderr is used"), log.lines()::toString);
  }
}
