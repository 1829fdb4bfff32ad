package io.conclave.node;

import static io.conclave.node.ConfiguredMember.assertContains;
import static io.conclave.node.ConfiguredMember.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.repairs.ExpectsRepair;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests what the settings do to the files of a running member. The tests of rates assert only a
 * minimum duration, which a slow machine cannot violate.
 */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
final class FileSettingsTest {
  @TempDir Path directory;

  @Test
  @Tag("gate")
  void filesHaveTheConfiguredEngineAndSizes() throws Exception {
    String settings =
        "persistence { engine = java, segment-size = 64 KiB, values.file-size = 128 KiB }";
    try (var member = ConfiguredMember.start(directory, settings)) {
      member.fill("/a", 40, 16 << 10);
      assertFalse(Files.exists(directory.resolve("member/native")), "no library is unpacked");
      int segments = member.files("journal").size();
      assertTrue(segments >= 8 && segments <= 16, segments + " segments");
      await("the written values", () -> bytesOf(member.files("values")) >= 640 << 10);
      int files = member.files("values").size();
      assertTrue(files >= 4 && files <= 7, files + " value files");
    }
  }

  @Test
  @ExpectsRepair("repaired_value")
  void onlyTheNewestValuesAreReadFromTheCache() throws Exception {
    String settings =
        "persistence.values { file-size = 64 KiB, cache-size = 350000, scrub-rate = 0 }";
    try (var member = ConfiguredMember.start(directory, settings)) {
      member.fill("/a", 5, 100_000);
      await("the written values", () -> bytesOf(member.files("values")) >= 500_000);
      damage(member.files("values").get(0));
      damage(member.files("values").get(3));
      assertEquals(200, member.get("/v2/keys/a3").statusCode());
      assertContains(
          "wrong checksum", member.post("/v3/kv/range", "{\"key\":\"L2Ew\"}").body()); // "/a0"
    }
  }

  @Test
  void aWriteMayNotUseTheDiskReserve() throws Exception {
    long reserve = 2 * Files.getFileStore(directory).getUsableSpace();
    String peerUrl = ConfiguredMember.freeUrl();
    try (var member = new ConfiguredMember(directory, peerUrl, "")) {
      member.running.awaitReady(ConfiguredMember.PATIENCE);
      member.fill("/a", 1, 1);
    }
    try (var member =
        new ConfiguredMember(directory, peerUrl, "persistence.disk-reserve = " + reserve)) {
      member.running.awaitReady(ConfiguredMember.PATIENCE);
      assertEquals(200, member.get("/v2/keys/a0").statusCode());
      assertContains("no space", member.set("/a", 1));
    }
  }

  @Test
  @ExpectsRepair("repaired_value")
  @Tag("gate")
  void theScrubReachesDamageAtItsRate() throws Exception {
    String settings =
        """
        persistence.values { file-size = 64 KiB, scrub-rate = 100000 }
        keyspace.history-bytes-max = 0
        raft.snapshot.growth-max = 0
        """;
    String peerUrl = ConfiguredMember.freeUrl();
    Path fourth;
    try (var member =
        new ConfiguredMember(
            directory, peerUrl, settings, "--snapshot-count=1", "--max-snapshots=0")) {
      member.running.awaitReady(ConfiguredMember.PATIENCE);
      member.fill("/a", 4, 100_000);
      int before = member.files("snapshots").size();
      await(
          "a snapshot with all values",
          () -> {
            member.fill("/small", 1, 1);
            return member.files("snapshots").size() > before + 3;
          });
      fourth = member.files("values").get(3);
    }
    damage(fourth);
    long start = System.nanoTime();
    try (var member = new ConfiguredMember(directory, peerUrl, settings)) {
      await("the damage", () -> member.gateways().values().usage().damagedValues() > 0);
      assertTookAtLeast(10 + 3, start); // the pass begins after ten seconds
    }
  }

  @Test
  @ExpectsRepair("repaired_value")
  @Tag("gate")
  void theScrubRepeatsAfterItsInterval() throws Exception {
    String settings =
        "persistence.values { file-size = 64 KiB, cache-size = 0, scrub-interval = 1 s }";
    try (var member = ConfiguredMember.start(directory, settings)) {
      for (String key : List.of("/first", "/second")) {
        List<Path> earlier = member.files("values");
        member.fill(key, 4, 100_000);
        await("the value files", () -> member.files("values").size() >= earlier.size() + 3);
        long known = member.gateways().values().usage().damagedValues();
        damage(member.files("values").get(earlier.size() + 1));
        await("the damage", () -> member.gateways().values().usage().damagedValues() > known);
      }
    }
  }

  @Test
  @Tag("gate")
  void liveValuesAreRewrittenAtTheRate() throws Exception {
    String settings =
        """
        persistence.values { file-size = 256 KiB, rewrite-rate = 64 KiB }
        keyspace { history-bytes-max = 0, history-heap-max = 0 }
        """;
    try (var member = ConfiguredMember.start(directory, settings)) {
      for (int i = 0; i < 16; i++) {
        member.fill("/live/" + i, 1, 32 << 10);
        member.fill("/dead/" + i, 1, 96 << 10);
      }
      await("the written values", () -> bytesOf(member.files("values")) >= 2 << 20);
      List<Path> old = member.files("values");
      long start = System.nanoTime();
      assertEquals(
          200, member.send(member.request("/v2/keys/dead?recursive=true").DELETE()).statusCode());
      member.fill("/small", 2, 1);
      await(
          "the copies",
          () ->
              bytesOf(member.files("values").stream().filter(file -> !old.contains(file)).toList())
                  >= 384 << 10);
      assertTookAtLeast(5, start);
    }
  }

  @Test
  @Tag("gate")
  void entriesForAnAbsentMemberAreKeptUpToTheLimit() throws Exception {
    String settings =
        "raft.snapshot { growth-max = 0, catch-up-entries = 0, lagging-bytes-max = 300 KiB }";
    try (var silentPeer = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        var member = ConfiguredMember.start(directory, settings, "--snapshot-count=10")) {
      member.fill("/large", 65, 1 << 20); // a smaller store keeps nothing for absent members
      String learner =
          "{\"isLearner\":true,\"peerURLs\":[\"http://127.0.0.1:%d\"]}"
              .formatted(silentPeer.getLocalPort());
      assertContains("\"members\"", member.post("/v3/cluster/member/add", learner).body());
      member.fill("/a", 20, 1);
      await("a backlog", () -> hasBacklog(member));
      member.fill("/b", 30, 30 << 10);
      await("the end of the backlog", () -> !hasBacklog(member));
    }
  }

  private static boolean hasBacklog(ConfiguredMember member) throws IOException {
    return member.files("snapshots").stream()
        .anyMatch(file -> file.getFileName().toString().startsWith("backlog-"));
  }

  private static long bytesOf(List<Path> files) {
    return files.stream().mapToLong(file -> file.toFile().length()).sum();
  }

  private static void damage(Path valueFile) throws IOException {
    try (var file = new RandomAccessFile(valueFile.toFile(), "rw")) {
      file.seek(file.length() / 2);
      file.write('?');
    }
  }

  private static void assertTookAtLeast(int seconds, long startNanos) {
    Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
    assertTrue(took.toSeconds() >= seconds, "took only " + took);
  }
}
