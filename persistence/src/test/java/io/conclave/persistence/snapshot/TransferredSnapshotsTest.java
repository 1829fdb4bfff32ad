package io.conclave.persistence.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.member.peer.SnapshotFiles.Incoming;
import io.conclave.metrics.Repairs;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two snapshot directories; the test carries the chunks. */
final class TransferredSnapshotsTest {
  private static final int CHUNK = 128 << 10;
  private static final SnapshotMeta META = SnapshotFixture.meta(12);

  @TempDir Path sending;
  @TempDir Path receiving;

  private final KeySpace tree = tree(4000);
  private TransferredSnapshots sender;
  private TransferredSnapshots receiver;

  @BeforeEach
  void open() throws IOException {
    sender =
        new TransferredSnapshots(
            sending, DiskReserve.of(sending, 0), SnapshotFixture.values(sending), new Repairs());
    receiver =
        new TransferredSnapshots(
            receiving,
            DiskReserve.of(receiving, 0),
            SnapshotFixture.values(receiving),
            new Repairs());
  }

  @Test
  void whatOneMemberSavedAnotherOneLoads() throws IOException {
    save(12, 40);
    SnapshotOffer offer = sender.offer(META).orElseThrow();
    assertTrue(offer.sizeBytes() > 2 * CHUNK, "has " + offer.sizeBytes());
    assertTrue(transfer(offer));
    assertEquals(tree, receiver.receivedTree(META));
    receiver.discard(META);
    assertEquals(List.of(), DurableFiles.list(receiving));
    assertThrows(IllegalStateException.class, () -> receiver.receivedTree(META));
  }

  @Test
  void aTransferGoesOnAfterItsLastCompletePiece() throws IOException {
    save(12, 40);
    SnapshotOffer offer = sender.offer(META).orElseThrow();
    Incoming first = receiver.open(offer);
    first.append(chunk(0));
    first.append(chunk(CHUNK));
    first.close();
    Incoming second =
        new TransferredSnapshots(
                receiving, reserve(0), SnapshotFixture.values(receiving), new Repairs())
            .open(offer);
    assertTrue(second.length() > CHUNK && second.length() <= 2 * CHUNK, "has " + second.length());
    second.close();
    assertTrue(transfer(offer));
    assertEquals(tree, receiver.receivedTree(META));
  }

  @Test
  void anotherOfferBeginsAnew() throws IOException {
    save(12, 40);
    save(13, 41);
    Incoming older = receiver.open(sender.offer(META).orElseThrow());
    older.append(chunk(0));
    older.close();
    Incoming newer = receiver.open(sender.offer(SnapshotFixture.meta(13)).orElseThrow());
    assertEquals(0, newer.length());
    newer.close();
    assertEquals(1, DurableFiles.list(receiving).size());
  }

  /** Each received snapshot takes as much memory as the tree. */
  @Test
  void whileOneWaitsNoOtherIsWanted() throws IOException {
    save(12, 40);
    SnapshotOffer offer = sender.offer(META).orElseThrow();
    save(13, 41);
    SnapshotOffer later = sender.offer(SnapshotFixture.meta(13)).orElseThrow();
    assertTrue(receiver.wants(offer));
    assertTrue(transfer(offer));
    assertFalse(receiver.wants(later));
    receiver.discard(META);
    assertTrue(receiver.wants(later));
  }

  @Test
  void whatTheJournalNamesIsASnapshotLikeOthers() throws IOException {
    save(12, 40);
    SnapshotOffer offer = sender.offer(META).orElseThrow();
    assertTrue(transfer(offer));
    SnapshotOwner owner = SnapshotFixture.owner(7, true);
    receiver.adopt(owner);
    receiver.discard(META);
    SnapshotFile file =
        new SnapshotDirectory(receiving, 5, reserve(0), SnapshotFixture.values(receiving))
            .load(Long.MAX_VALUE)
            .orElseThrow()
            .file();
    assertEquals(owner, file.owner());
    assertEquals(Optional.of(offer), receiver.offer(META));
    assertFalse(receiver.wants(offer));
  }

  @Test
  void whatCameBeforeARestartNeedNotBeSentAgain() throws IOException {
    save(12, 40);
    SnapshotOffer offer = sender.offer(META).orElseThrow();
    assertTrue(transfer(offer));
    receiver.forgetReceived();
    assertThrows(IllegalStateException.class, () -> receiver.receivedTree(META));
    Incoming again = receiver.open(offer);
    assertEquals(offer.sizeBytes(), again.length());
    assertTrue(again.finish());
    assertEquals(tree, receiver.receivedTree(META));
  }

  @Test
  void whatIsNotWhatWasOfferedIsDeleted() throws IOException {
    save(12, 40);
    SnapshotOffer offer = sender.offer(META).orElseThrow();
    SnapshotOffer other = new SnapshotOffer(META, offer.sizeBytes(), offer.crc32c() + 1);
    assertFalse(transfer(other));
    byte[] bent = chunk(0).toArray();
    bent[CHUNK / 2] ^= 1;
    Incoming file = receiver.open(offer);
    file.append(Bytes.adopt(bent));
    appendFrom(CHUNK, offer, file);
    assertFalse(file.finish());
    assertEquals(List.of(), DurableFiles.list(receiving));
  }

