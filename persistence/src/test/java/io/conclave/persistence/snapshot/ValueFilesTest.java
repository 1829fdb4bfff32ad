package io.conclave.persistence.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import io.conclave.keyspace.DiskValue;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.member.peer.SnapshotFiles.Incoming;
import io.conclave.metrics.Repairs;
import io.conclave.persistence.FreeSpace;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.values.Handle;
import io.conclave.persistence.values.ValueLog;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Value files together with the real snapshot files that refer to them. */
final class ValueFilesTest {
  private static final int FILE_BYTES = 64 << 10;
  private static final int VALUE_BYTES = 2000;

  @TempDir Path directory;
  private final Random random = new Random(1);
  private long nanos;
  private Member member;

  /** The files and the tree of one process. Its history is compacted after each write. */
  private final class Member {
    private final Path snapshots;
    private final CountingValueDisk disk;
    private final ValueLog values;
    private final SnapshotDirectory saved;
    private final TransferredSnapshots transferred;
    private KeySpace tree;
    private long index;

    private Member(String name) throws IOException {
      snapshots = directory.resolve(name).resolve("snapshots");
      DiskReserve reserve = DiskReserve.of(directory, 0);
      disk = new CountingValueDisk(ValueDirectory.beside(snapshots, reserve));
      values = new ValueLog(disk, new ValueLog.Options(FILE_BYTES, 0, 0), () -> nanos, () -> {});
      saved = new SnapshotDirectory(snapshots, 5, reserve, values);
      transferred = new TransferredSnapshots(snapshots, reserve, values, new Repairs());
      Optional<SnapshotDirectory.Loaded> loaded = saved.load(Long.MAX_VALUE);
      tree =
          loaded
              .map(SnapshotDirectory.Loaded::tree)
              .orElse(KeySpace.initial(1))
              .withHistory(new HistoryLimits(1, 0));
      index = loaded.map(found -> found.file().meta().position().index()).orElse(0L);
    }

    private Member upgraded() {
      apply(new Command.RaiseVersion(CommandVersion.VALUE_FILES.number));
      return this;
    }

    private void apply(Command command) {
      index++;
      KeySpaceBatch batch = tree.batch(bytes -> values.keep(bytes, index));
      batch.apply(command, Stamp.ZERO);
      batch.apply(new Command.Compact(batch.index()), Stamp.ZERO);
      tree = batch.seal();
    }

    private Bytes put(int key, int length) throws IOException {
      byte[] value = new byte[length];
      random.nextBytes(value);
      apply(
          new Command.Operate(
              new KeyOperation.Put(
                  Bytes.utf8("/k" + key), Bytes.adopt(value), false, false, false)));
      values.writeQueued();
      return Bytes.adopt(value);
    }

    private void fill(int keys) throws IOException {
      for (int key = 0; key < keys; key++) {
        put(key, VALUE_BYTES);
      }
    }

    private Value value(int key) {
      var range = KeyOperation.Range.of(KeyRange.of(Bytes.utf8("/k" + key)));
      var found = (KeyResult.Found) ((Outcome.Operated) tree.read(range)).result();
      return found.keys().getFirst().content();
    }

    private SnapshotHandle nextSnapshot() {
      apply(new Command.Sync());
      return new SnapshotHandle(
          SnapshotFixture.meta(index),
          SnapshotFixture.owner(index, false),
          SnapshotHandle.Tree.of(tree),
          values.epoch());
    }

    private SnapshotMeta save() throws IOException {
      SnapshotHandle handle = nextSnapshot();
      saved.save(handle);
      return handle.meta();
    }

    /** Does what the background thread and the member's loop do while nobody writes. */
    private void settle() throws IOException {
      for (int snapshots = 0; values.wantsSnapshot(tree.storedBytes()); snapshots++) {
        assertTrue(snapshots < 6, "the member keeps taking snapshots");
        save();
        rewrite();
      }
    }

    private void rewrite() throws IOException {
      while (values.rewrite() > 0) {
        assertTrue(values.usage().diskBytes() > 0);
      }
    }

