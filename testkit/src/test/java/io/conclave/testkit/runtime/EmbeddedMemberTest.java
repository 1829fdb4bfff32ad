package io.conclave.testkit.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.conclave.json.JsonMappers;
import io.conclave.node.RunningMember;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.wire.Readiness;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Members in a JVM that goes on when they end. */
@Tag("slow")
final class EmbeddedMemberTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir private Path home;
  private final FreePorts a = FreePorts.take();
  private final FreePorts b = FreePorts.take();
  private final FreePorts c = FreePorts.take();
  private final List<RunningMember> started = new ArrayList<>();

  @AfterEach
  void stop() throws Exception {
    started.forEach(RunningMember::close);
    for (RunningMember member : started) {
      awaitEnd(member); // it may still write
    }
  }

  @Test
  void aStoppedOneStartsAgainOnItsData() throws Exception {
    String alone = "a=" + advertised(a);
    RunningMember first = start("a", a, alone);
    awaitReady(a);
    assertEquals(201, exchange(a, WireRequest.form("PUT", "/v2/keys/k", "value=1")));
    first.close();
    awaitEnd(first);
    start("a", a, alone);
    awaitReady(a);
    assertEquals(200, exchange(a, WireRequest.get("/v2/keys/k")));
  }

  @Test
  @Tag("gate")
  void oneThatWasRemovedEndsByItself() throws Exception {
    String cluster = "a=" + advertised(a) + ",b=" + advertised(b);
    start("a", a, cluster);
    RunningMember removed = start("b", b, cluster);
    awaitReady(a);
    awaitReady(b);
    String path = "/v2/members/" + idOf("b");
    assertEquals(204, exchange(a, new WireRequest("DELETE", path, List.of(), Optional.empty())));
    awaitEnd(removed);
    assertEquals(201, exchange(a, WireRequest.form("PUT", "/v2/keys/k", "value=1")));
  }

  /** Uses the flags of etcd 0.1. */
  @Test
  @Tag("gate")
  void oneThatJoinedCanBeginAnew() throws Exception {
    start(first("a", a));
    awaitReady(a);
    List<String> joining = new ArrayList<>(first("b", b));
    joining.addAll(List.of("-C", a.peerUrl().getAuthority()));
    RunningMember joined = start(joining);
    awaitReady(b);
    String before = idOf("b");
    assertEquals(201, exchange(a, WireRequest.form("PUT", "/v2/keys/k", "value=1")));
    List<String> third = new ArrayList<>(first("c", c));
    third.addAll(List.of("-C", b.clientUrl().getAuthority()));
    start(third);
    awaitReady(c);
    joined.close();
    awaitEnd(joined);
    joining.add("-i");
    start(joining);
    awaitReady(b);
    assertNotEquals(before, idOf("b"));
    assertEquals(200, exchange(b, WireRequest.get("/v2/keys/k?quorum=true")));
  }

  private List<String> first(String name, FreePorts ports) {
    String directory = home.resolve(name).toString();
    return List.of(
        "-n",
        name,
        "-d",
        directory,
        "-c",
        ports.clientUrl().getAuthority(),
        "-s",
        ports.peerUrl().getAuthority());
  }

  /** Pekko rejects this host name as it does {@code etcd_1}, but the system can resolve it. */
  private static String advertised(FreePorts ports) {
    return ports.peerUrl().toString().replace("127.0.0.1", "127.1");
  }

  private RunningMember start(String name, FreePorts ports, String cluster) throws Exception {
    return start(
        List.of(
            "--name=" + name,
            "--data-dir=" + home.resolve(name),
            "--listen-client-urls=" + ports.clientUrl(),
            "--advertise-client-urls=" + ports.clientUrl(),
            "--listen-peer-urls=" + ports.peerUrl(),
            "--initial-advertise-peer-urls=" + advertised(ports),
            "--initial-cluster=" + cluster));
  }

  private RunningMember start(List<String> flags) throws Exception {
    RunningMember member = RunningMember.start(flags);
    started.add(member);
    return member;
  }

  private String idOf(String name) throws IOException {
    // The list is a local read, and member a may be a follower that is behind.
    new Keys(a.clientUrl(), () -> "", PATIENCE).quorumGet("k");
    String list = ask(a, WireRequest.get("/v2/members")).body().utf8();
    for (JsonNode member : JsonMappers.create().readTree(list).path("members")) {
      if (member.path("name").asString().equals(name)) {
        return member.path("id").asString();
      }
    }
    throw new AssertionError(name + " is none of " + list);
  }

  private static void awaitEnd(RunningMember member) throws Exception {
    member.ended().toCompletableFuture().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  private static void awaitReady(FreePorts ports) throws Exception {
    Readiness.await(ports.clientUrl(), Duration.ZERO, PATIENCE, () -> {});
  }

  private static int exchange(FreePorts ports, WireRequest request) throws IOException {
    return ask(ports, request).head().status();
  }

  private static WireResponse ask(FreePorts ports, WireRequest request) throws IOException {
    return WireConnection.exchange(ports.clientUrl(), request, PATIENCE);
  }
}
