package io.conclave.ctl;

import io.conclave.loopback.FreePort;
import io.conclave.node.RunningMember;
import io.conclave.node.flags.StartRefused;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A member in this JVM, for tests that list what it serves. */
final class SoloMember implements AutoCloseable {
  final String clients = "http://127.0.0.1:" + FreePort.take();
  final String peers = "http://127.0.0.1:" + FreePort.take();
  private final RunningMember member;

  SoloMember(Path directory, boolean servesV2) throws StartRefused {
    member =
        RunningMember.start(
            List.of(
                "--enable-v2=" + servesV2,
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + clients,
                "--advertise-client-urls=" + clients,
                "--listen-peer-urls=" + peers,
                "--initial-advertise-peer-urls=" + peers,
                "--initial-cluster=default=" + peers));
  }

  /** Returns the text of {@code /metrics}, once the member serves and has all of them. */
  String metrics() throws Exception {
    Deadline.after(Duration.ofMinutes(1))
        .await("a healthy member", () -> get(clients, "/health").contains("true"));
    setQuota();
    return get(clients, "/metrics");
  }

  /** The metrics of quotas appear only with the first quota. */
  private void setQuota() throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create(clients + "/v3/quota/set"))
            .POST(BodyPublishers.ofString("{\"prefix\":\"L3Ev\",\"limit_bytes\":1}"))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      // A new cluster refuses quotas until it has agreed on its version.
      Deadline.after(Duration.ofMinutes(1))
          .await(
              "an accepted quota",
              () -> client.send(request, BodyHandlers.discarding()).statusCode() == 200);
    }
  }

  /** Returns the body of the response, or nothing if the server does not listen yet. */
  static String get(String server, String path) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      var request = HttpRequest.newBuilder(URI.create(server + path)).build();
      return client.send(request, BodyHandlers.ofString()).body();
    } catch (IOException notYet) {
      return "";
    }
  }

  @Override
  public void close() {
    member.close();
    member.ended().toCompletableFuture().join();
  }
}
