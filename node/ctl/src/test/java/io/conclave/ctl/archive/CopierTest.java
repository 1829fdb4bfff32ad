package io.conclave.ctl.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.archive.copy.Copier;
import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.Base;
import io.conclave.ctl.archive.read.Listing;
import io.conclave.ctl.archive.read.LocalFiles;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.archive.replay.ArchiveCheck;
import io.conclave.ctl.archive.store.DirectoryStore;
import io.conclave.ctl.archive.store.ObjectStore;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.etcd.Samples;
import io.conclave.net.grpc.Change;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each timeline begins at revision 63. The target is verified after each single change. */
final class CopierTest {
  private static final Origin ETCD = new Origin(false, 7, Origin.Cause.FIRST, "it was created");
  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration WEEK = Duration.ofDays(7);

  @TempDir private static Path samples;
  @TempDir private Path home;
  private final List<String> log = new ArrayList<>();
  private Duration keep = WEEK;
  private Optional<Duration> copyKeep = Optional.empty();
  private Executor background = Runnable::run;
  private Instant date = Instant.parse("2026-01-01T00:00:00Z");
  private long nanos;
  private Path directory;
  private ArchiveWriter writer;
  private Target target;
  private Copier copier;

  /** A store that cannot be read, like an encrypted one, and that can kill its caller. */
  private static final class Target implements ObjectStore {
    private static final String KILLED = "killed";

    final Path directory;
    final List<String> changes = new ArrayList<>();
    Random random = new Random(0);
    int killsOneIn;
    boolean wasKilled;
    boolean isWhole = true;
    boolean mayDelete = true;

    Target(Path directory) {
      this.directory = directory;
    }

    @Override
    public String location() {
      return "target";
    }

    @Override
    public void list(String prefix, Consumer<Item> visitor) throws IOException {
      List<Item> items = new ArrayList<>();
      new DirectoryStore(directory).list(prefix, items::add);
      items.sort((one, other) -> one.name().compareTo(other.name()));
      Collections.shuffle(items, random);
      items.forEach(visitor);
    }

    @Override
    public void put(String name, Path content) throws IOException {
      assertFalse(Files.exists(directory.resolve(name)), name);
      Files.copy(content, directory.resolve(name));
      changed(name);
    }

    @Override
    public void get(String name, Path destination) {
      throw new AssertionError("the copier has read " + name);
    }

    @Override
    public void delete(Collection<String> names) throws IOException {
      if (!mayDelete) {
        throw new AccessDeniedException(location());
      }
      for (String name : names) {
        if (Files.deleteIfExists(directory.resolve(name))) {
          changed("deleted " + name);
        }
      }
    }

    private void changed(String change) throws IOException {
      changes.add(change);
      if (isWhole && !Listing.of(directory).isEmpty()) {
        assertEquals(
            List.of(),
            ArchiveCheck.problems(new LocalFiles(directory), Optional.empty(), line -> {}),
            changes::toString);
      }
      if (killsOneIn > 0 && random.nextInt(killsOneIn) == 0) {
        wasKilled = true;
        throw new IOException(KILLED);
      }
    }

    @Override
    public void close() {}
  }

  @BeforeAll
  static void unpack() throws IOException {
    Samples.unpackV3(samples);
  }

  @BeforeEach
  void begin() throws IOException {
    target = new Target(Files.createDirectory(home.resolve("target")));
    startOnEmptyDisk();
  }

  @AfterEach
  void close() throws IOException {
    writer.close();
  }

  @ParameterizedTest(name = "a kill after one of {0} steps")
  @ValueSource(ints = {1, 4})
  @Tag("gate")
  void theTargetIsValidAfterEachKillAndCatchesUp(int seed) throws IOException {
    target.random = new Random(seed);
    target.killsOneIn = seed;
    for (int period = 0; period < 8; period++) {
      if (period == 2) {
        writer.begin(ETCD, snapshot(), date);
      }
      commit(2);
      copyAfter(Duration.ofDays(4));
      commit(1 + target.random.nextInt(2));
      if (target.random.nextBoolean()) {
        merge();
      }
      addBase();
      copyAfter(Duration.ZERO);
      assertCurrent();
    }
    assertEquals(1, Listing.of(target.directory).size());
    assertTrue(copy().newest().first() > 63);
    copyAfter(Duration.ZERO);
    target.changes.clear();
    restart();
    copyAfter(Duration.ZERO);
    assertTrue(target.changes.stream().allMatch(change -> change.startsWith("deleted")));
  }

