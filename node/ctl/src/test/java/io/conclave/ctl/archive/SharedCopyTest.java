package io.conclave.ctl.archive;

import static io.conclave.ctl.CtlOutput.assertContains;
import static io.conclave.ctl.CtlOutput.run;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.archive.copy.Copier;
import io.conclave.ctl.archive.copy.CopyState;
import io.conclave.ctl.archive.format.BaseInfo;
import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.format.SegmentWriter;
import io.conclave.ctl.archive.format.TimelineId;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.Base;
import io.conclave.ctl.archive.read.Coverage;
import io.conclave.ctl.archive.read.FetchedFiles;
import io.conclave.ctl.archive.read.LocalFiles;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.archive.replay.ArchiveCheck;
import io.conclave.ctl.archive.store.StoreOptions;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.etcd.Samples;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.KeyValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reads a copy that several archivers have written. Each snapshot has revision 63. */
final class SharedCopyTest {
  private static final TimelineId WITHOUT_ID = new TimelineId(1, "");

  private final Path home;
  private final Path copy;
  private final Path temporary;
  private final TimelineId lost = TimelineId.NONE.next();
  private final TimelineId fresh = TimelineId.NONE.next();

  SharedCopyTest(@TempDir Path home) throws IOException {
    this.home = home;
    this.copy = Files.createDirectory(home.resolve("copy"));
    this.temporary = Files.createDirectory(home.resolve("temporary"));
    Samples.unpackV3(home);
  }

  @Test
  void timelinesWithOneNumberStayApartAndTheUserCanChoose() throws IOException {
    base(lost, 7, 100);
    segment(lost, 64, 70, "/lost-key", 110);
    base(fresh, 7, 200);
    segment(fresh, 64, 65, "/fresh-key", 210);
    assertContains(run(0, "archive", "verify", copy.toString()), "intact");

    assertContains(restore(0, "--to=65"), "Timeline " + fresh, "newest", "--timeline " + lost);
    assertFalse(restored().contains("/lost-key"));
    assertContains(restore(0, "--timeline=" + lost), "revision 70", "--timeline names it");
    assertTrue(restored().contains("/lost-key"));
    assertFalse(restored().contains("/fresh-key"));
    assertContains(restore(0, "--timeline=" + fresh), "continues at revision 100000070");
    assertContains(restore(1, "--timeline=1"), "matches 2 timelines", lost.toString());

    String noMember = "--endpoints=unix://" + home.resolve("none");
    String choice = "--timeline=" + lost;
    assertContains(
        run(0, "history", noMember, "--archive=" + copy, choice, "--prefix", "/"), "/lost-key");
    assertContains(run(128, "history", noMember, choice, "/"), "needs --archive");
    assertContains(run(128, "history", noMember, "--s3-secret-key=hidden", "/"), "=SECRET needs");
  }

  @Test
  void ageComesFromTimesAndAncestorsButNotFromNumbers() throws IOException {
    TimelineId afterClockWasSetBack = lost.next();
    var withClockAhead = new TimelineId(8, "").next();
    base(lost, 7, 100);
    base(afterClockWasSetBack, 7, 50, lost);
    base(fresh, 8, 200);
    base(withClockAhead, 9, Instant.now().getEpochSecond() + 1_000_000);
    assertEquals(
        List.of(withClockAhead, lost, afterClockWasSetBack, fresh),
        Archive.open(copy).timelines().stream().map(Timeline::id).toList());
    assertEquals(
        List.of(), ArchiveCheck.problems(new LocalFiles(copy), Optional.empty(), line -> {}));

    TimelineId absent = fresh.next();
    base(absent.next(), 8, 300, absent, fresh);
    assertContains(
        ArchiveCheck.problems(new LocalFiles(copy), Optional.empty(), line -> {}).toString(),
        absent + " are missing");
  }

  @Test
  void aTimelineThatEndsInTheFutureDoesNotFillLaterGaps() throws IOException {
    base(lost, 7, 100);
    base(lost, 7, Instant.now().getEpochSecond() + 1_000_000);
    base(lost.next(), 7, 200, lost);
    base(fresh, 7, 300);
    assertContains(restore(0, "--to=" + Instant.ofEpochSecond(150)), "Timeline " + lost);
    assertContains(restore(1, "--to=" + Instant.ofEpochSecond(250)), "in a gap");
    assertContains(restore(1, "--to=" + Instant.ofEpochSecond(350)), "after the end");
    assertEquals(1, Coverage.of(Archive.open(copy)).gaps().size());
  }