    private List<Path> valueFiles() throws IOException {
      return DurableFiles.list(snapshots.resolveSibling("values"));
    }

    private Path newestSnapshot() throws IOException {
      return SnapshotDirectory.names(snapshots).getLast().in(snapshots);
    }
  }

  @BeforeEach
  void start() throws IOException {
    member = new Member("a");
  }

  /** Computes the hash of the keys as 1.5.0 does, which reads every value. */
  private static int hashOfRead(KeySpace tree) {
    CRC32C hash = new CRC32C();
    var all = (Outcome.Operated) tree.read(KeyOperation.Range.of(KeyRange.ALL));
    for (KeyResult.KeyValue one : ((KeyResult.Found) all.result()).keys()) {
      ByteBuffer numbers = ByteBuffer.allocate(4 * Long.BYTES).putLong(one.key().length());
      numbers.putLong(one.revisions().created()).putLong(one.revisions().modified());
      hash.update(numbers.putLong(one.revisions().version()).flip());
      hash.update(one.key().asBuffer());
      hash.update(one.value().asBuffer());
    }
    return (int) hash.getValue();
  }

  private static void flipByte(Path file, int offset) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[offset] ^= 1;
    Files.write(file, bytes);
  }

  @Test
  void aSnapshotHoldsHandlesAndOpensAgain() throws IOException {
    member.upgraded().fill(200);
    member.save();

    assertNull(member.value(0).cachedOrNull());
    assertTrue(Files.size(member.newestSnapshot()) < 200 * VALUE_BYTES / 8);
    assertEquals(member.tree, new Member("a").tree);
  }

  @Test
  void spaceComesBackWithoutFurtherWrites() throws IOException {
    member.upgraded().fill(500);
    member.save();
    for (int key = 0; key < 500; key++) {
      if (key % 10 != 0) {
        member.put(key, 1);
      }
    }
    int hash = hashOfRead(member.tree);

    member.settle();

    assertTrue(
        member.values.usage().diskBytes() < 50 * VALUE_BYTES * 2, member.values.usage()::toString);
    assertEquals(hash, hashOfRead(new Member("a").tree));
  }

  @Test
  void theOlderSnapshotKeepsItsFiles() throws IOException {
    member.upgraded().fill(200);
    member.save();
    int olderHash = hashOfRead(member.tree);
    member.fill(200);
    member.save();
    flipByte(member.newestSnapshot(), 100);

    assertEquals(olderHash, hashOfRead(new Member("a").tree));
  }

  @Test
  void snapshotsOfAMixedClusterKeepTheFilesOfTheTree() throws IOException {
    member.apply(new Command.RaiseVersion(CommandVersion.LEASE.number));
    member.fill(200);
    int hash = hashOfRead(member.tree);
    for (int i = 0; i < 3; i++) {
      member.save();
    }
    assertEquals(Set.of(), SnapshotReader.read(member.newestSnapshot(), _ -> {}).values().files());

    member.upgraded().save();

    assertEquals(hash, hashOfRead(new Member("a").tree));
  }

  @Test
  void aSaveFromBeforeARestartOfTheActorsFailsAndDeletesNothing() throws IOException {
    member.upgraded().fill(200);
    member.save();
    Path newest = member.newestSnapshot();
    member.fill(200);
    SnapshotHandle stale = member.nextSnapshot();
    member.values.restart();

    assertThrows(IOException.class, () -> member.saved.save(stale));

    assertEquals(newest, member.newestSnapshot());
    assertEquals(List.of(), member.values.deadFiles());
  }

  @Test
  void theHoldOfAStreamEndsOnlyWhenTheDiskNeedsTheSpace() throws IOException {
    member.upgraded().fill(200);
    Value old = member.value(0);
    Bytes bytes = old.read();
    member.values.holdWhileRoom();
    member.fill(200);
    member.settle();
    nanos += Duration.ofHours(1).toNanos();
    member.values.closeDeleted();
    assertEquals(bytes, old.read());

    member.values.makeRoomFor(Long.MAX_VALUE / 2);

    assertThrows(UnreadableValue.class, old::read);
  }

  @Test
  void aHoldCoversMovedValuesAndDoesNotPassToLaterStreams() throws IOException {
    member.upgraded().fill(200);
    DiskValue old = (DiskValue) member.value(0);
    Bytes bytes = old.read();
    String firstFile = old.file();
    Runnable release = member.values.hold();
    for (int key = 1; key < 200; key++) {
      member.put(key, 1);
    }
    member.settle();
    assertFalse(firstFile.equals(old.file()), "the value has moved");
    member.fill(200);
    member.fill(200);
    member.settle();
    nanos += Duration.ofHours(1).toNanos();
    member.values.closeDeleted();
    assertEquals(bytes, old.read());

    member.values.holdWhileRoom();
    release.run();
    member.values.closeDeleted();

    assertThrows(UnreadableValue.class, old::read);
  }

  @Test
  void anOldTreeIsReadableForAWhileAndDuringAHold() throws IOException {
    member.upgraded().fill(200);
    Value old = member.value(0);
    Bytes bytes = old.read();
    member.fill(200);
    member.settle();
    assertFalse(Files.exists(Path.of(((DiskValue) old).file())));
    member.values.closeDeleted();
    Runnable hold = member.values.hold();
    nanos += Duration.ofHours(1).toNanos();
    member.values.closeDeleted();
    assertEquals(bytes, old.read());

    hold.run();
    member.values.closeDeleted();

    assertEquals(
        UnreadableValue.Reason.RELEASED, assertThrows(UnreadableValue.class, old::read).reason());
    assertEquals(List.of(), member.values.damaged());
  }

  @Test
  void aDamagedValueIsNeverServedAndCanBeRepaired() throws IOException {
    Bytes first = member.upgraded().put(0, VALUE_BYTES);
    Bytes second = member.put(1, VALUE_BYTES);
    member.save();
    Path file = member.valueFiles().getFirst();
    flipByte(file, 7);

    UnreadableValue refused = assertThrows(UnreadableValue.class, member.value(0)::read);
    assertTrue(refused.getMessage().contains(file.toString()), refused.getMessage());
    assertEquals(second, member.value(1).read());
    DiskValue damaged = member.values.damaged().getFirst();
    assertFalse(damaged.repair(second));
    assertTrue(damaged.repair(first));
    member.values.writeQueued();
    member.settle();

    assertEquals(0, member.values.usage().damagedValues());
    assertEquals(first, new Member("a").value(0).read());
  }

  @Test
  void aFileThatIsDeletedWhileInUseIsCopied() throws IOException {
    Bytes first = member.upgraded().put(0, VALUE_BYTES);
    member.save();
    Path file = member.valueFiles().getFirst();
    Files.delete(file);

    assertEquals(List.of(file.toString()), member.values.takeSuspectedFiles());
    assertEquals(DiskValue.Check.COPIED, ((DiskValue) member.value(0)).verify());
    member.settle();

    assertEquals(first, new Member("a").value(0).read());
  }

  @Test
  void anExportThatMeetsDamageHasItsFileVerified() throws IOException {
    member.upgraded().fill(2);
    SnapshotMeta meta = member.save();
    Path file = member.valueFiles().getFirst();
    flipByte(file, 7);

    var served = new ServedSnapshots(member.snapshots, member.values, new Repairs());
    SnapshotOffer offer = served.offer(meta.position()).orElseThrow();

    assertThrows(IOException.class, () -> served.read(meta.position(), 0, (int) offer.sizeBytes()));
    assertThrows(
        IOException.class, () -> served.offer(meta.position()), "no second attempt begins");

    assertEquals(List.of(file.toString()), member.values.takeSuspectedFiles());
    assertEquals(DiskValue.Check.DAMAGED, ((DiskValue) member.value(0)).verify());
    assertEquals(DiskValue.Check.NOTHING_NEW, ((DiskValue) member.value(1)).verify());
    assertEquals(List.of(), member.values.takeAwaited());
  }

  @Test
  void aComparisonWithADamagedValueHasTheSameResultAsElsewhere() throws IOException {
    Bytes first = member.upgraded().put(0, VALUE_BYTES);
    Bytes second = member.put(1, VALUE_BYTES);
    flipByte(member.valueFiles().getFirst(), 7);

    assertFalse(second.equals(member.value(0)));
    assertTrue(first.equals(member.value(0)));
  }

  @Test
  void missingAndTruncatedFilesAreFoundAtTheStart() throws IOException {
    member.upgraded().fill(200);
    member.save();
    List<Path> files = member.valueFiles();
    Files.delete(files.getLast());
    Files.write(files.getFirst(), new byte[0]);

    Member restarted = new Member("a");

    assertEquals(
        Set.of(files.getFirst().toString(), files.getLast().toString()),
        restarted.values.damaged().stream().map(DiskValue::file).collect(Collectors.toSet()));
    restarted.put(0, VALUE_BYTES);
    assertFalse(Files.exists(files.getLast()), "the number of a missing file is not used again");
    assertThrows(IOException.class, () -> Backup.read(member.newestSnapshot()));
  }

  @Test
  void aTransferIsSelfContainedAndResumable() throws IOException {
    member.upgraded().fill(1200);
    member.put(1200, 3 << 20);
    SnapshotMeta meta = member.save();
    int hash = hashOfRead(member.tree);
    SnapshotOffer offer = member.transferred.offer(meta).orElseThrow();
    fetch(new Member("b"), offer, offer.sizeBytes() / 3).close();
    member.fill(1200);
    member.settle();

    Member follower = new Member("b");
    assertTrue(fetch(follower, offer, offer.sizeBytes()).finish());
    assertEquals(hash, hashOfRead(follower.transferred.receivedTree(meta)));
    follower.transferred.adopt(SnapshotFixture.owner(1, true));

    Member restarted = new Member("b");
    assertEquals(hash, hashOfRead(restarted.tree));
    assertTrue(restarted.values.usage().diskBytes() < offer.sizeBytes(), "there is one copy");
  }

  @Test
  void eachInstalledSnapshotFreesTheCopiesOfTheEarlierOnes() throws IOException {
    member.upgraded();
    Member follower = new Member("b");
    for (int round = 1; round <= 4; round++) {
      member.fill(200);
      SnapshotOffer offer = member.transferred.offer(member.save()).orElseThrow();
      assertTrue(fetch(follower, offer, offer.sizeBytes()).finish());
      follower.transferred.adopt(SnapshotFixture.owner(round, true));
      KeySpace installed = follower.transferred.receivedTree(offer.meta());
      follower.transferred.discard(offer.meta());
      follower.values.makeRoomFor(Long.MAX_VALUE);

      assertTrue(follower.values.usage().diskBytes() < offer.sizeBytes(), "there is one copy");
      assertTrue(SnapshotDirectory.names(follower.snapshots).size() <= 2);
      assertEquals(hashOfRead(member.tree), hashOfRead(installed));
    }
  }

  @Test
  void aCompleteDownloadNeedsNoFurtherSpace() throws IOException {
    member.upgraded().fill(300);
    SnapshotOffer offer = member.transferred.offer(member.save()).orElseThrow();
    Member follower = new Member("b").upgraded();
    follower.fill(250);
    follower.save();
    fetch(follower, offer, offer.sizeBytes()).close();
    var tight = new DiskReserve(List.of(new FreeSpace(offer.sizeBytes() / 2)), 0);
    var files = new TransferredSnapshots(follower.snapshots, tight, follower.values, new Repairs());

    assertTrue(files.open(offer).finish());
    assertEquals(hashOfRead(member.tree), hashOfRead(files.receivedTree(offer.meta())));
    files.adopt(SnapshotFixture.owner(1000, true));
    files.discard(offer.meta());
    follower.values.makeRoomFor(Long.MAX_VALUE);

    assertEquals(hashOfRead(member.tree), hashOfRead(new Member("b").tree));
  }

  @Test
  void aTransferReadsAndWritesEachValueOnceAndNoneBeforeItsOffer() throws IOException {
    member.upgraded().fill(3000);
    SnapshotMeta meta = member.save();
    SnapshotOffer offer = member.transferred.offer(meta).orElseThrow();
    assertEquals(0, member.disk.readBytes());

    Member follower = new Member("b");
    assertTrue(fetch(follower, offer, offer.sizeBytes()).finish());
    follower.transferred.adopt(SnapshotFixture.owner(1, true));

    assertEquals(3000 * VALUE_BYTES, member.disk.readBytes());
    assertEquals(3000 * VALUE_BYTES, follower.disk.writtenBytes());
    assertEquals(0, follower.disk.readBytes());
    assertTrue(Files.size(follower.newestSnapshot()) < offer.sizeBytes() / 8);
  }

  @Test
  void aLargeStoreIsSentInTheOrderOfItsFilesAndCanBeResumed() throws IOException {
    member.upgraded();
    for (int i = 0; i < 1100; i++) {
      member.put(i * 7919 % 10_007, i % 20 == 0 ? 100 : 70_000);
    }
    SnapshotMeta meta = member.save();
    List<Handle> handles = handlesIn(member.newestSnapshot()).subList(0, 1045);
    var byPlace = Comparator.comparingLong(Handle::file).thenComparingLong(Handle::offset);
    assertEquals(handles.stream().distinct().sorted(byPlace).toList(), handles);

    SnapshotOffer offer = member.transferred.offer(meta).orElseThrow();
    fetch(new Member("b"), offer, offer.sizeBytes() / 3).close();
    Member follower = new Member("b");
    assertTrue(fetch(follower, offer, offer.sizeBytes()).finish());

    assertEquals(member.tree, follower.transferred.receivedTree(meta));
    assertEquals(member.tree, new Member("a").tree);
  }

  private static List<Handle> handlesIn(Path snapshot) throws IOException {
    List<Handle> handles = new ArrayList<>();
    SnapshotReader.readIntactPieces(
        snapshot,
        (kind, content) -> {
          if (kind == SnapshotFile.HANDLES) {
            handles.addAll(SnapshotFile.handles(content));
          }
          return true;
        });
    return handles;
  }

  /** A kill leaves the file unclosed, and a power loss may also cut it anywhere. */
  @Test
  void aDownloadContinuesAfterEveryCrash() throws IOException {
    member.upgraded();
    for (int key = 0; key < 600; key++) {
      member.put(key, key % 3 == 0 ? 100 : 50_000);
    }
    SnapshotOffer offer = member.transferred.offer(member.save()).orElseThrow();
    long resumedMax = 0;
    for (int eighths = 1; eighths <= 8; eighths++) {
      Member crashing = new Member("b");
      Incoming probe = crashing.transferred.open(offer);
      resumedMax = Math.max(resumedMax, probe.length());
      probe.close();
      fetch(crashing, offer, offer.sizeBytes() * eighths / 8);
      Path file = PartialSnapshot.list(crashing.snapshots).getFirst();
      byte[] bytes = Files.readAllBytes(file);
      Files.write(file, Arrays.copyOf(bytes, Math.max(0, bytes.length - random.nextInt(300))));
    }
    assertTrue(resumedMax > offer.sizeBytes() / 2, resumedMax + " of " + offer.sizeBytes());

    assertTrue(fetch(new Member("b"), offer, offer.sizeBytes()).finish());
    // The journal refers to the download, and the process ends before it has renamed the file.
    KeySpace recovered =
        new Member("b").transferred.recover(offer.meta(), SnapshotFixture.owner(1, true));

    assertEquals(hashOfRead(member.tree), hashOfRead(recovered));
    assertEquals(hashOfRead(member.tree), hashOfRead(new Member("b").tree));
  }

  @Test
  void aDownloadKeepsItsValuesWhileTheReceiverSavesSnapshots() throws IOException {
    member.upgraded().fill(300);
    SnapshotOffer offer = member.transferred.offer(member.save()).orElseThrow();
    Member follower = new Member("b").upgraded();
    fetch(follower, offer, offer.sizeBytes() - 1).close();
    for (int round = 0; round < 4; round++) {
      follower.fill(20);
      follower.save();
    }

    Incoming resumed = follower.transferred.open(offer);
    assertTrue(resumed.length() > offer.sizeBytes() / 2);
    resumed.close();
    assertTrue(fetch(follower, offer, offer.sizeBytes()).finish());
    assertEquals(
        hashOfRead(member.tree), hashOfRead(follower.transferred.receivedTree(offer.meta())));
  }

  @Test
  void aDownloadThatAnEarlierReleaseCompletedIsRecovered() throws IOException {
    member.upgraded().fill(300);
    SnapshotOffer offer = member.transferred.offer(member.save()).orElseThrow();
    Member follower = new Member("b");
    Bytes all =
        member.transferred.read(offer.meta().position(), 0, (int) offer.sizeBytes()).orElseThrow();
    Files.createDirectories(follower.snapshots);
    String name = PartialSnapshot.pathOf(offer, follower.snapshots).toString();
    Files.write(
        Path.of(name.replace(".download", ".partial")),
        Bytes.copyOf(SnapshotFile.magic()).concat(all).toArray());

    KeySpace recovered = follower.transferred.recover(offer.meta(), SnapshotFixture.owner(1, true));

    assertEquals(hashOfRead(member.tree), hashOfRead(recovered));
  }

  @Test
  void aDownloadDoesNotContinueAfterValuesThatAreGone() throws IOException {
    member.upgraded().fill(300);
    SnapshotOffer offer = member.transferred.offer(member.save()).orElseThrow();
    Member first = new Member("b");
    fetch(first, offer, offer.sizeBytes() - 1).close();
    for (Path file : first.valueFiles()) {
      Files.write(file, new byte[(int) Files.size(file)]);
    }

    Member follower = new Member("b");
    assertTrue(fetch(follower, offer, offer.sizeBytes()).finish());

    assertEquals(
        hashOfRead(member.tree), hashOfRead(follower.transferred.receivedTree(offer.meta())));
  }

  @Test
  void theValuesOfADownloadAreFreedOnceTheLogHasOvertakenIt() throws IOException {
    member.upgraded().fill(300);
    SnapshotOffer offer = member.transferred.offer(member.save()).orElseThrow();
    Member follower = new Member("b").upgraded();
    fetch(follower, offer, offer.sizeBytes() - 1).close();
    assertFalse(follower.values.wantsSnapshot(0), "the download may continue");
    nanos += Duration.ofMinutes(1).toNanos();
    for (int key = 0; key < 400; key++) {
      follower.put(key, 1);
    }

    follower.settle();

    assertEquals(List.of(), PartialSnapshot.list(follower.snapshots));
    assertTrue(follower.values.usage().diskBytes() < FILE_BYTES, follower.values.usage()::toString);
  }

  @Test
  void anotherDownloadFreesTheValuesOfOneThatWasNeverInstalled() throws IOException {
    member.upgraded().fill(300);
    SnapshotOffer offer = member.transferred.offer(member.save()).orElseThrow();
    Member follower = new Member("b");
    assertTrue(fetch(follower, offer, offer.sizeBytes()).finish());
    follower.transferred.forgetReceived();

    follower.transferred.open(member.transferred.offer(member.save()).orElseThrow()).close();

    assertEquals(List.of(), follower.valueFiles());
  }

  @Test
  void aHashReadsNoValueAndEndsWhenNobodyWaits() throws IOException {
    member.upgraded();
    for (int key = 0; key < 200; key++) {
      member.put(key, key % 2 == 0 ? key : 1000 * key);
    }
    member.save();

    int hash = member.tree.keysHash();

    assertEquals(0, member.disk.readBytes());
    assertEquals(hashOfRead(member.tree), hash);
    var keysLeft = new AtomicInteger(10);
    assertEquals(OptionalInt.empty(), member.tree.keysHash(() -> keysLeft.getAndDecrement() > 0));
    assertEquals(-1, keysLeft.get());
  }

  @Test
  void theNumberOfFilesGrowsSlowerThanTheStore() throws IOException {
    member.upgraded();
    for (int key = 0; key < 400; key++) {
      member.put(key, FILE_BYTES);
    }
    assertTrue(member.values.openFiles() < 200, member.values.openFiles() + " files");
  }

  @Test
  void aSnapshotThatNeedsSpaceDoesNotWaitForReadersOfDeletedFiles() throws IOException {
    member.upgraded().fill(200);
    Value old = member.value(0);
    member.fill(200);
    member.settle();
    member.values.makeRoomFor(1);
    assertEquals(VALUE_BYTES, old.read().length());

    member.values.makeRoomFor(Long.MAX_VALUE);

    assertThrows(UnreadableValue.class, old::read);
  }

  private Incoming fetch(Member follower, SnapshotOffer offer, long until) throws IOException {
    Incoming incoming = follower.transferred.open(offer);
    while (incoming.length() < until) {
      incoming.append(
          member
              .transferred
              .read(offer.meta().position(), incoming.length(), 100_000)
              .orElseThrow());
    }
    return incoming;
  }

  @Test
  void aFailedDownloadLeavesNoValueFile() throws IOException {
    member.upgraded().fill(200);
    SnapshotOffer offer = member.transferred.offer(member.save()).orElseThrow();
    Member follower = new Member("b");
    var other = new SnapshotOffer(offer.meta(), offer.sizeBytes(), offer.crc32c() + 1);

    assertFalse(fetch(follower, other, offer.sizeBytes()).finish());

    assertEquals(List.of(), follower.valueFiles());
  }

  @Test
  void aBackupNeedsNoValueFile() throws IOException {
    member.upgraded().fill(200);
    member.save();
    int hash = hashOfRead(member.tree);
    Path backup = directory.resolve("backup");

    Backup.read(member.newestSnapshot()).write(backup, _ -> {});
    DurableFiles.deleteTree(directory.resolve("a"));

    assertEquals(hash, hashOfRead(Backup.read(backup).tree()));
  }

  @Test
  void theCopiesOfAnInterruptedDownloadAreDeleted() throws IOException {
    member.upgraded().fill(200);
    SnapshotOffer offer = member.transferred.offer(member.save()).orElseThrow();
    for (int attempt = 0; attempt < 3; attempt++) {
      Member follower = new Member("b");
      assertTrue(fetch(follower, offer, offer.sizeBytes()).finish());
      assertTrue(follower.values.usage().diskBytes() < offer.sizeBytes(), "there is one copy");
    }
  }

  @Test
  void aFailedSnapshotIsWantedAgain() throws IOException {
    member.upgraded().fill(200);
    member.save();
    member.fill(200);
    assertTrue(member.values.wantsSnapshot(member.tree.storedBytes()));
    SnapshotHandle good = member.nextSnapshot();
    SnapshotHandle.Tree failing =
        pieces -> {
          throw new UncheckedIOException(new IOException("no space"));
        };

    assertThrows(
        IOException.class,
        () -> member.saved.save(new SnapshotHandle(good.meta(), good.owner(), failing)));

    assertTrue(member.values.wantsSnapshot(member.tree.storedBytes()));
  }

  @Test
  void valuesThatDieJustAfterFilesWereDeletedAreReclaimedToo() throws IOException {
    member.upgraded().fill(200);
    member.fill(200);
    member.fill(200);
    assertTrue(member.values.wantsSnapshot(member.tree.storedBytes()));
    member.save();
    member.rewrite();
    member.save();
    member.save();
    for (int key = 0; key < 200; key++) {
      member.put(key, 1);
    }

    member.settle();

    assertTrue(member.values.usage().diskBytes() < FILE_BYTES, member.values.usage()::toString);
  }
}
