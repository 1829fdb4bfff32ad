package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.etcd.v3.SnapshotRecords;
import io.conclave.etcd.v3.V3Import;
import io.conclave.junit.ConclaveCluster;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares restores from an archive with snapshots that were saved at the same moments. */
@Tag("slow")
@Tag("gate")
class ArchiveAttributesTest {
  private static final String ALL = "{\"key\":\"AA==\",\"range_end\":\"AA==\",\"attributes\":true}";

  private final ConclaveCluster cluster =
      ConclaveCluster.builder().withAdditionalArgs("--bcrypt-cost=4").start();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Path home;
  private final Path archive;

  private record Saved(long revision, KeySpace tree) {}

  ArchiveAttributesTest(@TempDir Path home) {
    this.home = home;
    this.archive = home.resolve("archive");
  }

  @AfterEach
  void stop() {
    http.close();
    cluster.close();
  }

  @Test
  void everyMomentHasItsUsersDirectoriesAndTtls() throws Exception {
    var random = new Random(1);
    write(random, 20);
    archiveUntil(timeline -> true);
    List<Saved> ofKeys = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      write(random, 15);
      ofKeys.add(save());
    }
    List<Saved> ofUsers = new ArrayList<>();
    for (String command :
        List.of(
            "user add root:pw",
            "user add ann:pw",
            "role add reader",
            "role grant-permission reader read /a",
            "user grant-role ann reader",
            "auth enable",
            "user delete ann",
            "auth disable")) {
      ctl(command);
      ofUsers.add(save());
    }
    Instant end = Instant.now();
    Timeline archived = archiveUntil(timeline -> timeline.end().isAfter(end));
    assertEquals(1, archived.bases().size());
    for (Saved saved : ofKeys) {
      assertRestores(saved, Long.toString(saved.revision()));
    }
    for (Saved saved : ofUsers) {
      List<Entry> made = new ArrayList<>();
      archived.read(Query.all(saved.revision(), saved.revision()).withAttributes(), made::add);
      // The nanosecond keeps a whole second from being written without its fraction.
      assertRestores(
          saved, Instant.ofEpochMilli(made.getFirst().change().time()).plusNanos(1).toString());
    }
  }

  @Test
  void lostAttributesAndDamageCauseSnapshotsAndOnlyRootReadsAttributes() throws Exception {
    archiveUntil(timeline -> true);
    assertEquals(
        201, send("PUT", "/v2/auth/users/root", "{\"user\":\"root\",\"password\":\"pw\"}"));
    Saved lost = save();
    for (int i = 0; i < 150; i++) {
      send("PUT", "/v2/keys/" + "k".repeat(15_000) + "?ttl=9000", "");
    }
    Path newest = archiveUntil(timeline -> timeline.bases().size() == 2).bases().getLast().file();
    assertTrue(restore(Long.toString(lost.revision())).contains("Warning: the archive lacks"));

    byte[] bytes = Files.readAllBytes(newest);
    bytes[bytes.length / 2] ^= 1;
    Files.write(newest, bytes);
    archiveUntil(timeline -> timeline.bases().size() == 3);
    Saved last = save();
    assertRestores(last, Long.toString(last.revision()));

    // This lets guests read all keys.
    String guest = "{\"role\":\"guest\",\"permissions\":{\"kv\":{\"read\":[\"*\"]}}}";
    assertEquals(201, send("PUT", "/v2/auth/roles/guest", guest));
    assertEquals(200, send("PUT", "/v2/auth/enable", ""));
    assertEquals(200, send("POST", "/v3/history/changes", ALL.replace("true", "false")));
    assertEquals(400, send("POST", "/v3/history/changes", ALL));
  }

  /** Writes to so few paths that they collide. The member refuses some of these requests. */
  private void write(Random random, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      var key = new StringBuilder();
      random.ints(1L + random.nextInt(3), 0, 3).forEach(name -> key.append('/').append(name));
      String path = "/v2/keys" + key + "?ttl=" + (random.nextBoolean() ? "" : 10_000 * (1 + i));
      switch (random.nextInt(8)) {
        case 0 -> send("PUT", path + "&dir=true", "");
        case 1 -> send("PUT", path + "&dir=true&prevExist=true", "");
        case 2 -> send("PUT", path + "&refresh=true&prevExist=true", "");
        case 3 -> send("DELETE", path + "&recursive=true", "");
        case 4 -> ctl("put " + key + " " + i);
        case 5 -> ctl("del --prefix " + key);
        default -> send("PUT", path + "&value=" + i, "");
      }
    }
  }

  private void assertRestores(Saved saved, String moment) throws Exception {
    String output = restore(moment);
    KeySpace restored = read(home.resolve("restored.db"));
    assertEquals(nodes(saved.tree()), nodes(restored), output);
    assertEquals(saved.tree().auth(), restored.auth(), output);
    assertTrue(output.contains("will be " + (restored.auth().isEnabled() ? "on" : "off")), output);
    assertFalse(output.contains("lacks"), output);
  }

  private static List<String> nodes(KeySpace tree) {
    List<String> lines = new ArrayList<>();
    for (var nodes = tree.storedNodes(); nodes.hasNext(); ) {
      StoredNode node = nodes.next();
      lines.add(
          "%d %s %s=%s %s, %d ks left"
              .formatted(
                  node.depth(),
                  node.kind(),
                  node.name().utf8(),
                  node.value().utf8(),
                  node.revisions(),
                  Math.ceilDiv(node.deadline(), 1_000_000)));
    }
    return lines;
  }

  private Saved save() throws Exception {
    Path file = home.resolve("saved.db");
    ctl("snapshot save " + file);
    KeySpace tree = read(file);
    long revision = SnapshotRecords.revision(file);
    return new Saved(revision, tree);
  }

  private KeySpace read(Path file) throws IOException {
    return V3Import.ofSnapshotFile(
            file, new ImportOptions(false, Optional.empty(), home, line -> {}))
        .tree();
  }

  private String restore(String moment) throws Exception {
    return ctl(
        "archive restore " + archive + " " + home.resolve("restored.db") + " --to " + moment);
  }

  private Timeline archiveUntil(Predicate<Timeline> condition) throws Exception {
    List<String> words = List.of("archive", "run", archive.toString());
    try (var archiver = new Etcdctl.Running(variables(), InputStream.nullInputStream(), words)) {
      var deadline = Deadline.after(ProcessCluster.PATIENCE);
      while (!deadline.hasPassed()) {
        try {
          Timeline newest = Archive.open(archive).newest();
          if (condition.test(newest)) {
            assertEquals(0, archiver.signal().status());
            return newest;
          }
        } catch (IOException notYet) {
          // The first snapshot is on its way.
        }
        Thread.sleep(20);
      }
      throw new AssertionError(archiver.signal().err());
    }
  }

  private int send(String method, String path, String body) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create(cluster.member(0).clientEndpoint() + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    return http.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode();
  }

  private String ctl(String command) throws Exception {
    Etcdctl.Outcome outcome = Etcdctl.ours(variables(), "", SideBySide.words(command));
    assertEquals(0, outcome.status(), outcome::err);
    return outcome.out();
  }

  private Map<String, String> variables() {
    return Map.of(
        "ETCDCTL_API",
        "3",
        "ETCDCTL_USER",
        "root:pw",
        "ETCDCTL_COMMAND_TIMEOUT",
        "60s",
        "ETCDCTL_ENDPOINTS",
        cluster.member(0).clientEndpoint().toString());
  }
}
