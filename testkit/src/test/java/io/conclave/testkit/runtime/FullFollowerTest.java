package io.conclave.testkit.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.waiting.Deadline;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.StringJoiner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower receives a snapshot although its heap has no room for a second tree. */
@Tag("campaign")
class FullFollowerTest {
  private static final List<String> OPTIONS =
      List.of(
          "-Xmx128m",
          "-Dconclave.keyspace.tree-bytes-max=50%",
          "-Dconclave.raft.snapshot.catch-up-entries=5",
          "-Dconclave.raft.snapshot.lagging-bytes-max=0");
  private static final String[] FLAGS = {"--election-timeout=3000"};
  private static final int BATCH_KEYS = 125;
  private static final int RETRY_MILLIS = 200;

  @TempDir private Path home;

  @Test
  void itDropsItsOldTreeAndNeverReportsAKeyAsMissing() throws Exception {
    try (var cluster = ProcessCluster.prepare(LaunchCommand.member(OPTIONS), 3, home)) {
      cluster.form(FLAGS);
      MemberProcess leader = cluster.awaitLeader();
      MemberProcess late = cluster.others(leader).getFirst();
      write(leader, 350, "a".repeat(900));
      cluster.awaitFact(
          "the last key", () -> ProcessCluster.ask(late, "/v2/keys/349-0").contains("aaa"));
      late.kill();
      int logged = late.log().length();
      write(leader, 130, "b".repeat(900));

      cluster.start(late, FLAGS);

      cluster.awaitFact(
          "the new value",
          () -> {
            late.requireAlive();
            String response = ProcessCluster.ask(late, "/v2/keys/129-0");
            assertFalse(response.contains("Key not found"), response);
            return response.contains("bbb");
          });
      assertTrue(late.log().substring(logged).contains("does not fit beside"), late::logTail);
      late.awaitReady();
    }
  }

  private static void write(MemberProcess member, int batches, String value) throws Exception {
    try (HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      for (int batch = 0; batch < batches; batch++) {
        StringJoiner body = new StringJoiner(",", "{\"success\":[", "]}");
        for (int key = 0; key < BATCH_KEYS; key++) {
          body.add(
              "{\"request_put\":{\"key\":\"%s\",\"value\":\"%s\"}}"
                  .formatted(base64("/" + batch + "-" + key), base64(value)));
        }
        HttpRequest request =
            HttpRequest.newBuilder(member.clientUrl().resolve("/v3/kv/txn"))
                .POST(HttpRequest.BodyPublishers.ofString(body.toString()))
                .build();
        var response = client.send(request, HttpResponse.BodyHandlers.ofString());
        var deadline = Deadline.after(ProcessCluster.PATIENCE);
        while (response.statusCode() != 200 && !deadline.hasPassed()) {
          Thread.sleep(RETRY_MILLIS); // a busy member may refuse a write or time out
          response = client.send(request, HttpResponse.BodyHandlers.ofString());
        }
        assertEquals(200, response.statusCode(), response.body());
      }
    }
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }
}
