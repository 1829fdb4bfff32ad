package io.conclave.node;

import static io.conclave.node.ConfiguredMember.assertContains;
import static io.conclave.node.ConfiguredMember.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member that stops ends the calls that wait for a lock, and removes their keys. */
@Tag("gate")
final class StopWithWaitingLocksTest {
  private static final String LOCK = "/v3/lock/lock";
  private static final String CAMPAIGN = "/v3/election/campaign";
  private static final String PATIENT = "http.stop-grace = 20s";

  @TempDir Path directory;

  @Test
  void removesTheKeysOfLocksAndCampaigns() throws Exception {
    try (var member = ConfiguredMember.start(directory, PATIENT)) {
      assertEquals(200, call(member, LOCK, "").get().statusCode());
      var lock = call(member, LOCK, "");
      var campaign = call(member, CAMPAIGN, "");
      await("both calls wait", () -> keys(member) == 3);
      member.running.close();
      assertStopped(lock.get());
      assertStopped(campaign.get());
    }
    try (var restarted = ConfiguredMember.start(directory, "")) {
      assertEquals(1, keys(restarted));
    }
  }

  @Test
  void removesTheKeyOfACallWhoseTokenHasExpired() throws Exception {
    Path key = Files.writeString(directory.resolve("key"), "k".repeat(32));
    String tokens = "--auth-token=jwt,sign-method=HS256,ttl=8s,priv-key=" + key;
    try (var member = ConfiguredMember.start(directory.resolve("data"), PATIENT, tokens)) {
      member.post("/v3/auth/user/add", "{\"name\":\"root\",\"password\":\"pw\"}");
      member.post("/v3/auth/role/add", "{\"name\":\"root\"}");
      member.post("/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
      assertEquals(200, member.post("/v3/auth/enable", "{}").statusCode());
      String token =
          member
              .post("/v3/auth/authenticate", "{\"name\":\"root\",\"password\":\"pw\"}")
              .body()
              .replaceFirst("(?s).*\"token\":\"([^\"]+)\".*", "$1");
      assertEquals(200, call(member, LOCK, token).get().statusCode());
      var waiting = call(member, LOCK, token);
      await("the call waits", () -> keys(member) == 2);
      await(
          "the token has expired",
          () -> call(member, "/v3/election/leader", token).get().statusCode() == 401);
      member.running.close();
      assertStopped(waiting.get());
      assertEquals(1, keys(member));
    }
  }

  private static Future<HttpResponse<String>> call(
      ConfiguredMember member, String path, String token) {
    var request = member.request(path).POST(BodyPublishers.ofString("{\"name\":\"am9i\"}"));
    var response = new FutureTask<>(() -> member.send(request.header("Authorization", token)));
    Thread.ofVirtual().start(response);
    return response;
  }

  private static long keys(ConfiguredMember member) {
    long count = 0;
    for (var lease : member.gateways().published().tree().get().allLeases()) {
      count += lease.keys().stream().count();
    }
    return count;
  }

  private static void assertStopped(HttpResponse<String> response) {
    assertContains("etcdserver: server stopped", response.body());
    assertEquals(503, response.statusCode());
  }
}
