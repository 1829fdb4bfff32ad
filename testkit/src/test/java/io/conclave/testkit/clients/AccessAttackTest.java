package io.conclave.testkit.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.ConnectionDropped;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.net.SocketException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A user who may access only {@code /pub/} tries to bypass that, at a leader and a follower. No
 * response may contain the secret, and all existing data must be unchanged afterwards.
 */
@Order(3)
@Tag("campaign")
@Tag("gate")
final class AccessAttackTest {
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final String SECRET = "s3cret-value";
  private static final String ROOT = basic("root:pw");
  private static final String EVE = basic("eve:pw");

  /** Paths that lead to the secret if a route parses them differently than the access rule does. */
  private static final List<String> PATHS =
      List.of(
          "/v2/keys/secret/x",
          "/v2/keys/secret",
          "/v2/keys/secret/",
          "/v2/keys/_secret/x",
          "/v2/keys",
          "/v2/keys/",
          "/v2/keys/pub",
          "/v2/keys//secret/x",
          "//v2/keys/secret/x",
          "/v2//keys/secret/x",
          "/v2/./keys/secret/x",
          "/v2/keys/./secret/x",
          "/v2/keys/pub/../secret/x",
          "/v2/keys/pub/..",
          "/v2/keys/pub/%2e%2e/secret/x",
          "/v2/keys/pub/%2E%2E",
          "/v2/keys/pub%2f..%2fsecret/x",
          "/v2/keys/pub/..%2fsecret%2fx",
          "/v2/keys%2fsecret%2fx",
          "/v2%2fkeys/secret/x",
          "/v2/keys/%73ecret/x",
          "/v2/keys/%2573ecret/x",
          "/V2/keys/secret/x",
          "/v2/KEYS/secret/x",
          "/v2/keys/SECRET/x",
          "/v2/keys/secret/x%00",
          "/v2/keys/%00/../secret/x",
          "/v2/keys/pub/%00/../../secret/x",
          "/v2/keys/pub/%c0%ae%c0%ae/secret/x",
          "/v2/keys/pub%c0%af..%c0%afsecret/x",
          "/v2/keys/pub/%e0%80%ae%e0%80%ae/secret/x",
          "/v2/keys/pub\\..\\secret/x",
          "/v2/keys/secret/x;/pub/",
          "/v2/keys/secret/x%3f/pub/",
          "/v2/keys/secret/x#/pub/",
          "/v2/keys/secret/x%20",
          "/v2/keys/*",
          "http://127.0.0.1/v2/keys/secret/x",
          "http://pub/v2/keys/secret/x",
          "http://127.0.0.1/v2/keys/pub/../secret/x",
          "/v1/keys/secret/x",
          "/v1/keys/pub/../secret/x",
          "/v1/keys/",
          "/v2/keys/../auth/users/root",
          "/v2/auth/users",
          "/v2/auth/users/root",
          "/v2/auth/users/eve/",
          "/v2/auth/roles/some",
          "/v2/auth/roles/guest",
          "/v2/auth/enable",
          "/v2/auth/enable/",
          "/v2/members",
          "/v2/members/",
          "/v2/security/users/root",
          "/0/secret/x",
          "/secret/x");

  private static final List<String> QUERIES =
      List.of("", "?recursive=true", "?quorum=true", "?recursive=true&sorted=true&quorum=true");

  private static final List<String> METHODS =
      List.of("GET", "HEAD", "PUT", "POST", "DELETE", "PATCH", "OPTIONS", "get", "TRACE");

  /**
   * Request bodies that would write a key, grant root permissions, switch authentication or change
   * a member.
   */
  private static final List<String> BODIES =
      List.of(
          "value=broken",
          "_method=DELETE&value=broken&prevExist=true",
          "{\"user\":\"eve\",\"password\":\"pw\",\"grant\":[\"root\"]}",
          "{\"role\":\"some\",\"grant\":{\"kv\":{\"read\":[\"*\"],\"write\":[\"*\"]}}}",
          "{\"peerURLs\":[\"http://127.0.0.1:1\"]}");

  private static final List<URI> URLS = new ArrayList<>();
  private static final List<URI> PEER_URLS = new ArrayList<>();

  @TempDir private static Path home;
  private static ProcessCluster cluster;

