package io.conclave.ctl.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.base.Crc32c;
import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.prune.ManualPruning;
import io.conclave.ctl.archive.prune.Pruner;
import io.conclave.ctl.archive.prune.StoredArchive;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.Base;
import io.conclave.ctl.archive.read.FetchedFiles;
import io.conclave.ctl.archive.read.Listing;
import io.conclave.ctl.archive.read.LocalFiles;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.archive.replay.ArchiveCheck;
import io.conclave.ctl.archive.store.DirectoryStore;
import io.conclave.ctl.archive.store.ObjectStore;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.etcd.Samples;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.Protobuf;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The archive begins with a snapshot of etcd at revision 63. Revision N is made at second N. */
final class ArchiveTest {
  private static final Origin ETCD = new Origin(false, 7, Origin.Cause.FIRST, "it was created");
  private static final Origin GAP = new Origin(false, 7, Origin.Cause.GAP, "of a compaction");

  @TempDir private static Path samples;
  @TempDir private Path directory;
  private ArchiveWriter writer;

  @BeforeEach
  void begin() throws IOException {
    if (Files.notExists(samples.resolve("snapshot.db"))) {
      Samples.unpackV3(samples);
    }
    writer = ArchiveWriter.open(directory);
    writer.begin(ETCD, snapshot(), second(63));
  }

  @AfterEach
  void close() throws IOException {
    writer.close();
  }

  @Test
  void filesOfVersion1StayReadable() throws IOException {
    Path base = newest().bases().getFirst().file();
    Files.move(base, directory.resolve("0001-000000000063-19700101T000103.000Z.db"));
    Files.delete(Path.of(base.toString().replace(".db", ".info")));
    for (String line : Files.readAllLines(Path.of("src/test/resources/archive-v1.hex"))) {
      String[] parts = line.split(" ", 2);
      Files.write(directory.resolve(parts[0]), HexFormat.of().parseHex(parts[1]));
    }
    assertEquals(List.of(), problems());
    assertEquals(ETCD, newest().origin());
    assertEquals(second(65), newest().end());
    assertEquals(
        encoded(List.of(entry(64, "k", 3), entry(65, "k", 3))),
        encoded(read(newest(), Query.all(0, 99))));
  }