  @ParameterizedTest
  @ValueSource(ints = {-365, 365})
  void aNewArchiverWithAWrongDateAndAShortRetentionKeepsThePast(int days) throws IOException {
    commit(2);
    addBase();
    copyAfter(Duration.ZERO);
    Path oldest = copy().newest().bases().getFirst().file();
    writer.close();
    date = date.plus(Duration.ofDays(days));
    keep = Duration.ofMinutes(3);
    startOnEmptyDisk();
    copyAfter(Duration.ZERO);
    copyAfter(WEEK.minus(DAY));
    assertTrue(Files.exists(oldest));
    restart();
    copyAfter(DAY);
    assertFalse(Files.exists(oldest));
    assertTrue(Files.exists(target.directory.resolve("keep-604800s")));
  }

  @Test
  void aTargetThatRefusesDeletionsStaysCurrent() throws IOException {
    target.mayDelete = false;
    for (int week = 0; week < 4; week++) {
      commit(2);
      addBase();
      copyAfter(WEEK);
      assertCurrent();
    }
    assertEquals(63, copy().newest().first());
    assertEquals(1, log.stream().filter(line -> line.contains("refuses deletions")).count());
    target.mayDelete = true;
    copyAfter(DAY);
    assertEquals(69, copy().newest().first());
  }

  @Test
  void aRoundTakesOneUploadAndAMergedFileReplacesThem() throws IOException {
    copyAfter(Duration.ZERO);
    target.changes.clear();
    for (int round = 0; round < 7; round++) {
      commit(2);
      copyAfter(Copier.INTERVAL);
    }
    assertEquals(8, target.changes.size(), "one of the uploads is a mark");
    merge();
    copyAfter(Copier.INTERVAL);
    copyAfter(DAY);
    assertEquals(List.of(), Listing.of(target.directory).getFirst().all(FileName.Kind.CHANGES));
    assertCurrent();
  }

  @Test
  void changesPassASlowBaseAndADamagedOneIsNotSent() throws IOException {
    copyAfter(Duration.ZERO);
    List<Runnable> waiting = new ArrayList<>();
    background = waiting::add;
    restart();
    commit(1);
    addBase();
    assertFalse(copier.round());
    commit(2);
    assertFalse(copier.round());
    assertCurrent();
    Files.write(writer.newestBase().orElseThrow().file(), new byte[100]);
    waiting.getFirst().run();
    assertThrows(IOException.class, copier::round);
    assertEquals(1, copy().newest().bases().size());
    assertTrue(copier.state().error().contains("unusable"));
  }

  @Test
  void aDamagedFirstBaseLetsOthersPassAndIsSentAfterItsRepair() throws IOException {
    Path first = writer.newestBase().orElseThrow().file();
    commit(1);
    addBase();
    byte[] intact = Files.readAllBytes(first);
    Files.write(first, new byte[0]);
    assertThrows(IOException.class, copier::round);
    assertEquals(64, copy().newest().first());

    Files.write(first, intact);
    assertThrows(IOException.class, copier::round, "the next attempt waits");
    target.isWhole = false;
    copyAfter(Copier.INTERVAL);
    assertEquals(63, copy().newest().first());
    assertCurrent();
  }

  @Test
  void whatAShorterRetentionHasPrunedIsNotSentAgain() throws IOException {
    copyKeep = Optional.of(DAY);
    restart();
    for (int day = 0; day < 5; day++) {
      commit(1);
      addBase();
      copyAfter(DAY);
      restart();
    }
    assertEquals(67, copy().newest().first());
    assertEquals(target.changes.stream().distinct().toList(), target.changes);
  }