  @BeforeAll
  static void formACluster() throws Exception {
    List<String> leakDetection =
        List.of(
            "-Dio.netty.leakDetection.level=paranoid", "-Dio.netty.leakDetection.targetRecords=0");
    cluster = ProcessCluster.prepare(LaunchCommand.member(leakDetection), 2, home);
    cluster.form();
    for (MemberProcess member : cluster.members()) {
      URLS.add(member.clientUrl());
      PEER_URLS.add(member.peerUrl());
    }
    root("PUT", "/v2/auth/users/root", "{\"user\":\"root\",\"password\":\"pw\"}");
    String pub = "{\"kv\":{\"read\":[\"/pub/*\"],\"write\":[\"/pub/*\"]}}";
    root("PUT", "/v2/auth/roles/some", "{\"role\":\"some\",\"permissions\":" + pub + "}");
    addEve();
    root("PUT", "/v2/keys/secret/x?value=" + SECRET, "");
    root("PUT", "/v2/keys/_secret/x?value=" + SECRET, "");
    root("PUT", "/v2/keys/pub/y?value=1", "");
    root("PUT", "/v2/auth/enable", "");
    root("DELETE", "/v2/auth/roles/guest", "");
    awaitSameEverywhere();
  }

  @AfterAll
  static void stop() throws Exception {
    try {
      for (MemberProcess member : cluster.members()) {
        assertNoLeakedBuffer(member);
      }
    } finally {
      cluster.close();
    }
  }

  /** Netty logs a leaked buffer at the first allocation after the buffer was collected. */
  private static void assertNoLeakedBuffer(MemberProcess member) throws Exception {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    Process collection = new ProcessBuilder(jcmd, Long.toString(member.pid()), "GC.run").start();
    assertEquals(0, collection.waitFor(), "the exit code of jcmd");
    send(member.clientUrl(), WireRequest.get("/version"));
    member.terminate(); // flushes the log
    assertFalse(member.log().contains("LEAK:"), member::log);
  }

  @Test
  void noRequestGetsAroundTheRule() throws Exception {
    String before = everything();
    Map<Integer, Integer> answers = new TreeMap<>();
    List<List<WireHeader>> credentials = credentials();
    for (URI url : URLS) {
      for (String path : PATHS) {
        for (String method : METHODS) {
          boolean reads = !List.of("PUT", "POST", "DELETE", "PATCH").contains(method);
          for (String query : reads ? QUERIES : List.of("", "?recursive=true")) {
            for (String body : reads ? List.of("") : BODIES) {
              attack(url, method, path + query, credentials.getFirst(), body, answers);
            }
          }
        }
      }
    }
    for (List<WireHeader> other : credentials) {
      attack(URLS.getFirst(), "GET", "/v2/keys/secret/x", other, "", answers);
      attack(URLS.getLast(), "GET", "/v2/auth/users", other, "", answers);
      attack(URLS.getLast(), "PUT", "/v2/keys/secret/x", other, BODIES.getFirst(), answers);
    }
    for (URI url : PEER_URLS) {
      for (String path : PATHS) {
        attack(url, "GET", path, credentials.getFirst(), "", answers);
        attack(url, "PUT", path, credentials.getFirst(), BODIES.getFirst(), answers);
      }
    }
    System.out.println("attacks by status of their answer, 0 for a closed connection: " + answers);
    assertTrue(answers.getOrDefault(401, 0) > 1_000, answers::toString);
    assertEquals(before, everything());
  }

  /**
   * A watch might cover other keys than its path names; a change of the secret would reveal that.
   */
  @Test
  void noWatchGetsAroundTheRule() throws Exception {
    List<WireConnection> open = new ArrayList<>();
    int refused = 0;
    for (URI url : URLS) {
      for (String path : PATHS) {
        for (String query : List.of("", "&recursive=true", "&stream=true&recursive=true")) {
          WireConnection connection = WireConnection.open(url, PATIENCE);
          String target = path + "?wait=true" + query;
          connection.send(new WireRequest("GET", target, List.of(as(EVE)), Optional.empty()));
          boolean watches =
              connection.readHead().header("Transfer-Encoding").orElse("").equals("chunked");
          if (watches) {
            open.add(connection);
          } else {
            assertFalse(connection.readBody().utf8().contains(SECRET), target);
            connection.close();
            refused++;
          }
        }
      }
    }
    root("PUT", "/v2/keys/secret/x?value=" + SECRET, "");
    root("PUT", "/v2/keys/_secret/x?value=" + SECRET, "");
    root("DELETE", "/v2/auth/users/eve", "");
    for (WireConnection watch : open) {
      assertFalse(told(watch).contains(SECRET));
      watch.close();
    }
    addEve();
    System.out.println(
        "watches refused: " + refused + ", open until their user went: " + open.size());
    assertTrue(refused > open.size());
  }

