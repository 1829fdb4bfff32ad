package io.conclave.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.conclave.base.Bytes;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades three members of the last release one by one, while a client writes to each of them. */
@Tag("campaign")
final class UpgradeFromReleaseTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
  private static final int WRITES_PER_STEP = 30;
  private static final String ALL_KEYS = "{'key':'AA==','range_end':'AA=='}";

  @TempDir private Path home;
  private final List<MemberProcess> members = new ArrayList<>();
  private final List<Writer> writers = new ArrayList<>();
  private volatile boolean isWriting = true;

  @AfterEach
  void stopMembers() {
    members.forEach(MemberProcess::close);
  }

  @Test
  void noAcknowledgedWriteIsLostAndAllMembersAgree(@TempDir Path build) throws Exception {
    LaunchCommand released = ReleasedBuild.member(build);
    List<MemberProcess> upgraded = new ArrayList<>();
    for (String name : List.of("a", "b", "c")) {
      Path files = Files.createDirectory(home.resolve(name));
      FreePorts ports = FreePorts.take();
      members.add(MemberProcess.prepare(released, Map.of(), name, files, ports));
      upgraded.add(MemberProcess.prepare(LaunchCommand.member(), Map.of(), name, files, ports));
      writers.add(new Writer(name, ports.clientUrl()));
    }
    List<String> flags =
        List.of("--initial-cluster", ProcessCluster.initialCluster(members), "--snapshot-count=50");
    for (MemberProcess member : members) {
      member.start(flags);
    }
    for (MemberProcess member : members) {
      member.awaitReady();
    }
    call(members.getFirst(), "lease/grant", "{'ID':1,'TTL':9000}");

    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        for (var writer : writers) {
          var unused = threads.submit(writer::write);
        }
        awaitWritesOnEachMember();
        for (int i = 0; i < members.size(); i++) {
          members.get(i).terminate();
          members.set(i, upgraded.get(i));
          members.get(i).start(flags);
          awaitWritesOnEachMember();
          changeUsersThrough(members.get(i));
          requireAgreement("auth/role/get", "{'role':'%s'}".formatted(members.get(i).name()));
          // Each version leads the other one at least once.
          makeLeader(members.get(i == 0 ? 2 : i));
          awaitWritesOnEachMember();
        }
      } finally {
        isWriting = false;
      }
    }

    Map<String, String> stored = new HashMap<>();
    for (JsonNode pair : requireAgreement("kv/range", ALL_KEYS).required("kvs")) {
      stored.put(decoded(pair.path("key")), decoded(pair.path("value")));
    }
    for (Writer writer : writers) {
      writer.acknowledged.forEach((key, value) -> assertEquals(value, stored.get(key), key));
    }
    requireAgreement("history/changes", "{'key':'AA==','range_end':'AA==','limit':10000}");
    call(members.getFirst(), "lease/revoke", "{'ID':1}");
    for (JsonNode pair : requireAgreement("kv/range", ALL_KEYS).required("kvs")) {
      assertTrue(decoded(pair.path("key")).startsWith("/v2/"), "a key has outlived its lease");
    }
  }

  private void awaitWritesOnEachMember() throws Exception {
    Map<Writer, Integer> before = new HashMap<>();
    writers.forEach(writer -> before.put(writer, writer.acknowledged.size()));
    Polling.await(
        () -> "writes" + members.stream().map(MemberProcess::logTail).collect(Collectors.joining()),
        () -> {
          members.forEach(MemberProcess::requireAlive);
          return writers.stream()
              .allMatch(one -> one.acknowledged.size() >= before.get(one) + WRITES_PER_STEP);
        });
  }

  /** An upgraded member must propose these changes in a form that the others can read. */
  private static void changeUsersThrough(MemberProcess member) throws IOException {
    String name = member.name();
    call(member, "auth/role/add", "{'name':'%s'}".formatted(name));
    call(member, "auth/role/grant", "{'name':'%s','perm':{'key':'L2E='}}".formatted(name));
    call(member, "auth/user/add", "{'name':'%s','password':'pass'}".formatted(name));
    call(member, "auth/user/grant", "{'user':'%s','role':'%s'}".formatted(name, name));
  }

  private void makeLeader(MemberProcess member) throws Exception {
    String id = call(member, "maintenance/status", "{}").at("/header/member_id").asText();
    WireRequest move = v3("maintenance/transfer-leadership", "{'targetID':'%s'}".formatted(id));
    Polling.await(
        () -> member.name() + " to lead" + member.logTail(),
        () -> members.stream().anyMatch(leader -> succeeds(leader.clientUrl(), move)));
  }

  /** Returns the response that all members give, apart from its header. */
  private JsonNode requireAgreement(String path, String body) throws IOException {
    List<JsonNode> responses = new ArrayList<>();
    for (MemberProcess member : members) {
      responses.add(call(member, path, body).withObject("").without("header"));
    }
    assertEquals(1, responses.stream().distinct().count(), "different responses to " + path);
    return responses.getFirst();
  }

  private static JsonNode call(MemberProcess member, String path, String body) throws IOException {
    WireResponse response =
        WireConnection.exchange(member.clientUrl(), v3(path, body), REQUEST_TIMEOUT);
    assertEquals(
        200, response.head().status(), () -> path + response.body().utf8() + member.logTail());
    return JSON.readTree(response.body().utf8());
  }

  private static boolean succeeds(URI member, WireRequest request) {
    try {
      return WireConnection.exchange(member, request, REQUEST_TIMEOUT).head().status() / 100 == 2;
    } catch (IOException stopped) {
      return false;
    }
  }

  private static WireRequest v3(String path, String body) {
    Bytes json = Bytes.utf8(body.replace('\'', '"'));
    return new WireRequest("POST", "/v3/" + path, List.of(), Optional.of(json));
  }

  private static String encoded(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  private static String decoded(JsonNode text) throws IOException {
    return new String(text.binaryValue(), UTF_8);
  }

  /** Alternates between v2 writes and v3 transactions with a lease. Every fifth value is large. */
  private final class Writer {
    private final Map<String, String> acknowledged = new ConcurrentHashMap<>();
    private final String name;
    private final URI member;

    private Writer(String name, URI member) {
      this.name = name;
      this.member = member;
    }

    private Void write() throws InterruptedException {
      while (isWriting) {
        int number = acknowledged.size();
        boolean usesV2 = number % 2 == 0;
        String key = (usesV2 ? "/v2/" : "/v3/") + name + number;
        String value = (name + number).repeat(number % 5 == 0 ? 600 : 1);
        WireRequest request =
            usesV2
                ? WireRequest.form("PUT", "/v2/keys" + key, "value=" + value)
                : v3(
                    "kv/txn",
                    "{'success':[{'request_put':{'key':'%s','value':'%s','lease':1}}]}"
                        .formatted(encoded(key), encoded(value)));
        if (succeeds(member, request)) {
          acknowledged.put(key, value);
        }
        Thread.sleep(10); // leaves processor time to the member that is starting
      }
      return null;
    }
  }
}
