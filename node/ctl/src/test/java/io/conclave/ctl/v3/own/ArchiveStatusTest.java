package io.conclave.ctl.v3.own;

import io.conclave.base.Bytes;
import io.conclave.ctl.CtlOutput;
import io.conclave.ctl.archive.copy.CopyState;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.read.Base;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.etcd.v3.EtcdExport;
import io.conclave.etcd.v3.SnapshotRecords;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.Stamp;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code archive status} without a server. */
class ArchiveStatusTest {
  private final Instant start = Instant.ofEpochSecond(Instant.now().getEpochSecond() - 7200);
  private final Path home;
  private final Path archive;
  private final ArchiveWriter writer;
  private KeySpace tree = KeySpace.initial(KeySpace.HISTORY_MAX_DEFAULT);

  ArchiveStatusTest(@TempDir Path home) throws IOException {
    this.home = home;
    this.archive = home.resolve("archive");
    this.writer = ArchiveWriter.open(archive);
  }

  @BeforeEach
  void begin() throws IOException {
    writer.begin(new Origin(true, 1, Origin.Cause.FIRST, ""), snapshotAt(5), start);
  }

  @AfterEach
  void close() throws IOException {
    writer.close();
  }

  @Test
  void aRecordedGapIsShownAndIsNoProblem() throws IOException {
    writer.commit(7, start.plusSeconds(10));
    writer.addBase(base(snapshotAt(7), start.plusSeconds(10)));
    writer.begin(
        new Origin(true, 1, Origin.Cause.GAP, "compacted"), snapshotAt(9), start.plusSeconds(60));
    expect("status", 0, "revisions 5 to 7", "revisions 9 to 9", "(compacted)");
    expect(
        "status -w json",
        0,
        "'gaps':[{'from':'%s','until':'%s','reason':'compacted'}]"
            .formatted(start.plusSeconds(10), start.plusSeconds(60)),
        "'problems':[]");
  }

  @Test
  void lostChangesEndAPeriodUntilTheNextSnapshot() throws IOException {
    for (int revision = 6; revision <= 11; revision++) {
      writer.commit(revision, start.plusSeconds(revision));
    }
    writer.addBase(base(snapshotAt(9), start.plusSeconds(9)));
    Files.delete(file("*07.changes"));
    Files.delete(file("*11.changes"));
    expect(
        "status",
        1,
        "revisions 5 to 6",
        "revisions 9 to 10",
        "(files are missing)",
        "7 to 7",
        "11 to 11");
  }

  @Test
  void theMaximumAgeAppliesToTheArchiveAndItsCopy() throws IOException {
    expect("status --max-age 3h", 0);
    expect("status --max-age 1h", 1, "the archive is older");
    writer.commit(6, start.plusSeconds(7200));
    expect("status --max-age 1h", 0);
    new CopyState("/vault", 5, start, "no space").write(archive);
    expect("status", 1, "2h behind", "no space");
    expect("status --max-age 1h -w json", 1, "'lag_seconds':7200", "the copy is older");
  }

  @Test
  void theCopysOldestMomentItsKeyAndItsMountAreShown() throws IOException {
    for (int days : new int[] {29, -1}) {
      var keys = new CopyState.Keys("a", start, Optional.of(start.plus(Duration.ofDays(days))));
      new CopyState("s3://b", 5, start, "", Optional.of(start), Duration.ZERO, keys, "")
          .write(archive);
      expect("status", days > 0 ? 0 : 1, "oldest moment is", "expires at");
    }
    expect("status -w json", 1, "'oldest':'" + start, "key_expires_at");
    new CopyState(home.resolve("unmounted").toString(), 5, start, "").write(archive);
    expect("status", 1, "vanished");
  }

  @Test
  void aTruncatedFileInTheCopyIsAProblem() throws IOException {
    Path copy = Files.createDirectory(home.resolve("copy"));
    Path base = Files.copy(file("*.db"), copy.resolve(file("*.db").getFileName()));
    new CopyState(copy.toString(), 5, start, "").write(archive);
    expect("status", 0);
    Files.write(base, new byte[100]);
    expect("status", 1, base.getFileName() + " is empty or truncated");
  }

  @Test
  void anEmptyFileIsAProblemWithOrWithoutEncryption() throws IOException {
    Path base = Files.write(file("*.db"), new byte[0]);
    expect("status", 1, base + " is empty");
    Files.move(base, Path.of(base + ".gpg"));
    expect("status", 1, base + " is empty");
  }

  @Test
  void aWrongClockDoesNotSatisfyTheMaximumAge() throws IOException {
    writer.commit(6, start.plus(Duration.ofDays(365)));
    expect("status --max-age 1h", 1, "check the clocks");
  }

  @Test
  void onlyAnEncryptedDirectoryIsSaidToRecordNoVerification() throws IOException {
    expect("status", 0, "Verification: none recorded yet\n");
    Files.move(file("*.db"), Path.of(file("*.db") + ".gpg"));
    Files.move(file("*.info"), Path.of(file("*.info") + ".gpg"));
    expect("status", 0, "Verification: results are not recorded");
  }

  @Test
  void aFailedVerificationCountsUntilOnePasses() throws IOException {
    byte[] intact = Files.readAllBytes(file("*.db"));
    Files.write(file("*.db"), new byte[intact.length]);
    expect("verify", 1);
    expect("status", 1, "failed at", file("*.db").toString());
    Files.write(file("*.db"), intact);
    expect("verify", 0);
    expect("status", 0, "passed at");
  }

  private Path file(String glob) throws IOException {
    try (var files = Files.newDirectoryStream(archive, glob)) {
      return files.iterator().next();
    }
  }

  private Path snapshotAt(long revision) throws IOException {
    var set =
        new Command.Set(KeyPath.of(Bytes.utf8("/k")), Bytes.EMPTY, false, Ttl.PERMANENT, false);
    while (tree.revision() < revision) {
      tree = tree.apply(set, Stamp.ZERO).after();
    }
    Path saved = home.resolve("saved.db");
    try (var export = EtcdExport.of(tree, LogPosition.ORIGIN, ClusterOrigin.NEW, home);
        OutputStream out = Files.newOutputStream(saved)) {
      export.writeTo(out);
    }
    return saved;
  }

  private void expect(String command, int status, String... parts) {
    List<String> words = new ArrayList<>(List.of(("archive " + command).split(" ", -1)));
    words.add(archive.toString());
    CtlOutput.assertContains(CtlOutput.run(status, words).replace('"', '\''), parts);
  }

  private static Base base(Path snapshot, Instant time) throws IOException {
    return new Base(snapshot, SnapshotRecords.revision(snapshot), time);
  }
}