  @Test
  void aTimelineWithoutIdIsNotCopiedIntoAnotherArchive() throws IOException {
    base(WITHOUT_ID, 7, 100);
    Path target = Files.move(copy, home.resolve("target"));
    Files.createDirectory(copy);
    base(WITHOUT_ID, 7, 200);
    assertContains(assertThrows(IOException.class, () -> copyTo(target)).toString(), "could mix");
    assertEquals(1, count(target, ".db"));

    // After a long outage, the archiver's own target shares no snapshot either.
    new CopyState(target.toString(), 63, Instant.ofEpochSecond(100), "").write(copy);
    copyTo(target);
    assertEquals(2, count(target, ".db"));
    Files.delete(copy.resolve(CopyState.FILE));
    copyTo(target);
  }

  @ParameterizedTest
  @CsvSource({"7", "8"})
  void theOperatorChoosesBetweenTwoClustersThatHaveAMoment(long id) throws IOException {
    base(lost, 7, 100);
    segment(lost, 64, 70, "/lost-key", 300);
    base(fresh, id, 200);
    segment(fresh, 64, 65, "/fresh-key", 310);
    for (String moment : List.of("now", "65", Instant.ofEpochSecond(250).toString())) {
      assertContains(restore(1, "--to=" + moment), "--timeline " + lost, "--timeline " + fresh);
    }
    restore(0, "--to=70");
    restore(0, "--to=" + Instant.ofEpochSecond(150));
    restore(0, "--timeline=" + fresh);
  }

  @Test
  void twoArchiversOfOneClusterNeedNoChoiceUntilTheNewerLosesItsSnapshot() throws IOException {
    base(lost, 7, 100);
    segment(lost, 64, 65, "/key", 300);
    base(fresh, 7, 200);
    segment(fresh, 64, 66, "/key", 310);
    base(fresh, 7, 400);
    restore(0, "--to=now");
    for (Base base : Archive.open(copy).newest().bases()) {
      Files.delete(base.file());
    }
    assertContains(restore(1, "--to=now"), fresh + " is missing");
  }

  @Test
  void oldFilesUnderAMountPointAreNoCopyEvenAfterAMistypedTarget() throws IOException {
    base(lost, 7, 100);
    Path hidden = home.resolve("hidden");
    Path target = home.resolve("target");
    copyTo(hidden);
    segment(lost, 64, 70, "/key", 110);
    base(fresh, 7, 200);
    copyTo(target);
    CopyState copied = CopyState.read(copy).orElseThrow();
    new CopyState(
            copied.target(),
            70,
            copied.time(),
            "",
            copied.oldest(),
            copied.keep(),
            copied.keys(),
            copied.inode())
        .write(copy);
    copyTo(home.resolve("mistyped"));

    Files.move(target, home.resolve("unmounted"));
    Files.move(hidden, target);
    assertContains(assertThrows(IOException.class, () -> copyTo(target)).toString(), "vanished");
    assertEquals(1, count(target, ".db"));
  }

  @Test
  void nothingIsWrittenInPlaceOfAVanishedMount() throws IOException {
    base(lost, 7, 100);
    Path target = home.resolve("target");
    try (Copier running = copier(target)) {
      running.round();
      Path unmounted = Files.move(target, home.resolve("unmounted"));
      Files.createDirectory(target);
      segment(lost, 64, 65, "/key", 110);
      assertContains(assertThrows(IOException.class, running::round).toString(), "vanished");
      assertContains(assertThrows(IOException.class, () -> copyTo(target)).toString(), "vanished");
      assertEquals(0, count(target, ""));
      Files.delete(target);
      Files.move(unmounted, target);
      running.round();
      run(0, "archive", "status", copy.toString());
    }
  }