  @Test
  void aSnapshotDeletedWhileItIsFetchedIsStillServed() throws IOException {
    save(12, 40);
    SnapshotOffer offer = sender.offer(META).orElseThrow();
    for (Path file : DurableFiles.list(sending)) {
      Files.delete(file);
    }
    assertTrue(transfer(offer));
    assertEquals(tree, receiver.receivedTree(META));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSnapshotThatIsDamagedAfterItsOfferIsNotOfferedAgain(boolean truncated) throws IOException {
    save(12, 40);
    SnapshotOffer offer = sender.offer(META).orElseThrow();
    Path file = SnapshotDirectory.names(sending).getFirst().in(sending);
    byte[] intact = Files.readAllBytes(file);
    byte[] flipped = intact.clone();
    flipped[CHUNK + 100] ^= 1;
    Files.write(file, truncated ? Arrays.copyOf(intact, CHUNK + 100) : flipped);
    assertThrows(IOException.class, () -> chunk(CHUNK));
    assertEquals(Optional.empty(), sender.read(META.position(), 0, CHUNK));
    assertThrows(IOException.class, () -> sender.offer(META));

    Files.write(file, intact);
    assertEquals(Optional.of(offer), sender.offer(META));
    assertTrue(transfer(offer));
  }

  @Test
  void anySavedSnapshotIsServedAlsoIfItWasNotOffered() throws IOException {
    save(12, 40);
    assertEquals(CHUNK, chunk(0).length());
    assertEquals(Optional.empty(), sender.read(META.position(), 1L << 40, CHUNK));
    assertEquals(Optional.empty(), sender.read(new LogPosition(3, 11), 0, CHUNK));
    assertEquals(Optional.empty(), sender.offer(SnapshotFixture.meta(11)));
  }

  @Test
  void aDamagedSnapshotIsNotOffered() throws IOException {
    save(12, 40);
    Path file = DurableFiles.list(sending).getFirst();
    byte[] content = Files.readAllBytes(file);
    content[content.length / 2] ^= 1;
    Files.write(file, content);
    String reason = assertThrows(IOException.class, () -> sender.offer(META)).getMessage();
    assertTrue(reason.endsWith("has a wrong checksum."), reason);
    assertThrows(IOException.class, () -> sender.read(META.position(), 0, CHUNK));
  }

  @Test
  void withoutSpaceNothingIsFetched() throws IOException {
    save(12, 40);
    SnapshotOffer offer = sender.offer(META).orElseThrow();
    var full =
        new TransferredSnapshots(
            receiving, reserve(1L << 60), SnapshotFixture.values(receiving), new Repairs());
    IOException refused = assertThrows(IOException.class, () -> full.open(offer));
    assertTrue(refused.getMessage().startsWith("no space"), refused.getMessage());
  }

  @Test
  void needlessSnapshotsMakeRoomForOneFromAnotherMember() throws IOException {
    save(12, 40);
    for (long index = 1; index <= 5; index++) {
      new SnapshotDirectory(receiving, 5, reserve(0), SnapshotFixture.values(receiving))
          .save(handle(index, index));
    }
    SnapshotOffer offer = sender.offer(META).orElseThrow();
    var full =
        new TransferredSnapshots(
            receiving, reserve(1L << 60), SnapshotFixture.values(receiving), new Repairs());
    assertThrows(IOException.class, () -> full.open(offer));
    assertEquals(1, SnapshotDirectory.names(receiving).size());
  }

  private DiskReserve reserve(long bytes) throws IOException {
    return DiskReserve.of(receiving, bytes);
  }

  private void save(long index, long cut) throws IOException {
    new SnapshotDirectory(sending, 5, DiskReserve.of(sending, 0), SnapshotFixture.values(sending))
        .save(handle(index, cut));
  }

  private SnapshotHandle handle(long index, long cut) {
    return new SnapshotHandle(
        SnapshotFixture.meta(index),
        SnapshotFixture.owner(cut, false),
        pieces -> TreeCodec.write(tree, pieces));
  }

  private boolean transfer(SnapshotOffer offer) throws IOException {
    Incoming file = receiver.open(offer);
    appendFrom(file.length(), offer, file);
    return file.finish();
  }

  private void appendFrom(long offset, SnapshotOffer offer, Incoming file) throws IOException {
    for (long at = offset; at < offer.sizeBytes(); at += CHUNK) {
      file.append(chunk(at));
    }
  }

  private Bytes chunk(long offset) throws IOException {
    return sender.read(META.position(), offset, CHUNK).orElseThrow();
  }

  private static KeySpace tree(int keys) {
    KeySpaceBatch batch = KeySpace.initial(1000).batch();
    for (int i = 0; i < keys; i++) {
      Bytes value = Bytes.utf8("value %d of some length".formatted(i).repeat(4));
      batch.apply(
          new Command.Set(
              KeyPath.of("/dir" + i % 50 + "/" + i), value, false, Ttl.PERMANENT, false),
          new Stamp(i, 0));
    }
    return batch.seal();
  }

  @Test
  void aDownloadKeepsItsName() {
    assertEquals(
        Path.of("000000000000000c-0000000000000003-0000000000000100-000000ab.download"),
        PartialSnapshot.pathOf(
            new SnapshotOffer(SnapshotFixture.meta(12), 256, 0xab), Path.of("")));
  }
}
