package io.conclave.node.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.flags.StartRefused;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Interrupts the takeover, the migration from 1.0.0 and the way back after each of their steps. */
@Tag("slow")
@SuppressWarnings("try") // some resources exist only to be closed
final class LayoutChangesTest {
  private static final Identity IDENTITY =
      new Identity(new MemberId(1), 2, "0".repeat(32), 1, false, true);

  @TempDir private Path home;
  private DataLayout layout;
  private LogPosition etcdEnd = new LogPosition(2, 9);

  private interface Change {
    void run(FileSteps steps) throws Exception;
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "wal", "data/member/wal"})
  void anInterruptedTakeoverIsUndone(String wal) throws Exception {
    boolean crashed = true;
    for (int step = 1; crashed; step++) {
      writeEtcd(wal);
      crashed = crashes(step, steps -> new KeptEtcdFiles(layout, steps).setAside());
      prepare();
      assertEtcdIsInPlace();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "wal", "data/member/wal"})
  @Tag("gate")
  void anInterruptedMigrationLeavesCompleteDataAndIsFinished(String wal) throws Exception {
    boolean crashed = true;
    for (int step = 1; crashed; step++) {
      writeEtcd(wal);
      writeMember(true);
      crashed = crashes(step, steps -> new NestedLayout(layout, steps).migrate());
      assertMemberIsIn(DataLayout.of(layout.root(), layout.walDirectory()));
      prepare();
      assertMemberIsIn(layout);
      assertTrue(Files.isRegularFile(layout.etcdSnapshots()));
      assertEquals(List.of(), layout.etcdLogFiles());
      assertFalse(layout.withNesting(true).isTakenOver());
    }
    assertFalse(Files.exists(layout.root().resolve("conclave")));
    new MoveReversal(layout).run();
    assertEtcdIsInPlace();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "wal", "data/member/wal"})
  void anInterruptedReversalStartsNoMemberAndIsFinished(String wal) throws Exception {
    boolean crashed = true;
    for (int step = 1; crashed; step++) {
      writeEtcd(wal);
      writeMember(false);
      crashed = crashes(step, steps -> new MoveReversal(layout, steps).run());
      Path kept = layout.member().resolve("after-move");
      if (Files.notExists(kept)) {
        assertThrows(StartRefused.class, this::prepare);
      }
      new MoveReversal(layout).run();
      assertEtcdIsInPlace();
      assertMemberIsIn(
          DataLayout.of(kept, layout.walDirectory().map(log -> log.resolve("after-move"))));
    }
    writeMember(false);
    assertMemberIsIn(new MoveReversal(layout).run().orElseThrow());
    assertEtcdIsInPlace();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRunningMemberOrAForgottenWalDirPreventsAnyChange(boolean nested) throws Exception {
    writeEtcd("wal");
    writeMember(nested);
    try (DataDirectory _ = DataDirectory.open(layout.withNesting(nested))) {
      assertThrows(StartRefused.class, new MoveReversal(layout)::run);
    }
    assertThrows(
        Exception.class, new MoveReversal(DataLayout.of(layout.root(), Optional.empty()))::run);
    prepare();
    assertMemberIsIn(layout);
  }

  @Test
  void theFirstRemedyForChangedFilesKeepsConclavesWrites() throws Exception {
    writeEtcd("wal");
    writeMember(true);
    write(layout.etcdDatabase(), "another database");
    String message = assertThrows(StartRefused.class, this::prepare).getMessage();
    String[] words =
        message.substring(message.indexOf("mv "), message.indexOf(". To give")).split(" ", -1);
    Files.move(Path.of(words[1]), Path.of(words[2]));
    prepare();
    assertMemberIsIn(layout);
  }

  @Test
  void theReversalDoesNotMixTwoLogs() throws Exception {
    writeEtcd("");
    writeMember(false);
    write(layout.etcdLog().resolve("7.wal"), "of another etcd");
    assertThrows(StartRefused.class, new MoveReversal(layout)::run);
    assertMemberIsIn(layout);
  }

  @Test
  void theMigrationKeepsFilesBehindASymbolicLink() throws Exception {
    writeEtcd("");
    writeMember(true);
    Path values = layout.root().resolve("conclave/member/values");
    Files.createSymbolicLink(values, Files.move(values, home.resolve("disk")));
    prepare();
    assertMemberIsIn(layout);
  }

  @Test
  void aLostIdentityDoesNotBringEtcdsOldDataBack() throws Exception {
    writeEtcd("");
    writeMember(false);
    Files.delete(layout.member().resolve("identity"));
    assertThrows(StartRefused.class, this::prepare);
    assertFalse(Files.exists(layout.etcdDatabase()));
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void etcdsFilesAreKeptOnlyIfEtcdHasRunOnThem(long term) throws Exception {
    etcdEnd = new LogPosition(term, 1);
    writeEtcd("");
    writeMember(false);
    new KeptEtcdFiles(layout).deleteIfRestored();
    assertEquals(term > 1, Files.exists(layout.member().resolve("before-move")));
    assertEquals(term > 1, Files.exists(layout.etcdLog().resolve("before-move")));
  }

  private static boolean crashes(int step, Change change) throws Exception {
    var left = new AtomicInteger(step);
    try {
      change.run(
          new FileSteps(() -> {
            if (left.decrementAndGet() == 0) {
              throw new CancellationException();
            }
          }));
      return false;
    } catch (CancellationException crash) {
      return true;
    }
  }

  private void prepare() throws StartRefused {
    DataDirectory.prepare(layout, line -> {});
  }

  private void writeEtcd(String wal) throws IOException {
    Path machine = Files.createTempDirectory(home, "machine");
    layout =
        DataLayout.of(
            machine.resolve("data"),
            Optional.of(wal).filter(name -> !name.isEmpty()).map(machine::resolve));
    write(layout.etcdDatabase(), "database");
    write(layout.etcdLog().resolve("0.wal"), "first");
    write(layout.etcdLog().resolve("1.wal"), "second");
  }

  private void writeMember(boolean nested) throws Exception {
    DataLayout own = layout.withNesting(nested);
    var note = new MoveNote(layout.etcdFilesDigest(), "token", etcdEnd, "", List.of());
    write(own.member().resolve("takeover"), note.encode());
    write(own.member().resolve("identity"), IDENTITY.encode());
    write(own.member().resolve("lock"), "");
    write(own.member().resolve("witness"), "");
    write(own.member().resolve("values/1.values"), "values");
    write(own.journal().resolve("0000000001/3.log"), "entries");
    if (!own.journal().startsWith(own.member())) {
      write(own.journal().resolve("owner"), IDENTITY.incarnation());
    }
    if (!nested) {
      new KeptEtcdFiles(layout).setAside();
    }
  }

  private void assertEtcdIsInPlace() throws IOException {
    assertEquals("database", Files.readString(layout.etcdDatabase()));
    assertEquals(2, layout.etcdLogFiles().size());
    assertFalse(layout.hasMember());
    assertEquals(List.of(), MemberFiles.journalFiles(layout.journal()));
  }

  private static void assertMemberIsIn(DataLayout place) throws Exception {
    try (DataDirectory directory = DataDirectory.open(place)) {
      assertEquals(Optional.of(IDENTITY), directory.identity());
      assertEquals("values", Files.readString(directory.member().resolve("values/1.values")));
      assertEquals("entries", Files.readString(directory.journal().resolve("0000000001/3.log")));
    }
  }

  private static void write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }
}