  @ParameterizedTest
  @CsvSource({"8,name different sources", "7,have different changes"})
  void twoArchivesWithoutIdsAreRefused(long cluster, String evidence) throws IOException {
    base(WITHOUT_ID, 7, 100);
    segment(WITHOUT_ID, 64, 67, "/lost-key", 110);
    base(WITHOUT_ID, cluster, 200);
    segment(WITHOUT_ID, 64, 65, "/fresh-key", 210);
    segment(WITHOUT_ID, 66, 69, "/fresh-key", 220);
    assertContains(restore(1, "--to=69"), "mixes two archives", evidence);
    assertContains(run(1, "archive", "verify", copy.toString()), evidence);
  }

  @Test
  void aTimelineWithoutIdIsContinuedAndItsSuccessorHasOne() throws IOException {
    base(WITHOUT_ID, 7, 100);
    try (var writer = ArchiveWriter.open(copy)) {
      writer.commit(64, Instant.ofEpochSecond(110));
      Path snapshot = Files.copy(home.resolve("snapshot.db"), writer.downloadFile());
      writer.begin(
          new Origin(false, 7, Origin.Cause.GAP, ""), snapshot, Instant.ofEpochSecond(120));
    }
    List<Timeline> both = Archive.open(copy).timelines();
    assertEquals(64, both.getFirst().last());
    assertEquals(16, both.getLast().id().unique().length());
    assertTrue(both.getLast().follows(both.getFirst()));
  }

  @Test
  void overlappingSegmentsAreReadOnceWithinTheLimitOfSpace() throws IOException {
    base(WITHOUT_ID, 7, 100);
    for (int first = 64; first < 124; first += 2) {
      segment(WITHOUT_ID, first, first + 2, "/key", 100 + first);
    }
    List<Long> all = LongStream.rangeClosed(64, 124).boxed().toList();
    try (FetchedFiles files = fetched(40_000)) {
      Timeline timeline = Archive.open(files).newest();
      for (boolean backward : List.of(false, true)) {
        List<Long> read = new ArrayList<>();
        timeline.read(
            new Query(0, 999, key -> true, backward, true),
            entry -> {
              assertTrue(count(files.directory(), ".changes") < 10);
              return read.add(entry.change().revision());
            });
        assertEquals(backward ? all.reversed() : all, read);
      }
      assertEquals(List.of(), ArchiveCheck.problems(files, Optional.empty(), line -> {}));
    }
  }

