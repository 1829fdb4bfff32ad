package io.conclave.testkit.commands;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.process.Console;
import io.conclave.json.JsonMappers;
import io.conclave.junit.ConclaveCluster;
import io.conclave.junit.Member;
import io.conclave.testkit.process.Keys;
import java.io.OutputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The call {@code Snapshot} and the command {@code snapshot save} on real members. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("slow")
@Tag("gate")
final class SnapshotSaveTest {
  @TempDir private Path home;

  @Test
  void aMemberWithoutAQuorumSendsASnapshotThatCanBeRestored() throws Exception {
    String large = "0123456789".repeat(60_000);
    Path file = home.resolve("snapshot.db");
    try (var etcd = ConclaveCluster.start(2)) {
      Keys.of(etcd.member(0)).set("large", large);
      etcd.member(1).kill();
      download(etcd.member(0), file);
      assertTrue(etcd.log().contains("may lack the newest writes"), etcd::log);
    }
    try (var etcd =
        ConclaveCluster.builder().withAdditionalArgs("--restore-from=" + file).start()) {
      assertEquals(Optional.of(large), Keys.of(etcd.member(0)).quorumGet("large"));
    }
  }

  @Test
  void aMemberThatIsCutOffIsSkippedOrNeedsTheFlag() throws Exception {
    Path file = home.resolve("snapshot.db");
    try (var etcd = ConclaveCluster.start(3)) {
      Member leader = etcd.awaitLeader();
      Member cutOff = etcd.followers().getFirst();
      try (var _ = etcd.isolate(cutOff)) {
        Keys.of(leader).set("new", "acknowledged");
        String output = save(0, file.toString(), cutOff, leader);
        assertTrue(output.contains("Skipping " + cutOff.clientEndpoint()), output);
        assertTrue(dump(file).contains("acknowledged"));

        output = save(5, file + " --command-timeout=2s", cutOff);
        assertTrue(output.contains("add --allow-stale"), output);
        assertTrue(dump(file).contains("acknowledged"));
        assertFalse(Files.exists(Path.of(file + ".part")));

        List<String> words =
            List.of(
                "--endpoints=" + cutOff.clientEndpoint(),
                "--command-timeout=2s",
                "snapshot",
                "save",
                file + ".etcd");
        assertEquals(5, Etcdctl.ours(Console.Name.ETCD_3, Map.of(), "", words).status());

        save(0, file + " --allow-stale", cutOff);
        assertFalse(dump(file).contains("acknowledged"));
        save(0, file + " --allow-stale --dial-timeout=1m", cutOff, leader);
        assertTrue(dump(file).contains("acknowledged"));
      }
    }
  }

  @Test
  void endpointsOfDifferentClustersAreRefused() {
    Path file = home.resolve("snapshot.db");
    try (var one = ConclaveCluster.start(1);
        var other = ConclaveCluster.start(1)) {
      String output = save(5, file + " --dial-timeout=1m", one.member(0), other.member(0));
      assertTrue(output.contains("belong to different clusters"), output);
      assertFalse(Files.exists(file));
    }
  }

  private static String save(int status, String words, Member... members) {
    String endpoints =
        Stream.of(members).map(member -> member.clientEndpoint().toString()).collect(joining(","));
    return Etcdctl.expect(
        status, ("--endpoints " + endpoints + " snapshot save " + words).split(" ", -1));
  }

  private static String dump(Path file) {
    return Etcdctl.expect(0, "dump", "--snapshot", file.toString(), "");
  }

  private static void download(Member member, Path file) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(member.clientEndpoint().resolve("/v3/maintenance/snapshot"))
            .POST(BodyPublishers.ofString("{}"))
            .build();
    try (var client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        OutputStream out = Files.newOutputStream(file)) {
      var response = client.send(request, BodyHandlers.ofString());
      assertEquals(200, response.statusCode(), response::body);
      var json = JsonMappers.create();
      for (String line : response.body().lines().toList()) {
        out.write(json.readTree(line).at("/result/blob").binaryValue());
      }
    }
  }
}
