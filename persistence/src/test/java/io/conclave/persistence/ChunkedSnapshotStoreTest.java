package io.conclave.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.disk.DamagedData;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.NoSpace;
import io.conclave.persistence.disk.PersistenceSettings;
import io.conclave.persistence.journal.JournalFixture;
import io.conclave.persistence.snapshot.SnapshotDirectory;
import io.conclave.persistence.snapshot.SnapshotFixture;
import io.conclave.persistence.snapshot.SnapshotHandle;
import io.conclave.persistence.snapshot.SnapshotName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.RecoveryCompleted;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SnapshotOffer;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which snapshot file is kept, which is loaded, and what a failure leaves behind. */
final class ChunkedSnapshotStoreTest {
  private static final long RESERVE = 64 << 20;

  private final FreeSpace disk = new FreeSpace(1L << 40);
  @TempDir Path directory;
  private Path files;
  private SnapshotDirectory snapshots;

  @BeforeEach
  void open() {
    files = directory.resolve("snapshots");
    snapshots = reopened(5);
  }

  private SnapshotDirectory reopened(int maxSnapshots) {
    return new SnapshotDirectory(
        files,
        maxSnapshots,
        new DiskReserve(List.of(disk), RESERVE),
        SnapshotFixture.values(files));
  }

  private void save(long index) throws IOException {
    snapshots.save(handle(index, index / 2, false));
  }

  private static SnapshotHandle handle(long index, long cut, boolean installed) {
    return new SnapshotHandle(
        SnapshotFixture.meta(index),
        SnapshotFixture.owner(cut, installed),
        pieces -> TreeCodec.write(KeySpace.initial(10), pieces));
  }

  private static Optional<Long> load(SnapshotDirectory directory, long cutMax) throws IOException {
    return directory.load(cutMax).map(found -> found.file().meta().position().index());
  }

  private long loaded() throws IOException {
    return load(reopened(5), Long.MAX_VALUE).orElse(0L);
  }

  private Path file(long index) throws IOException {
    return DurableFiles.list(files).stream()
        .filter(path -> SnapshotName.of(path).orElseThrow().position().index() == index)
        .findFirst()
        .orElseThrow();
  }

  private List<Long> kept() throws IOException {
    return DurableFiles.list(files).stream()
        .map(path -> SnapshotName.of(path).orElseThrow().position().index())
        .toList();
  }

  private void damage(long index) throws IOException {
    byte[] bytes = Files.readAllBytes(file(index));
    bytes[bytes.length / 2] ^= 1;
    Files.write(file(index), bytes);
  }

  /** An operator must not be advised to delete a file that only lacks read permission. */
  @Test
  void whatCannotBeReadIsNotCalledDamaged() throws IOException {
    snapshots.save(handle(9, 4, true));
    damage(9);
    assertThrows(DamagedData.class, this::loaded);
    Path installed = file(9);
    Files.delete(installed);
    Files.createDirectory(installed);
    IOException unreadable = assertThrows(IOException.class, this::loaded);
    assertEquals(IOException.class, unreadable.getClass());
    assertTrue(unreadable.getMessage().contains("can't be read"), unreadable.getMessage());
  }

  @Test
  void loadsTheHighestIndex() throws IOException {
    assertEquals(0, loaded());
    save(9);
    save(10);
    save(300);
    assertEquals(300, loaded());
  }

  @Test
  void loadsNothingBehindTheWantedEvent() throws IOException {
    save(10);
    save(20);
    assertEquals(Optional.of(10L), load(reopened(5), 9));
    assertEquals(Optional.empty(), load(reopened(5), 4));
  }

  @Test
  void damagedNewestFallsBackToTheOneBefore() throws IOException {
    save(10);
    save(20);
    damage(20);
    assertEquals(10, loaded());
    damage(10);
    assertEquals(0, loaded());
  }

  @Test
  void damagedOneFromAnotherMemberHasNoFallback() throws IOException {
    save(10);
    snapshots.save(handle(20, 10, true));
    assertEquals(20, loaded());
    damage(20);
    assertThrows(DamagedData.class, this::loaded);
  }

  @Test
  void copyUnderAnotherNameIsNotLoaded() throws IOException {
    save(10);
    Files.copy(file(10), new SnapshotName(SnapshotFixture.meta(99).position(), 5, false).in(files));
    assertEquals(10, loaded());
  }

  @Test
  void keepsTheNewestVerifiedFilesAndNeverFewerThanTwo() throws IOException {
    for (long index = 1; index <= 8; index++) {
      save(index);
    }
    assertEquals(List.of(4L, 5L, 6L, 7L, 8L), kept());
    snapshots = reopened(1);
    save(9);
    assertEquals(List.of(4L, 5L, 6L, 7L, 8L, 9L), kept(), "only one was verified here");
    save(10);
    assertEquals(List.of(9L, 10L), kept());
  }

  @Test
  void filesDoNotPileUpWhereStartsAreMoreFrequentThanSaves() throws IOException {
    for (long index = 1; index <= 20; index += 2) {
      save(index);
      save(index + 1);
      snapshots = reopened(5);
      load(snapshots, Long.MAX_VALUE);
    }
    assertEquals(List.of(16L, 17L, 18L, 19L, 20L), kept());
  }

  @Test
  void zeroKeepsAll() throws IOException {
    snapshots = reopened(0);
    for (long index = 1; index <= 8; index++) {
      save(index);
    }
    assertEquals(8, kept().size());
  }

