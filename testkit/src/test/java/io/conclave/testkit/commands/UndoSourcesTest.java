package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.archive.read.Archive;
import io.conclave.junit.ConclaveCluster;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.process.RealEtcd;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs {@code history} and {@code undo} with an archive or a snapshot, on Conclave and on etcd. */
@Tag("campaign")
class UndoSourcesTest {

  @TempDir Path home;
  private String endpoint = "";

  @Test
  void conclave() throws Exception {
    try (var cluster = ConclaveCluster.builder().start()) {
      use(cluster.member(0).clientEndpoint());
      undoesFromArchive();
      undoesFromSnapshot();
      respectsV2Ttls();
      passesDamage();
    }
    assertHas(ctl("history --archive @archive /a/1"), "no endpoint responds", "delete");
  }

  @ParameterizedTest
  @EnumSource
  void etcd(RealEtcd release) throws Exception {
    try (MemberProcess etcd = etcd(release, "first")) {
      use(etcd.clientUrl());
      undoesFromArchive();
      undoesFromSnapshot();
      assertHas(run(1, "history --archive @archive /a/1 --by bob"), "leave out --by");
      fitsTransactionsToLimits();
      passesDamage();
    }
    try (MemberProcess other = etcd(release, "other")) {
      use(other.clientUrl());
      assertHas(run(1, "undo -y --archive @archive /a/1 --to 1"), "does not match these endpoints");
      assertHas(ctl("history --archive @archive /a/1"), "Only the archive", "delete");
      assertHas(ctl("undo -y --snapshot @s.db --prefix /s/"), "of another cluster");
      assertEquals("/s/changed old /s/deleted old /s/same old", keys("/s/"));
    }
  }

  @ParameterizedTest
  @EnumSource
  void anUndoReachesAcrossAMoveFromEtcd(RealEtcd release) throws Exception {
    try (MemberProcess member = etcd(release, "moved")) {
      use(member.clientUrl());
      put("/m/1 old", "/m/2 old");
      long before = revision();
      archiveAll();
      ctl("del /m/1");
      put("/other new");
      archiveAll();
      compact();
      member.terminate();
      try (var moved =
          MemberProcess.prepare(LaunchCommand.member(), "moved", home.resolve("moved"))) {
        moved.start(List.of());
        moved.awaitReady();
        use(moved.clientUrl());
        put("/m/2 new");
        archiveAll();
        compact();
        ctl("undo -y --archive @archive --revision " + (before + 1));
        assertEquals("/m/1 old /m/2 new", keys("/m/"));
      }
    }
  }

  /** Earlier releases of etcd do not report whether authentication is on. */
  @Test
  void anArchiveOfEtcd35NoticesThatAuthenticationWasTurnedOn() throws Exception {
    try (MemberProcess etcd = etcd(RealEtcd.V3_5, "guarded")) {
      use(etcd.clientUrl());
      put("/k old");
      archiveAll();
      ctl("user add root:pw");
      ctl("user grant-role root root");
      ctl("auth enable");
      ctl("put /k new --user root:pw");
      try (var archiver = archiver("--user root:pw")) {
        Polling.await(() -> "a second snapshot", () -> snapshots() == 2);
        assertHas(archiver.signal().err(), "because authentication was turned on");
      }
    }
    ctl("archive restore @archive @restored.db");
    try (var cluster =
        ConclaveCluster.builder()
            .withAdditionalArgs("--restore-from=" + home.resolve("restored.db"))
            .start()) {
      use(cluster.member(0).clientEndpoint());
      assertHas(run(1, "get /k"), "user name is empty");
      assertHas(ctl("get /k --user root:pw"), "new");
    }
  }

  private long snapshots() {
    try {
      return Archive.open(home.resolve("archive")).newest().bases().size();
    } catch (IOException changing) {
      return 0;
    }
  }

