package io.conclave.testkit.flags;

import static io.conclave.testkit.process.ProcessCluster.PATIENCE;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.json.JsonMappers;
import io.conclave.node.ManualTime;
import io.conclave.node.RunningMember;
import io.conclave.node.flags.StartRefused;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A member in this JVM that a test starts with flags and then observes as a client. */
public final class FlaggedMember implements AutoCloseable {
  private static final ObjectMapper JSON = JsonMappers.create();

  public final ManualTime time = new ManualTime();
  final Path data;
  public final URI client;
  public final URI peer;
  private RunningMember running;

  FlaggedMember(Path home) throws IOException {
    this(home, "http");
  }

  public FlaggedMember(Path home, String scheme) throws IOException {
    FreePorts ports = FreePorts.take();
    data = Files.createTempDirectory(home, "data");
    client = URI.create(scheme + "://" + ports.clientUrl().getAuthority());
    peer = URI.create(scheme + "://" + ports.peerUrl().getAuthority());
  }

  /** Starts the member on its own directory and URLs, and waits until it is ready. */
  FlaggedMember start(String... flags) throws Exception {
    return launch(flags).awaitReady();
  }

  /** Starts the member on its own directory and URLs, without waiting. */
  public FlaggedMember launch(String... flags) throws StartRefused {
    Stream<String> own =
        Stream.of(
            "--data-dir=" + data,
            "--listen-client-urls=" + client,
            "--advertise-client-urls=" + client,
            "--listen-peer-urls=" + peer,
            "--initial-advertise-peer-urls=" + peer);
    return launchWithOnly(Stream.concat(own, Stream.of(flags)).toArray(String[]::new));
  }

  FlaggedMember launchWithOnly(String... flags) throws StartRefused {
    running = time.start(List.of(flags));
    return this;
  }

  FlaggedMember awaitReady() throws Exception {
    running.awaitReady(PATIENCE);
    return this;
  }

  public RunningMember running() {
    return running;
  }

  /** Ends the member without the orderly stop. */
  public void kill() {
    ManualTime.kill(running);
    running.ended().toCompletableFuture().join();
  }

  /** Advances cluster time, which otherwise stands still. */
  void advance(Duration length) throws InterruptedException {
    time.advance(length);
    time.advanceAndExpire(running, Duration.ofMillis(1));
  }

  WireResponse get(String target, String... headers) throws IOException {
    return WireConnection.ask(client.getPort(), "GET", target, headers);
  }

  /** Calls the JSON gateway. Single quotes in the body stand for double quotes. */
  JsonNode call(String method, String body, WireHeader... headers) throws IOException {
    return JSON.readTree(
        WireConnection.exchange(client, request(method, body, headers), PATIENCE).text());
  }

  static WireRequest request(String method, String body, WireHeader... headers) {
    WireRequest form = WireRequest.form("POST", "/v3/" + method, body.replace('\'', '"'));
    return new WireRequest("POST", form.target(), List.of(headers), form.body());
  }

  /** Writes the key {@code a} and returns the revision. */
  long put() throws IOException {
    return call("kv/put", "{'key':'YQ=='}").requiredAt("/header/revision").asLong();
  }

  /** Reads a metric that has no labels. */
  public static double metric(URI member, String name) throws IOException {
    String all = WireConnection.exchange(member, WireRequest.get("/metrics"), PATIENCE).text();
    String line = all.lines().filter(one -> one.startsWith(name + " ")).findAny().orElseThrow();
    return Double.parseDouble(line.substring(name.length()));
  }

  /** Polls until the fact holds. An exception fails the test. */
  public static void await(String what, Callable<Boolean> fact) {
    Deadline.after(PATIENCE).await(what, fact);
  }

  static void assertContains(String expected, Object actual) {
    assertTrue(actual.toString().contains(expected), () -> expected + " is not in " + actual);
  }

  @Override
  public void close() {
    if (running != null) {
      running.close();
      running.ended().toCompletableFuture().join();
    }
  }
}