  @Test
  void needlessOnesMakeRoomBeforeTheReserveIsTouched() throws IOException {
    for (long index = 1; index <= 5; index++) {
      save(index);
    }
    Path arrived = files.resolve("%016x-rest.partial".formatted(5));
    Path arriving = files.resolve("%016x-rest.partial".formatted(6));
    Files.createFile(arrived);
    Files.createFile(arriving);
    snapshots = reopened(5);
    disk.usable = RESERVE / 8;
    assertThrows(NoSpace.class, () -> save(7));
    assertTrue(Files.notExists(arrived) && Files.deleteIfExists(arriving));
    assertEquals(List.of(5L), kept(), "the newest that is right");
    disk.usable = RESERVE / 2;
    save(9);
    assertEquals(9, loaded());
  }

  @Test
  void aDamagedOneIsNoReasonToDropAGoodOne() throws IOException {
    for (long index = 1; index <= 5; index++) {
      save(index);
    }
    damage(5);
    snapshots = reopened(5);
    snapshots.dropUnneeded();
    assertEquals(List.of(3L, 4L, 5L), kept());
  }

  /** The journal starts again while a snapshot is written. */
  @Test
  void whatNobodyOwnsAnyMoreIsNeverFinished() throws IOException {
    save(10);
    SnapshotHandle whole = handle(20, 10, true);
    SnapshotHandle interrupted =
        new SnapshotHandle(
            whole.meta(),
            whole.owner(),
            pieces -> {
              whole.tree().writeTo(pieces);
              assertEquals(10, recovered());
            });
    assertThrows(IOException.class, () -> snapshots.save(interrupted));
    assertEquals(List.of(10L), kept());
    snapshots.save(whole);
    assertEquals(20, loaded());
  }

  /** Otherwise the abandoned snapshot's tree would stay in memory beside the one that is loaded. */
  @Test
  void whatNobodyOwnsAnyMoreEndsAtItsNextPiece() throws IOException {
    save(10);
    var written = new AtomicInteger();
    SnapshotHandle.Tree tree =
        pieces -> {
          for (int i = 0; i < 5; i++) {
            pieces.accept(Bytes.utf8("piece"));
            written.incrementAndGet();
            assertEquals(10, recovered());
          }
        };
    var handle =
        new SnapshotHandle(SnapshotFixture.meta(20), SnapshotFixture.owner(10, false), tree);
    assertThrows(IOException.class, () -> snapshots.save(handle));
    assertEquals(1, written.get());
  }

  private long recovered() {
    try {
      return load(snapshots, Long.MAX_VALUE).orElseThrow();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void failedSaveHarmsNothing() throws IOException {
    save(10);
    byte[] good = Files.readAllBytes(file(10));
    SnapshotHandle failing =
        new SnapshotHandle(
            SnapshotFixture.meta(10),
            SnapshotFixture.owner(5, false),
            pieces -> {
              throw new UncheckedIOException(new IOException("disk"));
            });
    assertThrows(IOException.class, () -> snapshots.save(failing));
    assertEquals(List.of(file(10)), DurableFiles.list(files));
    assertTrue(java.util.Arrays.equals(good, Files.readAllBytes(file(10))));
  }

  @Test
  void interruptedSaveIsCleanedUp() throws IOException {
    save(10);
    Path left = files.resolve("0-0-0.snapshot" + SnapshotName.TEMPORARY);
    Files.write(left, new byte[100]);
    assertEquals(10, loaded());
    save(20);
    assertTrue(Files.notExists(left));
  }

  @Test
  void pluginSavesLoadsAndKeepsTheOlderOneWhenASaveFails() {
    var system = PersistenceKit.system(JournalFixture.settings(directory));
    try {
      TestKit probe = new TestKit(system);
      ActorRef actor = system.actorOf(Snapshotting.props(probe.getRef()));
      probe.expectMsg("recovered");
      KeySpace tree = KeySpace.initial(10);
      actor.tell(
          new SnapshotHandle(
              SnapshotFixture.meta(10),
              SnapshotFixture.owner(0, false),
              pieces -> TreeCodec.write(tree, pieces)),
          probe.getRef());
      probe.expectMsg("saved");
      actor.tell("not a snapshot", probe.getRef());
      probe.expectMsg("failed");
      probe.watch(actor);
      system.stop(actor);
      probe.expectTerminated(actor);
      system.actorOf(Snapshotting.props(probe.getRef()));
      var loaded = probe.expectMsgClass(SnapshotDirectory.Loaded.class);
      assertEquals(10, loaded.file().meta().position().index());
      assertEquals(tree, loaded.tree());
      probe.expectMsg("recovered");
    } finally {
      TestKit.shutdownActorSystem(system);
    }
  }

  /** Saves each message as a snapshot, and reports the results to an observer. */
  private static final class Snapshotting extends AbstractPersistentActor {
    private final ActorRef observer;

    private Snapshotting(ActorRef observer) {
      this.observer = observer;
    }

    static Props props(ActorRef observer) {
      return Props.create(Snapshotting.class, () -> new Snapshotting(observer));
    }

    @Override
    public String persistenceId() {
      return PersistenceSettings.PERSISTENCE_ID;
    }

    @Override
    public AbstractActor.Receive createReceiveRecover() {
      return receiveBuilder()
          .match(SnapshotOffer.class, offer -> observer.tell(offer.snapshot(), self()))
          .match(RecoveryCompleted.class, completed -> observer.tell("recovered", self()))
          .build();
    }

    @Override
    public AbstractActor.Receive createReceive() {
      return receiveBuilder()
          .match(SaveSnapshotSuccess.class, saved -> observer.tell("saved", self()))
          .match(SaveSnapshotFailure.class, failed -> observer.tell("failed", self()))
          .matchAny(this::saveSnapshot)
          .build();
    }
  }
}
