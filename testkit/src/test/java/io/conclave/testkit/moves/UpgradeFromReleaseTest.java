package io.conclave.testkit.moves;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.json.JsonMappers;
import io.conclave.keyspace.CommandCodec;
import io.conclave.node.flags.BuildVersion;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.process.ReleasedBuild;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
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
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Upgrades three members of the last release and takes the upgrade back in both ways, with TLS and
 * users, while a client writes to each member.
 */
@Order(1)
@Tag("campaign")
@Tag("gate")
@Timeout(value = 20, unit = TimeUnit.MINUTES) // It may have to build the release.
@ResourceLock(Certificates.DEFAULT_CONTEXT)
final class UpgradeFromReleaseTest {
  private static final ObjectMapper JSON = JsonMappers.create();
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
  private static final int PAUSE_MILLIS = 150;
  private static final int WRITES_PER_STEP = 20;
  private static final String ALL_KEYS = "{'key':'AA==','range_end':'AA=='}";

  private static final List<String> NAMES = List.of("a", "b", "c");
  private static final Map<String, String> HOLD = Map.of("ETCD_HOLD_VERSION", "true");
  private static final int TTL_SECONDS = 9000;
  private static final String ROOT = "{'name':'root','password':'secret'}";

  private static final String QUOTA = "{'prefix':'L3Ev','limit_bytes':1}";
  private static final String PUT_OVER_QUOTA = "{'key':'L3EvYQ=='}";

  @TempDir private Path home;
  private Certificates certificates;
  private final List<FreePorts> ports = new ArrayList<>();
  private final Map<URI, String> tokens = new ConcurrentHashMap<>();
  private final List<MemberProcess> members = new ArrayList<>();
  private final List<Writer> writers = new ArrayList<>();
  private volatile boolean isWriting = true;

  @AfterEach
  void stopMembers() {
    members.forEach(MemberProcess::close);
  }