  private void undoesFromArchive() throws Exception {
    put("/a/1 old", "/a/2 old", "/a/3 old", "/b/1 old");
    long before = revision();
    archiveAll();
    ctl("del /a/1 /a/3");
    long mistake = revision();
    archiveAll();
    compact();

    // Only the cluster has this change.
    put("/a/2 new");
    String undoMistake = "undo --archive @archive --prefix /a/ --revision " + mistake;
    assertHas(ctl("history --archive @archive /a/2 --diff"), "-old", "+new");
    assertHas(ctl(undoMistake + " --dry-run"), "restore  /a/1", "/a/2: changed", "1 to restore");

    // Now neither has it.
    put("/a/3 new", "/a/4 new", "/a/4 newer", "/b/1 new", "/a/held new --lease " + grant());
    long inGap = revision() - 2;
    compact();
    assertHas(ctl(undoMistake + " --dry-run"), "has a gap", "/a/2: changed", "1 to restore");

    CompactedChanges.awaitLoss(URI.create(endpoint), inGap);
    archiveAll();
    String undo = "undo -y --archive @archive --prefix /a/ --to ";
    assertHas(ctl("history --archive @archive --prefix /a/"), "has a gap", "delete");
    assertHas(run(1, undo + inGap), "nearest possible targets");
    assertHas(run(1, undo + before + " --action delete"), "cannot be selected");
    assertHas(run(1, undo + 1), "oldest possible target is --to " + before);
    String output = ctl(undo + before);
    assertEquals("/a/1 old /a/2 old /a/3 old /a/held new /b/1 new", keys("/"));
    undoTheUndo(output);
    assertEquals("/a/2 new /a/3 new /a/4 newer /a/held new", keys("/a/"));
  }

  private void passesDamage() throws Exception {
    put("/d/1 old", "/d/2 old");
    archiveAll();
    ctl("del --prefix /d/");
    String undo = "undo --dry-run --archive @archive --prefix /d/ --revision ";
    long mistake = revision();
    archiveAll();
    compact();
    put("/d/2 new");
    long later = revision();
    archiveAll();
    Path newest;
    try (Stream<Path> files = Files.list(home.resolve("archive"))) {
      newest =
          files.filter(file -> file.toString().endsWith(".changes")).sorted().toList().getLast();
    }
    byte[] intact = Files.readAllBytes(newest);
    byte[] altered = intact.clone();
    altered[0] ^= 1;
    Files.write(newest, altered);
    assertHas(ctl(undo + mistake), newest.toString(), "restore  /d/1", "/d/2: changed");
    assertHas(ctl(undo + later), "1 to delete");
    put("/other new");
    compact();
    Files.writeString(newest, "truncated");
    assertHas(ctl(undo + mistake), "compares the keys", "restore  /d/1", "/d/2: changed");
    assertHas(run(1, undo + later), newest.toString());
    Files.write(newest, intact);
  }

  private void undoesFromSnapshot() throws Exception {
    String lease = grant();
    put(
        "/s/changed old",
        "/s/deleted old",
        "/s/same old",
        "/s/gone old",
        "/s/lock x --lease " + lease);
    ctl("del /s/gone");
    ctl("snapshot save @s.db");
    ctl("del /s/deleted");
    ctl("del /s/lock");
    put("/s/changed new", "/s/added new", "/s/held new --lease " + lease);
    compact();
    String changed = keys("/s/");

    String output = ctl("undo -y --snapshot @s.db --match /s/*");
    assertEquals("/s/changed old /s/deleted old /s/held new /s/same old", keys("/s/"));
    assertHas(ctl("undo -y --snapshot @s.db /s/changed /s/same"), "Nothing to undo");
    undoTheUndo(output);
    assertEquals(changed, keys("/s/"));
    ctl("undo -y --snapshot @s.db --prefix /s/ --action delete");
    assertEquals("/s/added new /s/changed new /s/deleted old /s/held new /s/same old", keys("/s/"));

    byte[] damaged = Files.readAllBytes(home.resolve("s.db"));
    damaged[damaged.length - 100] ^= 1;
    Files.write(home.resolve("damaged.db"), damaged);
    assertHas(run(1, "undo -y --snapshot @damaged.db /s/changed"), "SHA-256");
    assertHas(run(0, "undo -y --snapshot @s.db /typo"), "no key matches");
    assertHas(run(128, "undo -y --snapshot @s.db /s/changed --to 3"), "exclude each other");
  }

  private void respectsV2Ttls() throws Exception {
    v2(
        "set /t/ttl old --ttl 1000",
        "mkdir /t/dir --ttl 1000",
        "set /t/dir/k old",
        "set /t/plain old");
    ctl("snapshot save @t.db");
    v2("backup @t.backup");
    v2(
        "rm /t --recursive",
        "set /t/live new --ttl 1000",
        "mkdir /t/up --ttl 1000",
        "set /t/up/k new");
    compact();
    for (String file : List.of("t.db", "t.backup")) {
      assertHas(
          ctl("undo -y --snapshot @" + file + " --prefix /t/"),
          "/t/ttl: it had a v2 TTL",
          "/t/dir/k: it had a v2 TTL");
      assertEquals("/t/live new /t/plain old /t/up/k new", keys("/t/"));
      v2("rm /t/plain");
    }
  }

