package io.conclave.testkit.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.etcd.EtcdWriter;
import io.conclave.json.JsonMappers;
import io.conclave.node.RunningMember;
import io.conclave.testkit.commands.Etcdctl;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.ReleasedBuild;
import io.conclave.testkit.wire.Readiness;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Checks that the data of every released version can still be opened completely. Each archive in
 * {@code resources/released} holds a data directory or a backup, and the responses of the member
 * that wrote it; the script there creates more.
 */
@Execution(ExecutionMode.CONCURRENT)
@Order(1)
@Tag("slow")
final class ReleasedDataTest {
  private static final ObjectMapper JSON = JsonMappers.create();
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir private Path directory;
  private final FreePorts ports = FreePorts.take();
  private Optional<String> token = Optional.empty();

  static List<Path> ofNewestRelease() throws Exception {
    return archives().stream()
        .filter(file -> releaseOf(file).equals(ReleasedBuild.VERSION))
        .toList();
  }

  static List<Path> ofOtherReleases() throws Exception {
    return archives().stream().filter(Predicate.not(ofNewestRelease()::contains)).toList();
  }

  private static String releaseOf(Path archive) {
    return archive.getFileName().toString().split("-", 2)[0];
  }

  private static List<Path> archives() throws Exception {
    URI released = ReleasedDataTest.class.getResource("/released").toURI();
    try (Stream<Path> files = Files.list(Path.of(released))) {
      return files.filter(file -> file.toString().endsWith(".zip")).sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("ofNewestRelease")
  void allThatTheNewestReleaseStoredIsThere(Path archive) throws Exception {
    requireWhole(archive);
  }

  @ParameterizedTest
  @MethodSource("ofOtherReleases")
  @Tag("gate")
  void allThatItHoldsIsThere(Path archive) throws Exception {
    requireWhole(archive);
  }

  static List<Path> backups() throws Exception {
    return archives().stream()
        .filter(file -> file.toString().matches(".*-(backup|copy)\\.zip"))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("backups")
  @Tag("gate")
  void snapshotRestoreKeepsAllThatABackupHolds(Path archive) throws Exception {
    unpack(archive);
    String backup = Files.move(directory.resolve("backup"), directory.resolve("given")).toString();
    Etcdctl.expect(0, "snapshot", "status", backup);
    Etcdctl.expect(0, "dump", "--snapshot", backup, "");
    Etcdctl.expect(
        0,
        "snapshot",
        "restore",
        backup,
        "--bump-revision=0",
        "--name=released",
        "--data-dir=" + directory.resolve("data"),
        "--initial-advertise-peer-urls=" + ports.peerUrl(),
        "--initial-cluster=released=" + ports.peerUrl());
    requireExpected();
  }

  private void requireWhole(Path archive) throws Exception {
    unpack(archive);
    requireExpected();
  }

  private void requireExpected() throws Exception {
    for (int starts = 1; starts <= 2; starts++) { // the second reads what the first one wrote
      RunningMember member = start();
      token = Optional.empty();
      try {
        Readiness.await(ports.clientUrl(), Duration.ZERO, PATIENCE, () -> {});
        for (String line : Files.readAllLines(directory.resolve("expected"))) {
          String[] parts = line.split("\t");
          String found = parts.length == 2 ? ask(parts[0]) : askV3(parts[0], parts[2]);
          requireSame(parts[0], JSON.readTree(parts[1]), JSON.readTree(found));
        }
      } finally {
        member.close();
        member.ended().toCompletableFuture().join();
      }
    }
  }

  @Test
  void aNewRestoreIntoACopyOfANestedDirectoryIsRefused() throws Exception {
    unpack(Path.of(getClass().getResource("/released/1.0.0-from-etcd.zip").toURI()));
    Files.createFile(directory.resolve("data/member/snap").resolve(EtcdWriter.RESTORED));
    String message = assertThrows(Exception.class, this::start).getMessage();
    assertTrue(message.contains("or they were restored"), message);
  }

  private void unpack(Path archive) throws IOException {
    try (InputStream file = Files.newInputStream(archive);
        ZipInputStream zip = new ZipInputStream(file)) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path target = directory.resolve(entry.getName());
        if (entry.isDirectory()) {
          Files.createDirectories(target);
        } else {
          Files.createDirectories(target.getParent());
          Files.copy(zip, target);
        }
      }
    }
  }

  private RunningMember start() throws Exception {
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--name=released",
                "--enable-v2",
                "--snapshot-count=2", // so that the second start reads a snapshot of this version
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + ports.clientUrl(),
                "--advertise-client-urls=" + ports.clientUrl(),
                "--listen-peer-urls=" + ports.peerUrl()));
    if (Files.exists(directory.resolve("backup"))) {
      flags.add("--restore-from=" + directory.resolve("backup"));
      flags.add("--bump-revision=0"); // A jump would end v2's events, and take lease 1 for a lock.
      flags.add("--initial-advertise-peer-urls=" + ports.peerUrl());
      flags.add("--initial-cluster=released=" + ports.peerUrl());
    }
    return RunningMember.start(flags);
  }

  private String askV3(String path, String body) throws IOException {
    if (token.isEmpty()) {
      String login = post("/v3/auth/authenticate", "{\"name\":\"root\",\"password\":\"secret\"}");
      token = Optional.of(JSON.readTree(login).required("token").asString());
    }
    return post(path, body);
  }

  private String post(String path, String body) throws IOException {
    var headers = token.map(value -> new WireHeader("Authorization", value)).stream().toList();
    var request = new WireRequest("POST", path, headers, Optional.of(Bytes.utf8(body)));
    return WireConnection.exchange(ports.clientUrl(), request, PATIENCE).body().utf8();
  }

  private String ask(String path) throws IOException {
    String root = Base64.getEncoder().encodeToString("root:secret".getBytes(UTF_8));
    var headers = List.of(new WireHeader("Authorization", "Basic " + root));
    var request = new WireRequest("GET", path, headers, Optional.empty());
    return WireConnection.exchange(ports.clientUrl(), request, PATIENCE).body().utf8();
  }

  /**
   * Compares two responses, except for what a start changes: TTLs, client URLs, tokens and the
   * header of v3.
   */
  private static void requireSame(String path, JsonNode expected, JsonNode found) {
    Map<String, Long> ttls = takeTimes(expected);
    Map<String, Long> left = takeTimes(found);
    assertEquals(expected, found, path);
    assertEquals(ttls.keySet(), left.keySet(), path);
    // No time passes for a TTL while all is down, and a test may take its time.
    ttls.forEach((key, ttl) -> {
      long passed = ttl - left.get(key);
      // An election extends leases, and so the TTLs of their keys.
      long gainMax = key.matches("lease .*|/\\w+/leased/.*") ? 60 : 2;
      assertTrue(passed >= -gainMax && passed < 600, path + ": " + key + " lost " + passed + " s");
    });
  }

  /** Removes the fields in which two responses may differ, and returns the TTLs by key. */
  private static Map<String, Long> takeTimes(JsonNode answer) {
    Map<String, Long> ttls = new TreeMap<>();
    List<JsonNode> open = new ArrayList<>(List.of(answer));
    while (!open.isEmpty()) {
      JsonNode node = open.removeLast();
      node.forEach(open::add);
      if (node instanceof ObjectNode object) {
        if (object.has("expiration")) {
          ttls.put(object.path("key").asString(), object.path("ttl").asLong());
        }
        if (object.has("grantedTTL")) {
          ttls.put("lease " + object.path("ID").asString(), object.remove("TTL").asLong());
        }
        object.remove(List.of("ttl", "expiration", "clientURLs", "token", "header"));
      }
    }
    return ttls;
  }
}