  @Test
  void onlyNeededFilesAreFetchedAndNoneIsLeft() throws IOException {
    Path ofKilledProcess = Files.createDirectory(temporary.resolve("conclave-fetched-0-1"));
    Files.createFile(ofKilledProcess.resolve("lock"));
    Files.createFile(ofKilledProcess.resolve("plain.db"));
    for (int revision = 64; revision < 68; revision++) {
      base(lost, 7, revision);
      segment(lost, revision, revision, "/key", 100);
    }
    Path damaged = Files.writeString(copy.resolve(FileName.segment(lost, 65, 65).text()), "x");
    try (FetchedFiles files = fetched(1 << 20)) {
      Path directory = files.directory();
      Timeline timeline = Archive.open(files).newest();
      timeline.read(Query.all(64, 64), entry -> true);
      assertEquals(1, count(directory, ".changes"));
      assertEquals(0, count(directory, ".db"));
      for (Base base : timeline.bases()) {
        assertTrue(Files.exists(base.fetch()));
      }
      assertEquals(2, count(directory, ".db"));
      assertEquals(
          "rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)));
      var failure =
          assertThrows(DamagedArchive.class, () -> timeline.read(Query.all(0, 99), entry -> true));
      assertContains(failure.toString(), damaged.toString());
    }
    assertEquals(0, count(temporary, ""));
  }

  @Test
  void aLeftoverAnnouncementOfABaseHidesNoLoss() throws IOException {
    base(lost, 7, 100);
    Files.createFile(
        copy.resolve(FileName.at(FileName.Kind.PART, lost, 63, Instant.ofEpochSecond(100)).text()));
    assertEquals(
        List.of(), ArchiveCheck.problems(new LocalFiles(copy), Optional.empty(), line -> {}));
    segment(lost, 66, 67, "/key", 110);
    assertContains(
        ArchiveCheck.problems(new LocalFiles(copy), Optional.empty(), line -> {}).toString(),
        "revisions 64 to 65");
  }

  @Test
  void anUnrelatedEncryptedFileDoesNotStopAPlainCopy() throws IOException {
    base(lost, 7, 100);
    Path target = Files.createDirectory(home.resolve("target"));
    Files.writeString(target.resolve("notes.txt.gpg"), "unrelated");
    copyTo(target);
    assertEquals(1, count(target, ".db"));
    assertTrue(StoreOptions.isPlainDirectory(target.toString()));
  }

  @Test
  void anEncryptedCopyIsPrunedWithoutAKey() throws IOException {
    base(lost, 7, 100);
    base(lost, 7, 200);
    Path newest = Archive.open(copy).newest().bases().getLast().file();
    try (Stream<Path> files = Files.list(copy)) {
      for (Path file : files.toList()) {
        Files.writeString(Files.move(file, Path.of(file + ".gpg")), "unreadable without a key");
      }
    }
    assertContains(run(0, "archive", "prune", "--yes", copy.toString()), "The files are deleted");
    assertEquals(2, count(copy, ".gpg"));
    assertContains(run(0, "archive", "status", copy.toString()), lost + ", cluster unknown");
    assertTrue(Files.exists(Path.of(newest + ".gpg")));
    assertFalse(StoreOptions.isPlainDirectory(copy.toString()));
  }

  @Test
  void aFormerRsyncTargetKeepsItsRetention() throws IOException {
    for (int day = 0; day < 12; day++) {
      base(WITHOUT_ID, 7, Duration.ofDays(day).toSeconds());
    }
    Path target = Files.move(copy, home.resolve("target"));
    Files.createDirectory(copy);
    base(fresh, 7, Duration.ofDays(12).toSeconds());
    Path keep = Files.writeString(target.resolve("keep"), "long\n");
    assertContains(
        assertThrows(IOException.class, () -> copyTo(target)).toString(), keep.toString());

    Files.writeString(keep, "30d\n");
    Files.createFile(target.resolve("lock")); // rsync copies the archiver's lock file too.
    for (int start = 0; start < 2; start++) {
      copyTo(target);
      assertEquals(13, count(target, ".db"));
      assertFalse(Files.exists(keep));
      assertContains(run(0, "archive", "prune", target.toString()), "retention of 30 days");
    }
  }

  private void copyTo(Path target) throws IOException {
    try (Copier copier = copier(target)) {
      assertTrue(copier.round());
    }
  }

  private Copier copier(Path target) {
    var settings =
        new Copier.Settings(
            target.toString(),
            Duration.ofDays(7),
            Optional.empty(),
            Optional::empty,
            () -> new StoreOptions().open(target.toString()));
    return new Copier(copy, settings, Runnable::run, () -> 0, line -> {});
  }

  private FetchedFiles fetched(long keptBytesMax) throws IOException {
    return new FetchedFiles(new StoreOptions().open(copy.toString()), temporary, keptBytesMax);
  }

  private static long count(Path directory, String suffix) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().endsWith(suffix)).count();
    }
  }

  private void base(TimelineId id, long cluster, long second, TimelineId... ancestors)
      throws IOException {
    FileName name = FileName.at(FileName.Kind.INFO, id, 63, Instant.ofEpochSecond(second));
    Path file =
        Files.copy(home.resolve("snapshot.db"), copy.resolve(name.as(FileName.Kind.DB).text()));
    var origin = new Origin(false, cluster, Origin.Cause.FIRST, "");
    var info = new BaseInfo(origin, BaseInfo.sha256Of(file), List.of(ancestors));
    Files.write(copy.resolve(name.text()), info.encode(name).unsafeArray());
  }

  private void segment(TimelineId id, int first, int last, String key, int second)
      throws IOException {
    long time = second * 1000L;
    try (var writer = new SegmentWriter(copy.resolve("new.tmp"), Instant.ofEpochMilli(time))) {
      for (long revision = first; revision <= last; revision++) {
        var state =
            new KeyValue().key(key).createRevision(64).modRevision(revision).version(revision - 63);
        writer.add(new Entry(new Change().revision(revision).time(time).key(key).kv(state), 0));
      }
      FileName name = FileName.segment(id, first, last);
      writer.complete(name, time, time);
      writer.publish(name);
    }
  }

  private String restore(int status, String flag) {
    return run(status, "archive", "restore", copy.toString(), home + "/out.db", flag);
  }

  private String restored() throws IOException {
    return Files.readString(home.resolve("out.db"), ISO_8859_1);
  }
}
