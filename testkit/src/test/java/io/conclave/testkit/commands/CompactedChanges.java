package io.conclave.testkit.commands;

import io.conclave.testkit.process.Polling;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

/** Conclave serves compacted changes for some seconds, so a test that needs a gap has to wait. */
final class CompactedChanges {
  private CompactedChanges() {}

  /** Returns at once for etcd, which lacks the route. */
  static void awaitLoss(URI member, long revision) throws Exception {
    String body = "{\"key\":\"AA==\",\"allow_compacted\":true,\"min_revision\":" + revision + "}";
    var request =
        HttpRequest.newBuilder(member.resolve("/v3/history/changes"))
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build();
    try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      Polling.await(
          () -> "the loss of revision " + revision,
          () ->
              http.sendAsync(request, HttpResponse.BodyHandlers.discarding()).join().statusCode()
                      / 100
                  == 4);
    }
  }
}