  private void fitsTransactionsToLimits() throws Exception {
    for (int i = 0; i < 7; i++) {
      put("/large/" + i + " " + "x".repeat(9000), "/small/" + i + " x");
    }
    String all = keys("/large/") + keys("/small/");
    ctl("snapshot save @l.db");
    ctl("del --prefix /");
    assertHas(ctl("undo -y --snapshot @l.db --prefix /small/"), "up to 5 keys");
    assertHas(ctl("undo -y --snapshot @l.db /large/0 /large/1 /large/2"), "not atomic");
    ctl("undo -y --snapshot @l.db --prefix /large/");
    assertEquals(all, keys("/large/") + keys("/small/"));
  }

  private MemberProcess etcd(RealEtcd release, String name) throws Exception {
    var etcd = release.member(name, Files.createDirectory(home.resolve(name)));
    etcd.start(
        List.of(
            "--enable-v2",
            "--max-txn-ops=5",
            "--max-request-bytes=20000",
            "--initial-cluster-token=" + name));
    etcd.awaitReady();
    return etcd;
  }

  private void use(URI url) {
    endpoint = url.toString();
  }

  /** Runs the archiver until it has the current revision. */
  private void archiveAll() throws Exception {
    long revision = revision();
    try (var archiver = archiver("")) {
      Polling.await(() -> "revision " + revision + " in the archive", () -> archived() >= revision);
      archiver.signal();
    }
  }

  private Etcdctl.Running archiver(String flags) {
    return new Etcdctl.Running(
        variables("3"), InputStream.nullInputStream(), words("archive run @archive " + flags));
  }

  private long archived() {
    try {
      return Archive.open(home.resolve("archive")).newest().last();
    } catch (IOException notBegun) {
      return 0;
    }
  }

  private void undoTheUndo(String output) throws Exception {
    ctl(find("To undo this undo: conclavectl (.*)", output).replace("='", " '") + " -y");
  }

  private void put(String... puts) throws Exception {
    for (String put : puts) {
      ctl("put " + put);
    }
  }

  private void v2(String... commands) throws Exception {
    for (String command : commands) {
      Etcdctl.Outcome outcome =
          Etcdctl.ours(variables("2"), "", words("--timeout 60s --total-timeout 60s " + command));
      assertEquals(0, outcome.status(), outcome::toString);
    }
  }

  private String grant() throws Exception {
    return find("lease (\\w+) granted", ctl("lease grant 1000"));
  }

  private void compact() throws Exception {
    ctl("compaction --physical " + revision());
  }

  private long revision() throws Exception {
    return Long.parseLong(find("\"revision\":(\\d+)", ctl("get none -w json")));
  }

  private String keys(String prefix) throws Exception {
    return ctl("get --prefix " + prefix).strip().replace('\n', ' ');
  }

  private String ctl(String command) throws Exception {
    return run(0, command);
  }

  private String run(int status, String command) throws Exception {
    Etcdctl.Outcome outcome = Etcdctl.ours(variables("3"), "", words(command));
    assertEquals(status, outcome.status(), () -> command + ": " + outcome);
    return outcome.out() + outcome.err();
  }

  /** Splits a command, in which an at sign begins the name of a file of this test. */
  private List<String> words(String command) {
    return SideBySide.words(command).stream()
        .map(word -> word.startsWith("@") ? home.resolve(word.substring(1)).toString() : word)
        .toList();
  }

  private Map<String, String> variables(String api) {
    return Map.of(
        "ETCDCTL_API", api, "ETCDCTL_ENDPOINTS", endpoint, "ETCDCTL_COMMAND_TIMEOUT", "60s");
  }

  private static String find(String pattern, String text) {
    Matcher found = Pattern.compile(pattern).matcher(text);
    assertTrue(found.find(), text);
    return found.group(1);
  }

  private static void assertHas(String output, String... parts) {
    for (String part : parts) {
      assertTrue(output.contains(part), () -> part + " is not in: " + output);
    }
  }
}
