package io.conclave.testkit.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.persistence.disk.DurableFiles;
import io.conclave.repairs.ExpectsRepair;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Damages the value files of real processes. */
@SuppressWarnings("try") // some resources exist only to be closed
@Tag("campaign")
@Tag("portable")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class DamagedValuesTest {
  private static final int KEYS = 60;
  private static final String[] FLAGS = {"--snapshot-count", "20"};
  private static final String DAMAGED = "a value file is damaged";
  private static final String REPAIRED = "repaired a value file from the peers";

  @TempDir private Path home;
  private ProcessCluster cluster;

  private enum Harm {
    FLIPPED,
    TRUNCATED,
    MISSING;

    void doTo(MemberProcess member) throws IOException {
      Path values = member.dataDirectory().resolve("member/values");
      if (this == MISSING) {
        DurableFiles.deleteTree(values);
        return;
      }
      try (Stream<Path> files = Files.list(values)) {
        for (Path path : files.toList()) {
          try (var file = new RandomAccessFile(path.toFile(), "rw")) {
            if (this == TRUNCATED) {
              file.setLength(file.length() / 8);
            } else if (file.length() > 0) {
              int first = file.read();
              file.seek(0);
              file.write(first ^ 1);
            }
          }
        }
      }
    }
  }

  private ProcessCluster form(int size) throws IOException {
    List<String> settings =
        List.of(
            "-Dconclave.persistence.values.cache-size=0",
            "-Dconclave.raft.snapshot.growth-max=1KiB"); // so that few writes cause a snapshot
    cluster = ProcessCluster.prepare(LaunchCommand.member(settings), size, home);
    cluster.startAll(FLAGS);
    return cluster;
  }

  /** Writes the keys, and waits until all members have a snapshot that refers to the first ones. */
  private StoredTree fill() throws Exception {
    cluster.awaitReady(cluster.members());
    MemberProcess first = cluster.member(1);
    for (int key = 0; key < KEYS; key++) {
      assertEquals(201, put(first, "k" + key, (key + "x").repeat(1000)));
    }
    int[] small = {0};
    for (MemberProcess member : cluster.members()) {
      List<String> before = snapshots(member);
      while (snapshots(member).stream().filter(name -> !before.contains(name)).count() < 2) {
        assertEquals(201, put(first, "../small/" + small[0]++, "v"));
      }
    }
    return StoredTree.read(first.clientUrl(), "/kept");
  }

  private static List<String> snapshots(MemberProcess member) {
    String[] names = member.dataDirectory().resolve("member/snapshots").toFile().list();
    return names == null
        ? List.of()
        : Stream.of(names).filter(name -> !name.endsWith(".tmp")).sorted().toList();
  }

  private static WireResponse send(MemberProcess member, WireRequest request) throws IOException {
    return WireConnection.exchange(member.clientUrl(), request, ProcessCluster.PATIENCE);
  }

  private static int put(MemberProcess member, String key, String value) throws IOException {
    String path = Path.of("/v2/keys/kept", key).normalize().toString();
    return send(member, WireRequest.form("PUT", path, "value=" + value)).head().status();
  }

  private static Path list(MemberProcess member) {
    return member.dataDirectory().resolve("member/damaged-keys");
  }

  private static long count(MemberProcess member, String line) {
    return member.log().lines().filter(each -> each.contains(line)).count();
  }

  private void restart(MemberProcess member) throws Exception {
    cluster.start(member, FLAGS);
    member.awaitReady();
  }

  private void awaitNoDamage(MemberProcess member) throws Exception {
    cluster.awaitFact(
        "the end of the damage",
        () ->
            !Files.exists(list(member))
                && ProcessCluster.ask(member, "/metrics").contains("damaged_values 0"));
  }

  /** A read fails for as long as one of its values is not repaired. */
  private StoredTree awaitReadable(MemberProcess member) throws Exception {
    cluster.awaitFact(
        "readable keys", () -> ProcessCluster.ask(member, "/v2/keys/kept").contains("\"nodes\""));
    return StoredTree.read(member.clientUrl(), "/kept");
  }

  @Test
  @ExpectsRepair("repaired_value")
  void aFollowerRepairsWhatWasDamagedWhileItWasDown() throws Exception {
    try (var unused = form(3)) {
      StoredTree written = fill();
      for (Harm harm : Harm.values()) {
        MemberProcess follower =
            cluster.others(cluster.awaitLeader()).stream()
                .min(Comparator.comparing(member -> count(member, REPAIRED)))
                .orElseThrow();
        follower.kill();
        long before = count(follower, REPAIRED);
        harm.doTo(follower);
        restart(follower);

        cluster.awaitFact("a repair after " + harm, () -> count(follower, REPAIRED) > before);
        awaitNoDamage(follower);
        cluster.awaitDiagnosis(follower, follower.name() + " repaired or dropped");

        assertEquals(written.nodes(), awaitReadable(follower).nodes());
      }
    }
  }

  @Test
  @ExpectsRepair("repaired_value")
  void theLeaderRepairsWhatIsDamagedWhileItRuns() throws Exception {
    try (var unused = form(3)) {
      StoredTree written = fill();
      MemberProcess leader = cluster.awaitLeader();
      for (Harm harm : Harm.values()) {
        List<String> before = snapshots(leader);
        harm.doTo(leader);
        assertFalse(ProcessCluster.ask(leader, "/v2/keys/kept/k0").contains("\"1x0x"));

        cluster.awaitFact("a snapshot after " + harm, () -> !snapshots(leader).equals(before));
        awaitNoDamage(leader);

        assertEquals(written.nodes(), awaitReadable(leader).nodes());
      }
      cluster.close();
      cluster.start(leader, FLAGS);
      restart(cluster.others(leader).getFirst());
      leader.awaitReady();
      assertEquals(written.nodes(), awaitReadable(leader).nodes());
    }
  }

  @Test
  @ExpectsRepair("repaired_value")
  void aSingleMemberListsTheKeysOfATruncatedOrMissingFile() throws Exception {
    try (var unused = form(1)) {
      fill();
      MemberProcess member = cluster.member(1);
      for (Harm harm : List.of(Harm.TRUNCATED, Harm.MISSING)) {
        member.kill();
        Files.deleteIfExists(list(member));
        harm.doTo(member);
        restart(member);

        cluster.awaitFact("the list", () -> Files.exists(list(member)));

        String listed = Files.readString(list(member));
        assertTrue(listed.contains("key\t/kept/k59\t"), listed);
        assertEquals(harm == Harm.MISSING, listed.contains("key\t/kept/k0\t"), listed);
        assertEquals(201, put(member, harm.name(), "x".repeat(2000)));
      }
    }
  }

  @Test
  @ExpectsRepair("repaired_value")
  void aSingleMemberNamesTheKeyAndRecoversAfterAWriteAndACompaction() throws Exception {
    try (var unused = form(1)) {
      fill();
      MemberProcess member = cluster.member(1);
      Harm.FLIPPED.doTo(member);

      assertEquals(500, send(member, WireRequest.get("/v2/keys/kept/k0")).head().status());
      cluster.awaitFact("the error", () -> count(member, DAMAGED) > 0);
      assertTrue(member.log().contains("/kept/k0"), member.log());
      assertTrue(Files.readString(list(member)).startsWith("key\t/kept/k0\t"));
      assertTrue(ProcessCluster.ask(member, "/v2/keys/kept/k1").contains("1x1x"));

      assertEquals(200, put(member, "k0", "new"));
      long revision = StoredTree.read(member.clientUrl(), "/kept").index();
      var compact =
          WireRequest.form("POST", "/v3/kv/compaction", "{\"revision\":" + revision + "}");
      assertEquals(200, send(member, compact).head().status());

      awaitNoDamage(member);
      assertEquals(1, count(member, DAMAGED));
      cluster.awaitDiagnosis(member, "repaired or dropped");
      assertFalse(member.repairs().isEmpty());
    }
  }
}