  @Test
  void bothWaysBackKeepEveryAcknowledgedWrite() throws Exception {
    Path release = ReleasedBuild.launcher();
    certificates = Certificates.generate(home.resolve("certificates"));
    certificates.use();
    LaunchCommand released = LaunchCommand.member(release, List.of()).secured(certificates);
    LaunchCommand current = LaunchCommand.member().secured(certificates);
    found(released);
    Path file = home.resolve("saved.db");
    Map<String, String> saved;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        for (var writer : writers) {
          var _ = threads.submit(writer::write);
        }
        awaitWritesOnEachMember();
        upgradeWithHold(current);
        for (int i = 0; i < members.size(); i++) {
          restart(i, released, HOLD);
          awaitWritesOnEachMember();
        }
        requireData(acknowledged());
        String token = call(members.getFirst(), "auth/authenticate", ROOT).path("token").asString();
        for (int i = 0; i < members.size(); i++) {
          restart(i, current, Map.of());
        }
        awaitWritesOnEachMember();
        requireValid(token);
        requireCountedRefusals();
        saved = acknowledged();
        ctl("snapshot", "save", file.toString());
      } finally {
        isWriting = false;
      }
    }
    requireData(acknowledged());
    requireAgreement("kv/range", ALL_KEYS);
    requireAgreement("history/changes", "{'key':'AA==','range_end':'AA==','limit':10000}");
    requireKeysEndWithTheirLease();

    // Without the hold, the cluster has switched to the formats of this build.
    restart(0, released, Map.of());
    if (CommandCodec.VERSION > CommandCodec.PREVIOUS_RELEASE_VERSION) {
      Polling.await(
          () -> "the refusal" + members.getFirst().logTail(), () -> !members.getFirst().isAlive());
      restart(0, current, Map.of());
    }
    awaitReadiness();
    requireAgreement("kv/range", ALL_KEYS);
    requireAgreement("quota/list", "{}");

    stopMembers();
    members.clear();
    members.add(
        MemberProcess.prepare(
            released, "restored", Files.createDirectory(home.resolve("restored"))));
    members.getFirst().start(List.of("--restore-from=" + file));
    awaitReadiness();
    requireData(saved);
    requireKeysEndWithTheirLease();
    requireQuota(members.getFirst());
  }

  private void requireValid(String token) throws IOException {
    for (MemberProcess member : members) {
      try (var connection = WireConnection.open(member.clientUrl(), REQUEST_TIMEOUT)) {
        var read = v3("kv/range", "{'key':'AA==','serializable':true}");
        assertEquals(200, send(connection, read, token).status(), member.name());
      }
    }
  }

  private int requireQuota(MemberProcess one) throws Exception {
    return requireRefusal(one, "kv/put", PUT_OVER_QUOTA, "the prefix /q/ would exceed");
  }

  private int refusals() throws IOException {
    return requireAgreement("quota/list", "{}").at("/quotas/0/refusals").asInt();
  }

  private void requireCountedRefusals() throws Exception {
    int before = refusals();
    int attempts = 0;
    for (MemberProcess member : members) {
      attempts += requireQuota(member);
    }
    // An attempt that timed out may have been counted too.
    int refusals = refusals() - before;
    assertTrue(members.size() <= refusals && refusals <= attempts, refusals + " of " + attempts);
  }

  /** Repeats a request while the member is unavailable, and returns the number of attempts. */
  private int requireRefusal(MemberProcess member, String path, String body, String reason)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + ProcessCluster.PATIENCE.toNanos();
    for (int attempts = 1; ; attempts++) {
      WireResponse response = asRoot(member.clientUrl(), v3(path, body));
      String text = response.body().utf8();
      if (response.status() >= 400 && text.contains(reason)) {
        return attempts;
      }
      assertTrue(response.status() >= 503 && System.nanoTime() - deadline < 0, text);
      Thread.sleep(PAUSE_MILLIS);
    }
  }

  private void found(LaunchCommand released) throws Exception {
    for (String name : NAMES) {
      Path files = Files.createDirectory(home.resolve(name));
      ports.add(FreePorts.take());
      members.add(MemberProcess.prepare(released, Map.of(), name, files, ports.getLast()));
      writers.add(new Writer(name, members.getLast().clientUrl()));
    }
    for (MemberProcess member : members) {
      member.start(flags());
    }
    awaitReadiness();
    MemberProcess first = members.getFirst();
    call(first, "lease/grant", "{'ID':1,'TTL':%d}".formatted(TTL_SECONDS));
    call(first, "quota/set", QUOTA);
    call(first, "auth/user/add", ROOT);
    call(first, "auth/user/grant", "{'user':'root','role':'root'}");
    call(first, "auth/enable", "{}");
  }

  private void upgradeWithHold(LaunchCommand current) throws Exception {
    // Until this build gets the next release's number, doctor sees the holds, but no old member.
    boolean hasNewNumber =
        !members.getFirst().log().contains("Conclave " + BuildVersion.conclave() + " (");
    for (int i = 0; i < members.size(); i++) {
      if (hasNewNumber) {
        awaitDiagnosis("restart " + String.join(", ", NAMES.subList(i, NAMES.size())) + " with");
      } else if (i > 0) {
        awaitDiagnosis("--hold-version on " + String.join(", ", NAMES.subList(0, i)) + " keeps");
      }
      restart(i, current, HOLD);
      awaitWritesOnEachMember();
      requireQuota(members.get(i));
      call(members.get(i), "quota/set", QUOTA); // The hold takes no feature of the release away.
      changeUsersThrough(members.get(i));
      requireAgreement("auth/role/get", "{'role':'%s'}".formatted(members.get(i).name()));
      // Each version leads the other one at least once.
      makeLeader(members.get(i == 0 ? 2 : i));
      awaitWritesOnEachMember();
    }
    awaitDiagnosis("--hold-version on a, b, c keeps it open");
  }

  /** Waits until {@code doctor} prints this text and allows the next restart. */
  private void awaitDiagnosis(String text) throws Exception {
    long deadline = System.nanoTime() + ProcessCluster.PATIENCE.toNanos();
    String diagnosis = ctl("doctor");
    while (!diagnosis.contains(text) || !diagnosis.contains("it is safe to stop one member")) {
      assertTrue(System.nanoTime() - deadline < 0, diagnosis);
      diagnosis = ctl("doctor");
    }
  }

  private List<String> flags() {
    return List.of(
        "--initial-cluster", ProcessCluster.initialCluster(members), "--snapshot-count=50");
  }

  private void restart(int i, LaunchCommand command, Map<String, String> variables)
      throws Exception {
    String name = NAMES.get(i);
    members.get(i).terminate();
    members.set(
        i, MemberProcess.prepare(command, variables, name, home.resolve(name), ports.get(i)));
    members.get(i).start(flags());
  }

  private void awaitReadiness() throws Exception {
    for (MemberProcess member : members) {
      Polling.await(
          () -> "readiness" + member.logTail(),
          () -> {
            member.requireAlive();
            return succeeds(member.clientUrl(), WireRequest.get("/readyz"));
          });
    }
  }

  /** Returns the output of a command. A slow disk makes {@code doctor} fail, so it may do so. */
  private String ctl(String... arguments) throws Exception {
    List<String> words = new ArrayList<>(List.of(LaunchCommand.conclavectl().toString()));
    words.addAll(certificates.clientFlags());
    words.addAll(
        List.of(
            "--user=root:secret",
            "--dial-timeout=30s",
            "--command-timeout=60s",
            "--endpoints=" + members.getFirst().clientUrl()));
    words.addAll(List.of(arguments));
    Path log = home.resolve("ctl.log");
    Process process =
        TestProcess.builder(words).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertTrue(process.waitFor(3, TimeUnit.MINUTES), words + " has not ended");
    } finally {
      process.destroyForcibly();
    }
    String output = Files.readString(log);
    assertTrue(process.exitValue() == 0 || words.contains("doctor"), output);
    return output;
  }

  private Map<String, String> acknowledged() {
    Map<String, String> all = new HashMap<>();
    writers.forEach(writer -> all.putAll(writer.acknowledged));
    return all;
  }

  /** Checks the keys, their TTLs, the lease and the users on each member. */
  private void requireData(Map<String, String> expected) throws IOException {
    for (MemberProcess member : members) {
      Map<String, String> stored = new HashMap<>();
      for (JsonNode pair : call(member, "kv/range", ALL_KEYS).required("kvs")) {
        stored.put(decoded(pair.path("key")), decoded(pair.path("value")));
      }
      expected.forEach((key, value) -> assertEquals(value, stored.get(key), key));
      String listing = asRoot(member.clientUrl(), WireRequest.get("/v2/keys/v2")).body().utf8();
      for (JsonNode node : JSON.readTree(listing).requiredAt("/node/nodes")) {
        assertEquals(TTL_SECONDS, node.path("ttl").asDouble(), 1800, node.path("key").asString());
      }
      assertEquals(
          TTL_SECONDS, call(member, "lease/timetolive", "{'ID':1}").path("grantedTTL").asInt());
      WireResponse anonymous =
          WireConnection.exchange(
              member.clientUrl(), WireRequest.get("/v2/keys/v2"), REQUEST_TIMEOUT);
      assertEquals(401, anonymous.head().status());
      assertTrue(call(member, "maintenance/alarm", "{}").path("alarms").isEmpty());
    }
    for (String name : NAMES) {
      call(
          members.getFirst(),
          "auth/authenticate",
          "{'name':'%s','password':'pass'}".formatted(name));
      JsonNode user = requireAgreement("auth/user/get", "{'name':'%s'}".formatted(name));
      assertEquals(name, user.at("/roles/0").asString());
      JsonNode role = requireAgreement("auth/role/get", "{'role':'%s'}".formatted(name));
      assertEquals("/a", decoded(role.at("/perm/0/key")));
    }
  }

  private void requireKeysEndWithTheirLease() throws IOException {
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
  private void changeUsersThrough(MemberProcess member) throws IOException {
    String name = member.name();
    call(member, "auth/role/add", "{'name':'%s'}".formatted(name));
    call(member, "auth/role/grant", "{'name':'%s','perm':{'key':'L2E='}}".formatted(name));
    call(member, "auth/user/add", "{'name':'%s','password':'pass'}".formatted(name));
    call(member, "auth/user/grant", "{'user':'%s','role':'%s'}".formatted(name, name));
  }

  private void makeLeader(MemberProcess member) throws Exception {
    String id = call(member, "maintenance/status", "{}").at("/header/member_id").asString();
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

  private JsonNode call(MemberProcess member, String path, String body) throws IOException {
    WireResponse response = asRoot(member.clientUrl(), v3(path, body));
    assertEquals(
        200, response.head().status(), () -> path + response.body().utf8() + member.logTail());
    return JSON.readTree(response.body().utf8());
  }

  private boolean succeeds(URI member, WireRequest request) {
    try {
      return asRoot(member, request).head().status() / 100 == 2;
    } catch (IOException stopped) {
      return false;
    }
  }

  private WireResponse asRoot(URI member, WireRequest request) throws IOException {
    try (var connection = WireConnection.open(member, REQUEST_TIMEOUT)) {
      return asRoot(member, connection, request);
    }
  }

  /** Sends a request, and logs in again if a restart or a change of users has ended the token. */
  private WireResponse asRoot(URI member, WireConnection connection, WireRequest request)
      throws IOException {
    if (!request.target().startsWith("/v3/")) {
      return send(connection, request, "Basic " + encoded("root:secret"));
    }
    WireResponse response = send(connection, request, tokens.getOrDefault(member, ""));
    if (response.head().status() != 400 && response.head().status() != 401) {
      return response;
    }
    WireResponse login = send(connection, v3("auth/authenticate", ROOT), "");
    String token = JSON.readTree(login.body().utf8()).path("token").asString();
    tokens.put(member, token);
    return send(connection, request, token);
  }

  private static WireResponse send(
      WireConnection connection, WireRequest request, String authorization) throws IOException {
    List<WireHeader> headers = new ArrayList<>(request.headers());
    if (!authorization.isEmpty()) {
      headers.add(new WireHeader("Authorization", authorization));
    }
    var authorized = new WireRequest(request.method(), request.target(), headers, request.body());
    return connection.exchange(authorized);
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

  /**
   * Alternates between v2 writes with a TTL and v3 transactions with a lease. Every fifth value is
   * large.
   */
  private final class Writer {
    private final Map<String, String> acknowledged = new ConcurrentHashMap<>();
    private final String name;
    private final URI member;

    private Writer(String name, URI member) {
      this.name = name;
      this.member = member;
    }

    /** Keeps each connection until it fails, because a handshake costs far more than a write. */
    private Void write() throws InterruptedException {
      while (isWriting) {
        try (var connection = WireConnection.open(member, REQUEST_TIMEOUT)) {
          writeThrough(connection);
        } catch (IOException stopped) {
          Thread.sleep(PAUSE_MILLIS);
        }
      }
      return null;
    }

    private void writeThrough(WireConnection connection) throws IOException, InterruptedException {
      while (isWriting) {
        int number = acknowledged.size();
        boolean usesV2 = number % 2 == 0;
        String key = (usesV2 ? "/v2/" : "/v3/") + name + number;
        String value = (name + number).repeat(number % 5 == 0 ? 600 : 1);
        WireRequest request =
            usesV2
                ? WireRequest.form(
                    "PUT", "/v2/keys" + key, "ttl=" + TTL_SECONDS + "&value=" + value)
                : v3(
                    "kv/txn",
                    "{'success':[{'request_put':{'key':'%s','value':'%s','lease':1}}]}"
                        .formatted(encoded(key), encoded(value)));
        if (asRoot(member, connection, request).status() / 100 == 2) {
          acknowledged.put(key, value);
        }
        Thread.sleep(PAUSE_MILLIS); // leaves processor time to the member that is starting
      }
    }
  }
}