  @Test
  void aRevisionMaySpanBlocksInBothDirections() throws IOException {
    List<Entry> all = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      all.add(entry(64 + i / 30, "k" + i, i * 1000));
      writer.add(all.getLast());
    }
    writer.commit(70, second(70));
    assertEquals(encoded(all), encoded(read(newest(), Query.all(0, 99))));
    assertEquals(
        encoded(all.subList(0, 30).reversed()),
        encoded(read(newest(), new Query(64, 64, key -> true, true, true))));
    assertEquals(
        encoded(all.subList(33, 34)),
        encoded(read(newest(), new Query(0, 99, Bytes.utf8("k33")::equals, false, true))));
  }

  @Test
  void aReaderFollowsAMergeAndACopyMayKeepBothForms() throws IOException {
    commit(65, 67, 69);
    Timeline openedBefore = newest();
    commit(71);
    writer.merge(Instant.now().plus(Duration.ofHours(1)));
    writer.deleteReplaced(Instant.EPOCH);
    assertTrue(Files.exists(segment(64, 65)));
    assertEquals(8, read(newest(), Query.all(0, 99)).size());
    assertEquals(List.of(), problems());
    writer.deleteReplaced(Instant.MAX);
    assertFalse(Files.exists(segment(64, 65)));
    assertEquals(6, read(openedBefore, Query.all(0, 99)).size());
    assertEquals(List.of(), problems());
  }

  @Test
  void pruningKeepsTheBaseOfTheOldestMoment() throws IOException {
    commit(65, 67, 69);
    writer.addBase(new Base(snapshot(), 66, second(66)));
    prune(second(65));
    Timeline openedBefore = newest();
    assertEquals(63, openedBefore.first());
    prune(second(1000));
    assertEquals(3, read(newest(), Query.all(0, 99)).size());
    assertEquals(List.of(), problems());
    assertFails("has just been pruned", () -> read(openedBefore, Query.all(0, 99)));

    writer.begin(GAP, snapshot(), second(2000));
    prune(second(1999));
    assertEquals(2, Archive.open(directory).timelines().size());
    prune(second(2000));
    assertEquals(1, Listing.of(directory).size());
  }

  @Test
  void aDamagedBaseDoesNotReplaceAnOlderOne() throws IOException {
    commit(65);
    writer.addBase(new Base(snapshot(), 65, second(65)));
    Files.write(newest().bases().getLast().file(), new byte[100]);
    assertTrue(prune(second(1000)).getFirst().contains("unusable"));
    assertEquals(63, newest().first());
  }

  @Test
  void aMarkRevealsALostEnd() throws IOException {
    commit(65, 67);
    newest().requireEnd();
    Files.delete(segment(66, 67));
    assertThrows(DamagedArchive.class, newest()::requireEnd);
  }

  @Test
  void anInterruptedPruningIsValidAndIsFinished() throws IOException {
    commit(65, 67, 69);
    writer.addBase(new Base(snapshot(), 67, second(67)));
    Path oldest = newest().bases().getFirst().file();
    Files.move(oldest, Path.of(oldest.toString().replace(".db", ".part")));
    Files.delete(segment(64, 65));
    assertEquals(List.of(), problems());
    writer.reload();
    assertFalse(Files.exists(segment(66, 67)));
    assertEquals(List.of(), problems());
  }

  @Test
  void eachMissingOrAlteredFileIsNamed() throws IOException {
    commit(65, 67, 69);
    Listing files = Listing.of(directory).getFirst();
    for (FileName name : files.names()) {
      Path file = files.path(name);
      byte[] content = Files.readAllBytes(file);
      for (int at = 0; at < content.length; at += content.length / 12) {
        byte[] altered = content.clone();
        altered[at] ^= 1;
        Files.write(file, altered);
        assertTrue(problems().toString().contains(name.text()), name + " at " + at);
      }
      Files.delete(file);
      assertEquals(
          content.length > 0,
          problems().toString().contains(name.text() + " is missing"),
          name::text);
      Files.write(file, content);
    }
    Files.delete(segment(66, 67));
    assertFails("revisions 66 to 67", () -> read(newest(), Query.all(0, 99)));
    assertFails("revisions 66 to 67", writer::timeline);
    assertEquals(64, Archive.open(directory).at(second(64)).revision());
  }

  @Test
  void aNewerFormatIsNeitherReadNorContinued() throws IOException {
    commit(65);
    Path file = segment(64, 65);
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
    int frame = bytes.limit() - 20;
    int length = bytes.putInt(frame + 4, 2).getInt(frame);
    Files.write(
        file,
        bytes.putInt(frame + 16, Crc32c.of(bytes.slice(frame - length, length + 16))).array());
    writer.close();
    assertFails("use a newer conclavectl", () -> read(newest(), Query.all(0, 99)));
    assertFails("use a newer conclavectl", () -> ArchiveWriter.open(directory));
  }

  @Test
  void aTimeSelectsARevisionUnlessTheArchiveLacksIt() throws IOException {
    commit(65, 67, 90);
    writer.commit(90, second(100));
    writer.begin(GAP, snapshot(), second(200));
    Archive archive = Archive.open(directory);
    for (int time = 63; time <= 100; time++) {
      assertEquals(Math.min(time, 90), archive.at(second(time)).revision());
    }
    assertTrue(archive.at(second(66)).caveat().isEmpty());
    assertTrue(archive.at(second(85)).caveat().orElseThrow().contains("was behind"));
    assertTrue(archive.at(63).caveat().orElseThrow().contains("2 timelines"));
    assertFails("before the start", () -> archive.at(second(62)));
    assertFails("gap of the archive, because of a compaction", () -> archive.at(second(101)));
    assertFails("after the end", () -> archive.at(91));
  }

  @Test
  void aWrongClockIsFoundWithoutFetchingAllSegments() throws IOException {
    for (int revision = 64; revision < 264; revision++) {
      long time = 1000L * (revision == 100 ? 7300 : revision);
      writer.add(new Entry(new Change().revision(revision).time(time).key("k"), 0));
      writer.commit(revision, second(revision));
    }
    var store = new DirectoryStore(directory);
    var calls = new AtomicInteger();
    InvocationHandler counting =
        (proxy, method, arguments) -> {
          calls.incrementAndGet();
          return method.invoke(store, arguments);
        };
    try (var files =
        new FetchedFiles(
            (ObjectStore)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {ObjectStore.class}, counting))) {
      Archive archive = Archive.open(files);
      assertEquals(1, calls.get(), "opening only lists");
      assertFails("230 if the first clock was ahead, or 99", () -> archive.at(second(230)));
      assertEquals(99, archive.at(second(99)).revision());
      assertTrue(calls.get() < 40, calls::toString);
    }
  }

  @Test
  void aTimeThatTheArchiversClockRepeatedIsRefused() throws IOException {
    commit(70, 90);
    writer.begin(GAP, snapshot(), second(80));
    writer.commit(63, second(100));
    assertFails("clock was set back", () -> Archive.open(directory).at(second(85)));
    assertEquals(75, Archive.open(directory).at(second(75)).revision());
  }

  @Test
  void thereIsOneWriterAndItsUncommittedEntriesAreDropped() throws IOException {
    assertFails("another 'archive run'", () -> ArchiveWriter.open(directory));
    writer.add(entry(64, "lost", 300_000));
    writer.reload();
    commit(64);
    assertEquals(1, read(newest(), Query.all(0, 99)).size());
    assertEquals(
        "rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(segment(64, 64))));
  }

  private List<String> prune(Instant cutoff) throws IOException {
    List<String> warnings = new ArrayList<>();
    var archive = new StoredArchive(new DirectoryStore(directory), directory);
    new ManualPruning(archive, cutoff, Pruner.of(directory, warnings::add))
        .apply(Duration.ofDays(7));
    return warnings;
  }

  private void commit(long... ends) throws IOException {
    for (long end : ends) {
      for (long revision = writer.last() + 1; revision <= end; revision++) {
        writer.add(entry(revision, "k", 3));
      }
      writer.commit(end, second(end));
    }
  }

  private static Entry entry(long revision, String key, int bytes) {
    var now = new KeyValue().key(key).value("n".repeat(bytes)).modRevision(revision).lease(5);
    var previous = new KeyValue().key(key).value("p".repeat(bytes + 1)).version(2);
    return new Entry(
        new Change()
            .revision(revision)
            .time(revision * 1000)
            .user("ann")
            .key(key)
            .kv(revision % 2 == 0 ? Optional.of(now) : Optional.empty())
            .prevKv(previous)
            .prevHasTtl(true),
        revision);
  }

  private static List<Bytes> encoded(List<Entry> entries) {
    return entries.stream()
        .map(
            entry -> Protobuf.encode(entry.change()).concat(Bytes.utf8(" " + entry.leaseSeconds())))
        .toList();
  }

  private static List<Entry> read(Timeline timeline, Query query) throws IOException {
    List<Entry> entries = new ArrayList<>();
    timeline.read(query, entries::add);
    return entries;
  }

  private static void assertFails(String text, Callable<?> action) {
    String message = String.valueOf(assertThrows(IOException.class, action::call).getMessage());
    assertTrue(message.contains(text), message);
  }

  private static Instant second(long number) {
    return Instant.ofEpochSecond(number);
  }

  private Path snapshot() throws IOException {
    return Files.copy(samples.resolve("snapshot.db"), writer.downloadFile());
  }

  private Path segment(long first, long last) {
    return directory.resolve(FileName.segment(writer.timelineId(), first, last).text());
  }

  private Timeline newest() throws IOException {
    return Archive.open(directory).newest();
  }

  private List<String> problems() throws IOException {
    return ArchiveCheck.problems(new LocalFiles(directory), Optional.empty(), line -> {});
  }
}
