package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The call {@code Snapshot} on real members. */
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
      save(etcd.member(0), file);
      assertTrue(etcd.log().contains("may lack the newest writes"), etcd::log);
    }
    try (var etcd =
        ConclaveCluster.builder().withAdditionalArgs("--restore-from=" + file).start()) {
      assertEquals(Optional.of(large), Keys.of(etcd.member(0)).quorumGet("large"));
    }
  }

  private static void save(Member member, Path file) throws Exception {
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
