package io.conclave.testkit.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.Stamp;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Data that does not fit the heap is refused with the size of a heap that it does fit. */
@Tag("campaign")
class SmallHeapTest {
  private static final String SMALL = "-Xmx64m";
  private static final Pattern ADVICE = Pattern.compile("does not fit the heap.*=(-Xmx\\d+m)");

  @TempDir private Path home;
  private Path heapFile;
  private MemberProcess member;

  @BeforeEach
  void prepare() throws IOException {
    heapFile = home.resolve("heap.options");
    member = MemberProcess.prepare(LaunchCommand.member(List.of("@" + heapFile)), "one", home);
  }

  @AfterEach
  void end() {
    member.close();
  }

  @Test
  void aBackupAndASnapshotOfSmallValuesAreRefused() throws Exception {
    String value = "v".repeat(1000);
    List<String> restore = List.of("--restore-from=" + backup(70_000, value));
    String advised = refusal(SMALL, restore);
    serve(advised, restore);
    // A replaced value may reach a value file that no snapshot needs, and every start deletes
    // those.
    Keys.of(member).set("new", "written");
    member.terminate();
    List<String> before = files();
    advised = refusal(SMALL, List.of());
    assertEquals(before, files());
    serve(advised, List.of());
    assertEquals(Optional.of(value), Keys.of(member).quorumGet("69999"));
  }

  @Test
  void aJournalOfLargeEntriesIsRefused() throws Exception {
    String value = "v".repeat(600_000);
    serve("-Xmx512m", List.of());
    for (int i = 0; i < 28; i++) { // too few for a snapshot
      Keys.of(member).set("large", value + i);
    }
    member.kill();
    serve(refusal("-Xmx48m", List.of()), List.of());
    assertEquals(Optional.of(value + 27), Keys.of(member).quorumGet("large"));
  }

  private Path backup(int keys, String value) throws IOException {
    Stamp stamp = new Stamp(0, 0);
    KeySpace tree = KeySpace.initial(KeySpace.HISTORY_MAX_DEFAULT);
    tree = tree.apply(new Command.RaiseVersion(CommandVersion.VALUE_FILES.number), stamp).after();
    Bytes bytes = Bytes.utf8(value);
    for (int i = 0; i < keys; i++) {
      var put = new KeyOperation.Put(Bytes.utf8("/" + i), bytes, false, false, false);
      tree = tree.apply(new Command.Operate(put), stamp).after();
    }
    tree = tree.apply(new Command.Compact(tree.revision()), stamp).after();
    Path file = home.resolve("keys.backup");
    new Backup(tree, new LogPosition(1, 1), "", Optional.empty(), false, ClusterOrigin.NEW)
        .write(file, _ -> {});
    return file;
  }

  /** Starts the member with a small heap, and returns the option that its refusal advises. */
  private String refusal(String heap, List<String> flags) throws Exception {
    int logged = member.log().length();
    Files.writeString(heapFile, heap);
    member.start(flags);
    assertEquals(OptionalInt.of(1), member.awaitExit(ProcessCluster.PATIENCE), member::logTail);
    String log = member.log().substring(logged);
    Matcher advice = ADVICE.matcher(log);
    assertTrue(advice.find(), log);
    assertFalse(log.contains("OutOfMemoryError"), log);
    return advice.group(1);
  }

  private void serve(String heap, List<String> flags) throws Exception {
    Files.writeString(heapFile, heap);
    member.start(flags);
    member.awaitReady();
  }

  /** Lists the snapshots and value files. Every start begins an empty journal segment. */
  private List<String> files() throws IOException {
    try (Stream<Path> files = Files.walk(member.dataDirectory())) {
      return files
          .filter(
              file -> file.getParent().endsWith("snapshots") || file.getParent().endsWith("values"))
          .map(file -> file + " " + file.toFile().length())
          .sorted()
          .toList();
    }
  }
}
