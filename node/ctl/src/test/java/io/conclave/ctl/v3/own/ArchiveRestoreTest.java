package io.conclave.ctl.v3.own;

import static io.conclave.ctl.CtlOutput.assertContains;
import static io.conclave.ctl.CtlOutput.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AuthChange;
import io.conclave.base.Bytes;
import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.read.Base;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.ctl.archive.write.Verifications;
import io.conclave.etcd.v3.EtcdExport;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.etcd.v3.SnapshotRecords;
import io.conclave.etcd.v3.V3Import;
import io.conclave.keyspace.AttributeCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.KeyValue;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.Stamp;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code archive restore} and {@code archive verify} without a server. */
class ArchiveRestoreTest {
  private static final Instant START = Instant.parse("2026-03-01T14:00:00Z");

  private final Path home;
  private final Path archive;
  private final Path file;
  private final ArchiveWriter writer;
  private KeySpace tree = KeySpace.initial(KeySpace.HISTORY_MAX_DEFAULT);

  ArchiveRestoreTest(@TempDir Path home) throws IOException {
    this.home = home;
    this.archive = home.resolve("archive");
    this.file = home.resolve("out.db");
    this.writer = ArchiveWriter.open(archive);
  }

  @BeforeEach
  void begin() throws IOException {
    apply(new Command.RaiseVersion(CommandVersion.ORIGIN.number));
    set("/kept", false, Ttl.PERMANENT);
    set("/old-ttl", false, new Ttl.Seconds(500));
    set("/sessions", true, new Ttl.Seconds(500));
    set("/replaced/inner", true, Ttl.PERMANENT);
    apply(
        new Command.ChangeAuth(
            new AuthChange.SetPassword(Bytes.utf8("reader"), Bytes.utf8("hash"), true)));
    writer.begin(new Origin(true, 1, Origin.Cause.FIRST, ""), snapshot(), START);
  }