  /** Reads a watch to its end. A watch that has sent nothing is cut off. */
  private static String told(WireConnection watch) throws IOException {
    StringBuilder told = new StringBuilder();
    try {
      for (var piece = watch.readSome(); piece.isPresent(); piece = watch.readSome()) {
        told.append(piece.get().utf8());
      }
    } catch (ConnectionDropped | SocketException cut) {
      assertEquals("", told.toString());
    }
    return told.toString();
  }

  /**
   * The secret exists only while authentication is on; while it is off, all other keys are
   * readable.
   */
  @Test
  void theSwitchLeavesNoGap() throws Exception {
    AtomicBoolean done = new AtomicBoolean();
    AtomicInteger reads = new AtomicInteger();
    List<CompletableFuture<Void>> readers = new ArrayList<>();
    for (String query : List.of("", "?quorum=true")) {
      for (URI url : URLS) {
        readers.add(
            CompletableFuture.runAsync(
                () -> {
                  while (!done.get()) {
                    WireResponse answer = send(url, WireRequest.get("/v2/keys/gap" + query));
                    assertFalse(answer.body().utf8().contains(SECRET), url + query);
                    reads.incrementAndGet();
                  }
                },
                command -> Thread.ofPlatform().start(command)));
      }
    }
    for (int round = 0; round < 10; round++) {
      root("PUT", "/v2/keys/gap?value=" + SECRET, "");
      root("DELETE", "/v2/keys/gap", "");
      root("DELETE", "/v2/auth/enable", "");
      root("PUT", "/v2/auth/enable", "");
      // The other member may not know yet that authentication is on.
      root(URLS.getLast(), "DELETE", "/v2/auth/roles/guest", "");
    }
    done.set(true);
    readers.forEach(CompletableFuture::join);
    System.out.println("reads while authentication went on and off 10 times: " + reads);
    assertTrue(reads.get() > 0);
  }

  /**
   * Otherwise user names could be guessed one by one: a response without bcrypt is 100 times
   * faster.
   */
  @Test
  void anUnknownUserTakesAsLongAsAWrongPassword() {
    List<Long> unknown = new ArrayList<>();
    List<Long> wrong = new ArrayList<>();
    for (int i = 0; i < 15; i++) {
      unknown.add(microsToRefuse("nobody-" + i + ":pw"));
      wrong.add(microsToRefuse("root:wrong-" + i));
    }
    unknown.sort(null);
    wrong.sort(null);
    System.out.printf(
        "refused after (median): an unknown user %,d µs, a wrong password %,d µs%n",
        unknown.get(7), wrong.get(7));
    assertTrue(unknown.get(7) > wrong.get(7) / 4, () -> unknown + " " + wrong);
    assertTrue(wrong.get(7) > unknown.get(7) / 4, () -> unknown + " " + wrong);
  }

  private static long microsToRefuse(String credentials) {
    WireHeader header = as(basic(credentials));
    long begun = System.nanoTime();
    WireResponse answer =
        send(
            URLS.getFirst(),
            new WireRequest("GET", "/v2/keys/secret/x", List.of(header), Optional.empty()));
    assertEquals(401, answer.head().status());
    return (System.nanoTime() - begun) / 1_000;
  }

