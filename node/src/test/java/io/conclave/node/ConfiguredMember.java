package io.conclave.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.conclave.api.MemberGateways;
import io.conclave.loopback.FreePort;
import io.conclave.node.flags.StartRefused;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A complete member in the test's process that has settings of its own, and a client for it. */
final class ConfiguredMember implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofSeconds(60);

  final RunningMember running;
  private final Path directory;
  private final CompletableFuture<MemberGateways> gateways = new CompletableFuture<>();
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** Starts a member without waiting for it. The settings are those below {@code conclave}. */
  ConfiguredMember(Path directory, String peerUrl, String settings, String... flags)
      throws StartRefused {
    this.directory = directory;
    Config config = NodeConfig.ofEmbedded(ConfigFactory.parseString(settings).atKey("conclave"));
    String clientUrl = freeUrl();
    var all = new ArrayList<>(List.of(flags));
    all.add("--data-dir=" + directory);
    all.add("--listen-client-urls=" + clientUrl);
    all.add("--advertise-client-urls=" + clientUrl);
    all.add("--listen-peer-urls=" + peerUrl);
    all.add("--initial-advertise-peer-urls=" + peerUrl);
    var host =
        new EmbeddedHost() {
          @Override
          public Config config() {
            return config;
          }

          @Override
          public void spawned(MemberGateways spawned) {
            gateways.complete(spawned);
          }
        };
    running = host.run(all, RunningMember.SYSTEM_CLOCKS);
  }

  /** Starts a cluster of one, and waits until it serves clients. */
  static ConfiguredMember start(Path directory, String settings, String... flags) throws Exception {
    var member = new ConfiguredMember(directory, freeUrl(), settings, flags);
    member.running.awaitReady(PATIENCE);
    return member;
  }

  static String freeUrl() {
    return "http://127.0.0.1:" + FreePort.take();
  }

  static void await(String what, Callable<Boolean> fact) {
    Deadline.after(PATIENCE).await(what, fact);
  }

  MemberGateways gateways() {
    return gateways.join();
  }

  HttpRequest.Builder request(String target) {
    return HttpRequest.newBuilder(running.clientUrl().resolve(target)).timeout(PATIENCE);
  }

  HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return client.send(request.build(), BodyHandlers.ofString());
  }

  HttpResponse<String> get(String target) throws Exception {
    return send(request(target));
  }

  HttpResponse<String> post(String target, String json) throws Exception {
    return send(request(target).POST(BodyPublishers.ofString(json)));
  }

  /** Sets a key through v2, and returns the body of the response. */
  String set(String key, int valueBytes) throws Exception {
    return send(request("/v2/keys" + key)
            .header("Content-Type", "application/x-www-form-urlencoded")
            .PUT(BodyPublishers.ofString("value=" + "v".repeat(valueBytes))))
        .body();
  }

  /** Sets the keys from {@code prefix + 0} on, and fails if one is refused. */
  void fill(String prefix, int keys, int valueBytes) throws Exception {
    for (int i = 0; i < keys; i++) {
      assertContains("\"action\":\"set\"", set(prefix + i, valueBytes));
    }
  }

  /** Opens a v2 watch, and returns its events as they arrive. */
  Stream<String> watch(String key) throws Exception {
    HttpRequest request =
        request("/v2/keys" + key + "?wait=true&stream=true&recursive=true").build();
    HttpResponse<Stream<String>> response = client.send(request, BodyHandlers.ofLines());
    assertEquals(200, response.statusCode());
    return response.body();
  }

  /** Lists a folder of the member's data in the order of the names. */
  List<Path> files(String folder) throws IOException {
    Path path = directory.resolve("member").resolve(folder);
    if (!Files.exists(path)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(path)) {
      return files.sorted().toList();
    }
  }

  static void assertContains(String expected, String text) {
    assertTrue(text.contains(expected), text);
  }

  @Override
  public void close() {
    client.shutdownNow();
    running.close();
  }
}