  @AfterEach
  void close() throws IOException {
    writer.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--to=20", "--to=2026-03-01T14:00:22Z", "--to=2026-03-01T14:00:25Z"})
  void allFoundersGetTheSameFileWhileTheArchiveGrows(String moment) throws IOException {
    String founder = "--for-member=" + home.resolve("empty");
    add(put("/early", 20, 0), 0);
    writer.commit(20, START.plusSeconds(25));
    restore(0, founder, moment);
    Path first = Files.move(file, home.resolve("first.db"));
    add(put("/late", 30, 0), 0);
    restore(0, founder, moment);
    assertEquals(-1, Files.mismatch(first, file));
    assertEquals(1_000_000, restored().revision());
  }

  @Test
  void aFounderNeedsAFixedMomentAndUsableProbes() {
    assertContains(restore(128, "--for-member=" + home), "needs --to");
    assertContains(restore(128, "--unless-ready=member:2381"), "takes URLs such as");
  }

  @Test
  void aTimeSelectsTheRevisionAndTheFileContinuesAboveTheArchive() throws IOException {
    add(put("/early", 20, 0), 0);
    add(put("/late", 30, 0), 0);
    assertContains(
        restore(0, "--to=" + START.plusSeconds(25)),
        "with --restore-from or 'snapshot restore' continues at revision 100000030");
    assertTrue(nodes().containsKey("early"));
    assertFalse(nodes().containsKey("late"));
    assertEquals(30 + Jump.FIXED_DISTANCE, restored().revision());

    assertContains(restore(0, "--keep-revision"), "Users, roles", "only as new as the snapshot");
    assertEquals(30, restored().revision());
    assertTrue(restored().auth().user(Bytes.utf8("reader")).isPresent());
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
  }

  @Test
  void revisionsThatAForcedStartSkippedStayRefused() throws IOException {
    long skipped = tree.revision() + 5;
    apply(new Command.SkipIndexes(1000));
    writer.begin(new Origin(true, 1, Origin.Cause.GAP, ""), snapshot(), START.plusSeconds(1));
    add(put("/late", tree.revision() + 1, 0), 0);
    restore(0, "--keep-revision");
    assertEquals(tree.revision() + 1, restored().revision());
    assertFalse(restored().canReadAt(skipped));
  }

  @Test
  void theColumnsOfTheHistoryFitALongRevision() throws IOException {
    add(put("/early", 20, 0), 0);
    add(put("/late", 10_000_000_000L, 0), 0);
    String noMember = "--endpoints=unix://" + home.resolve("none");
    assertContains(
        run(0, List.of("history", noMember, "--archive", archive.toString(), "--prefix", "/")),
        "REVISION    TIME",
        "10000000000 2",
        "20          2");
  }

  @Test
  void nothingThatExpiredBecomesPermanentWithoutNotice() throws IOException {
    add(put("/new-ttl", 20, 0).hasTtl(true), 0);
    add(put("/sessions/1", 21, 0), 0);
    add(put("/known", 22, 7), 40);
    add(put("/unknown", 23, 8), 0);
    assertContains(
        restore(0, "--unknown-ttl=90s"),
        ": /new-ttl",
        "TTL of 1 lease",
        "omits 1 TTL",
        "2 v2 TTLs",
        "In etcd, such keys are permanent");
    assertEquals(90_000, node("new-ttl").deadline());
    assertEquals(500_000, node("old-ttl").deadline());
    assertEquals(40, restored().lease(7).orElseThrow().seconds());
    assertEquals(90, restored().lease(8).orElseThrow().seconds());
  }

  @Test
  void aDirectoryOfTheSnapshotDoesNotHideALaterKey() throws IOException {
    add(put("/replaced", 20, 0), 0);
    restore(0);
    assertEquals(StoredNode.Kind.FILE, node("replaced").kind());
    assertFalse(nodes().containsKey("inner"));
    assertTrue(node("sessions").expires());
  }

  @Test
  void quotasAreThoseOfTheMoment() throws IOException {
    apply(new Command.RaiseVersion(CommandVersion.PREFIX_QUOTA.number));
    setQuota("/a/", 1);
    writer.addBase(base(snapshot(), START.plusSeconds(tree.revision())));
    List<KeySpace> moments = List.of(tree, setQuota("/b/", 2), setQuota("/a/", 0));
    for (KeySpace moment : moments) {
      assertContains(restore(0, "--to=" + moment.revision()), "prefix quota");
      assertEquals(moment.quotas(), restored().quotas());
      assertTrue(restored().supports(CommandVersion.PREFIX_QUOTA));
    }
  }

  private KeySpace setQuota(String prefix, long limitBytes) throws IOException {
    apply(new Command.SetQuota(Bytes.utf8(prefix), limitBytes));
    long revision = tree.revision();
    Bytes attribute =
        AttributeCodec.encode(tree.attributes().between(revision, revision).getFirst());
    add(
        new Change()
            .revision(revision)
            .time(START.plusSeconds(revision).toEpochMilli())
            .action("quota")
            .attribute(attribute)
            .completeFrom(revision),
        0);
    return tree;
  }

  @Test
  void verifyFindsALostDelete() throws IOException {
    writer.addBase(base(snapshot(), START.plusSeconds(1)));
    assertContains(verify(0), "equals the next snapshot");
    apply(new Command.Delete(KeyPath.of(Bytes.utf8("/kept")), false, false));
    writer.commit(tree.revision(), START.plusSeconds(2));
    writer.addBase(base(snapshot(), START.plusSeconds(2)));
    assertContains(verify(1), "only the replay has the key /kept");
  }

  @Test
  void verifyFindsAWrongValue() throws IOException {
    set("/key", false, Ttl.PERMANENT);
    add(put("/key", tree.revision(), 0), 0);
    writer.addBase(base(snapshot(), START.plusSeconds(60)));
    assertContains(verify(1), "the key /key has");
    assertEquals(Optional.empty(), Verifications.read(archive).passed());
  }

  @ParameterizedTest
  @ValueSource(strings = {".changes", ".db"})
  void aDamagedFileIsNamedAndLeavesTheOutputAsItWas(String suffix) throws IOException {
    add(put("/key", 20, 0), 0);
    Files.writeString(file, "earlier");
    Path damaged;
    try (Stream<Path> files = Files.list(archive)) {
      damaged = files.filter(each -> each.toString().endsWith(suffix)).findFirst().orElseThrow();
    }
    byte[] bytes = Files.readAllBytes(damaged);
    bytes[bytes.length / 2] ^= 1;
    Files.delete(damaged);
    assertContains(verify(1), "missing");
    restore(1, "--to=20");
    Files.write(damaged, bytes);
    assertContains(verify(1), damaged.toString());
    assertContains(verify(1), "The replay from");
    assertContains(restore(1), damaged.toString());
    assertEquals("earlier", Files.readString(file));
    assertFalse(Files.exists(Path.of(file + ".part")));
  }

  @Test
  void anArchiveOfRelease110StaysUsable() throws IOException {
    String from = unpackRelease("1.1.0").toString();
    assertContains(run(0, List.of("archive", "verify", from)), "equals the next snapshot");

    run(0, List.of("archive", "restore", from, file.toString(), "--to=2026-12-28T07:48:26.700Z"));
    assertEquals(Bytes.utf8("new"), node("mode").file().value());
    assertEquals(900, restored().lease(node("leased").file().lease()).orElseThrow().seconds());
    assertFalse(nodes().containsKey("gone") || nodes().containsKey("ttl"));
    run(0, List.of("archive", "restore", from, file.toString()));
    assertEquals(Bytes.utf8("newest"), node("mode").file().value());
    assertTrue(node("ttl").expires());

    String noMember = "--endpoints=unix://" + home.resolve("none");
    assertContains(
        run(0, List.of("history", noMember, "--archive", from, "--diff", "--prefix", "/app/")),
        "CN=x",
        "delete   /app/gone",
        "-old",
        "+newest");
  }

  /** The script {@code record-archive} has made these files. */
  @ParameterizedTest
  @CsvSource({
    "1.2.0,archive",
    "1.2.0,copy",
    "1.3.0,archive",
    "1.3.0,copy",
    "1.4.0,archive",
    "1.4.0,copy",
    "1.5.0,archive",
    "1.5.0,copy",
    "1.6.0,archive",
    "1.6.0,copy",
    "1.7.0,archive",
    "1.7.0,copy",
    "2.0.0,archive",
    "2.0.0,copy"
  })
  @Tag("gate")
  void aReleasedArchiveAndItsEncryptedCopyStayUsable(String version, String part)
      throws IOException {
    Path released = unpackRelease(version);
    String from = released.resolve(part).toString();
    String key = "--decrypt-with=" + released.resolve("secret.asc");
    assertContains(run(0, List.of("archive", "verify", key, from)), "equals the next snapshot");

    run(0, List.of("archive", "restore", key, from, file.toString(), "--to=6"));
    assertEquals(Bytes.utf8("new"), node("mode").file().value());
    assertEquals(Bytes.utf8("soon"), node("gone").file().value());
    assertFalse(restored().auth().user(Bytes.utf8("anna")).isPresent());
    run(0, List.of("archive", "restore", key, from, file.toString()));
    assertEquals(Bytes.utf8("newest"), node("mode").file().value());
    assertEquals(900, restored().lease(node("leased").file().lease()).orElseThrow().seconds());
    assertTrue(restored().auth().user(Bytes.utf8("anna")).isPresent());
    assertTrue(node("ttl").expires());
    assertTrue(nodes().containsKey("empty"));
    assertFalse(nodes().containsKey("gone"));
  }

  @ParameterizedTest
  @CsvSource({
    "1.3.0,archive",
    "1.3.0,copy",
    "1.4.0,archive",
    "1.4.0,copy",
    "1.5.0,archive",
    "1.5.0,copy",
    "1.6.0,archive",
    "1.6.0,copy",
    "1.7.0,archive",
    "1.7.0,copy",
    "2.0.0,archive",
    "2.0.0,copy"
  })
  @Tag("gate")
  void aReleasedArchiveKeepsItsQuotas(String version, String part) throws IOException {
    Path released = unpackRelease(version);
    String from = released.resolve(part).toString();
    String key = "--decrypt-with=" + released.resolve("secret.asc");
    run(0, List.of("archive", "restore", key, from, file.toString(), "--to=9"));
    assertEquals(List.of("/app/ 5000000000", "/freed/ 1000"), restoredQuotas());
    run(0, List.of("archive", "restore", key, from, file.toString()));
    assertEquals(List.of("/app/ 5000000000", "/late/ 2000"), restoredQuotas());
  }

  private List<String> restoredQuotas() throws IOException {
    return restored().quotas().list().stream()
        .map(quota -> quota.name() + " " + quota.limitBytes())
        .toList();
  }

  private Path unpackRelease(String version) throws IOException {
    Path released = Files.createDirectory(home.resolve("released"));
    Path packed = Path.of("src/test/resources/archive-" + version + ".zip");
    try (var zip = new ZipInputStream(Files.newInputStream(packed))) {
      for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (entry.isDirectory()) {
          Files.createDirectories(released.resolve(entry.getName()));
        } else {
          Files.copy(zip, released.resolve(entry.getName()));
        }
      }
    }
    return released;
  }