  @ParameterizedTest
  @CsvSource({"DB, 0", "DB, 4096", "INFO, 0", "CHANGES, 0", "CHANGES, 10"})
  void aTruncatedFileIsReportedUntilItIsDeletedAndSentAgain(FileName.Kind kind, int bytes)
      throws IOException {
    commit(1);
    copyAfter(Duration.ZERO);
    Path file = truncateNewest(kind, bytes);
    copyAfter(Duration.ofMinutes(1));
    String error = copier.state().error();
    assertTrue(error.startsWith(file.getFileName() + " is empty or truncated"), error);
    Files.delete(file);
    copyAfter(Duration.ofMinutes(1));
    assertEquals("", copier.state().error());
    assertEquals(
        List.of(),
        ArchiveCheck.problems(new LocalFiles(target.directory), Optional.empty(), line -> {}));
  }

  @Test
  void aTruncatedBaseDoesNotReplaceOlderFiles() throws IOException {
    commit(1);
    addBase();
    copyAfter(Duration.ZERO);
    Path file = truncateNewest(FileName.Kind.DB, 4096);
    for (int week = 0; week < 3; week++) {
      commit(1);
      copyAfter(WEEK);
    }
    assertEquals(63, copy().newest().first());
    Files.delete(file);
    copyAfter(DAY);
    copyAfter(DAY);
    assertEquals(64, copy().newest().first());
  }

  @Test
  void aTruncatedMergedFileDoesNotReplaceItsParts() throws IOException {
    for (int round = 0; round < 7; round++) {
      commit(2);
      copyAfter(Copier.INTERVAL);
    }
    merge();
    copyAfter(Copier.INTERVAL);
    truncateNewest(FileName.Kind.MERGED, 10);
    copyAfter(DAY);
    assertCurrent();
  }

  private Path truncateNewest(FileName.Kind kind, int bytes) throws IOException {
    target.isWhole = false;
    Listing files = Listing.of(target.directory).getLast();
    Path file = files.path(files.all(kind).getLast());
    return Files.write(file, Arrays.copyOf(Files.readAllBytes(file), bytes));
  }

  private void assertCurrent() throws IOException {
    Timeline newest = copy().newest();
    List<Long> revisions = new ArrayList<>();
    newest.read(Query.all(0, Long.MAX_VALUE), entry -> revisions.add(entry.change().revision()));
    assertEquals(
        LongStream.rangeClosed(newest.first() + 1, writer.last()).boxed().toList(), revisions);
    assertEquals(writer.last(), copier.state().revision());
  }

  private Archive copy() throws IOException {
    return Archive.open(target.directory);
  }

  private void copyAfter(Duration time) {
    nanos += time.toNanos();
    date = date.plus(time);
    for (int kills = 0; kills < 100; kills++) {
      try {
        assertTrue(copier.round());
        if (target.wasKilled) {
          throw new IOException(Target.KILLED); // A round outlives a failed deletion.
        }
        return;
      } catch (IOException killed) {
        assertEquals(Target.KILLED, killed.getMessage());
        restart();
      }
    }
    throw new AssertionError("the copy makes no progress: " + target.changes);
  }

  private void restart() {
    target.wasKilled = false;
    var settings =
        new Copier.Settings("s3://target", keep, copyKeep, Optional::empty, () -> target);
    copier = new Copier(directory, settings, background, () -> nanos, log::add);
  }

  private void startOnEmptyDisk() throws IOException {
    directory = Files.createTempDirectory(home, "archive");
    writer = ArchiveWriter.open(directory);
    writer.begin(ETCD, snapshot(), date);
    restart();
  }

  private void commit(int segments) throws IOException {
    for (int i = 0; i < segments; i++) {
      date = date.plusSeconds(1);
      long revision = writer.last() + 1;
      writer.add(new Entry(new Change().revision(revision).time(date.toEpochMilli()).key("k"), 0));
      writer.commit(revision, date);
    }
  }

  private void merge() throws IOException {
    writer.merge(Instant.now().plus(DAY));
    writer.deleteReplaced(Instant.MAX);
  }

  private void addBase() throws IOException {
    writer.addBase(new Base(snapshot(), writer.last(), date));
  }

  private Path snapshot() throws IOException {
    return Files.copy(samples.resolve("snapshot.db"), writer.downloadFile());
  }
}