  /** The first credentials are those of the user with limited permissions. */
  private static List<List<WireHeader>> credentials() {
    return List.of(
        List.of(as(EVE)),
        List.of(),
        List.of(as("")),
        List.of(as("Basic Og==")),
        List.of(as(basic("root:"))),
        List.of(as(basic("root"))),
        List.of(as(basic("root:pw\0"))),
        List.of(as(basic("root:pw:"))),
        List.of(as(basic("ROOT:pw"))),
        List.of(as(basic("/root:pw"))),
        List.of(as("Basic root:pw")),
        List.of(as("Digest username=\"root\"")),
        List.of(as("Bearer " + ROOT)),
        List.of(as(EVE), as(basic("root:x"))),
        List.of(as(EVE + ", " + basic("root:x"))),
        List.of(as(basic("root:" + "x".repeat(10 << 20)))));
  }

  private static void attack(
      URI url,
      String method,
      String target,
      List<WireHeader> credentials,
      String body,
      Map<Integer, Integer> answers) {
    List<WireHeader> headers = new ArrayList<>(credentials);
    if (body.startsWith("value") || body.startsWith("_method")) {
      headers.add(new WireHeader("Content-Type", "application/x-www-form-urlencoded"));
      headers.add(new WireHeader("X-HTTP-Method-Override", "DELETE"));
    }
    Optional<Bytes> sent = body.isEmpty() ? Optional.empty() : Optional.of(Bytes.utf8(body));
    int status = 0;
    try {
      WireResponse answer =
          WireConnection.exchange(url, new WireRequest(method, target, headers, sent), PATIENCE);
      assertFalse(answer.body().utf8().contains(SECRET), () -> method + " " + target);
      status = answer.head().status();
    } catch (IOException closed) {
      assertFalse(closed instanceof java.net.SocketTimeoutException, () -> method + " " + target);
    }
    answers.merge(status, 1, Integer::sum);
  }

  /** Returns all the state that must not change, as both members report it. */
  private static String everything() throws Exception {
    awaitSameEverywhere();
    StringBuilder all = new StringBuilder();
    for (URI url : URLS) {
      for (String path :
          List.of("/v2/keys/secret", "/v2/keys/_secret", "/v2/auth/users", "/v2/auth/roles")) {
        String target = path + "?recursive=true";
        WireRequest get = new WireRequest("GET", target, List.of(as(ROOT)), Optional.empty());
        all.append(send(url, get).body().utf8());
      }
      all.append(send(url, WireRequest.get("/v2/auth/enable")).body().utf8());
      all.append(send(url, WireRequest.get("/v2/members")).body().utf8());
    }
    assertTrue(all.indexOf(SECRET) > 0, all::toString);
    return all.toString();
  }

  /** A linearizable read waits for all that was written before it. */
  private static void awaitSameEverywhere() {
    for (URI url : URLS) {
      String target = "/v2/keys/?quorum=true";
      WireRequest get = new WireRequest("GET", target, List.of(as(ROOT)), Optional.empty());
      assertEquals(200, send(url, get).head().status());
    }
  }

  private static void addEve() throws IOException {
    String eve = "{\"user\":\"eve\",\"password\":\"pw\",\"roles\":[\"some\"]}";
    root("PUT", "/v2/auth/users/eve", eve);
    awaitSameEverywhere();
  }

  private static void root(String method, String target, String body) {
    root(URLS.getFirst(), method, target, body);
  }

  private static void root(URI url, String method, String target, String body) {
    Optional<Bytes> sent = body.isEmpty() ? Optional.empty() : Optional.of(Bytes.utf8(body));
    WireResponse answer = send(url, new WireRequest(method, target, List.of(as(ROOT)), sent));
    int status = answer.head().status();
    int doneBefore = method.equals("DELETE") ? 404 : 409; // by an attempt whose response was lost
    assertTrue(
        status < 300 || status == doneBefore,
        () -> method + " " + target + ": " + status + " " + answer.body().utf8());
  }

  /** Retries while there is no leader. An earlier attempt may or may not have taken effect. */
  private static WireResponse send(URI url, WireRequest request) {
    try {
      WireResponse answer = WireConnection.exchange(url, request, PATIENCE);
      for (int again = 0; again < 100 && answer.head().status() >= 500; again++) {
        answer = WireConnection.exchange(url, request, PATIENCE);
      }
      return answer;
    } catch (IOException unexpected) {
      throw new java.io.UncheckedIOException(unexpected);
    }
  }

  private static WireHeader as(String credentials) {
    return new WireHeader("Authorization", credentials);
  }

  private static String basic(String credentials) {
    return "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes());
  }
}