  @Test
  void wrongArgumentsAreRefused() {
    assertContains(restore(1, "--to=999"), "after the end");
    assertContains(restore(128, "--to="), "neither a revision");
    assertContains(restore(128, "--unknown-ttl=0s"), "--unknown-ttl");
    assertContains(
        run(128, List.of("archive", "restore", archive.toString(), archive + "/out.db")),
        "inside the archive");
  }

  private void apply(Command command) {
    tree = tree.apply(command, Stamp.ZERO).after();
  }

  private void set(String key, boolean isDirectory, Ttl ttl) {
    Bytes value = Bytes.utf8(isDirectory ? "" : "a".repeat(2000));
    apply(new Command.Set(KeyPath.of(Bytes.utf8(key)), value, isDirectory, ttl, false));
  }

  private Path snapshot() throws IOException {
    Path saved = home.resolve("saved.db");
    try (var export = EtcdExport.of(tree, LogPosition.ORIGIN, ClusterOrigin.NEW, home);
        OutputStream out = Files.newOutputStream(saved)) {
      export.writeTo(out);
    }
    return saved;
  }

  /** The revision is also the number of seconds since the start. */
  private static Change put(String key, long revision, long lease) {
    var state =
        new KeyValue()
            .key(key)
            .value("b".repeat(2000))
            .createRevision(revision)
            .modRevision(revision)
            .version(1)
            .lease(lease);
    return new Change()
        .key(key)
        .revision(revision)
        .time(START.plusSeconds(revision).toEpochMilli())
        .kv(state)
        .valueSize(state.value().length());
  }

  private void add(Change change, long leaseSeconds) throws IOException {
    writer.add(new Entry(change, leaseSeconds));
    writer.commit(change.revision(), Instant.ofEpochMilli(change.time()));
  }

  private KeySpace restored() throws IOException {
    return V3Import.ofSnapshotFile(
            file, new ImportOptions(false, Optional.empty(), home, line -> {}))
        .tree();
  }

  private Map<String, StoredNode> nodes() throws IOException {
    Map<String, StoredNode> byName = new HashMap<>();
    restored().storedNodes().forEachRemaining(node -> byName.put(node.name().utf8(), node));
    return byName;
  }

  private StoredNode node(String name) throws IOException {
    return Objects.requireNonNull(nodes().get(name), name);
  }

  private String verify(int status) {
    return run(status, List.of("archive", "verify", archive.toString()));
  }

  private String restore(int status, String... flags) {
    return run(
        status,
        Stream.concat(
                Stream.of("archive", "restore", archive.toString(), file.toString()),
                Stream.of(flags))
            .toList());
  }

  private static Base base(Path snapshot, Instant time) throws IOException {
    return new Base(snapshot, SnapshotRecords.revision(snapshot), time);
  }
}
