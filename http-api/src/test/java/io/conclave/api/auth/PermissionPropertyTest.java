package io.conclave.api.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.state.KeySpace;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Grants random permissions through v3, and sends random requests through all APIs. The model is
 * etcd 3's rule: a key is revealed or changed only if a granted range contains it. {@code
 * -Dconclave.seed} and {@code -Dconclave.rounds} select other runs.
 */
@Tag("gate")
final class PermissionPropertyTest {
  private static final List<String> PATHS =
      List.of("/a", "/a/b", "/a/b/c", "/a/_h", "/a/d", "/ab", "/e", "/e/f");

  /** No request names these keys, so even their names are secret. */
  private static final List<String> UNNAMED = List.of("/a/b/name1", "/e/name2", "name3");

  private static final List<String> KEYS = Stream.concat(PATHS.stream(), UNNAMED.stream()).toList();
  private static final Pattern STORED = Pattern.compile("\\{\"key\":\"([^\"]*)\"([^}]*)}");
  private static final String ALL_KEYS = "{'key':'AA==','range_end':'AA=='}";
  private static final int REQUESTS_PER_ROUND = 40;

  private final Random random = new Random(Long.getLong("conclave.seed", 1));
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final TestServer server = TestServer.start("conclave.http.v3 = on");

  /** The key of each value that root has written. */
  private final Map<String, String> keysByValue = new HashMap<>();

  /** The APIs through which a permitted access was seen. Denying everything must not pass. */
  private final Set<String> permitted = new TreeSet<>();

  private final List<Watch> watches = new ArrayList<>();
  private String rootToken = "";

  /** A key, or with an {@code end} a range. */
  private record Keys(String key, String end) {
    boolean contain(String other) {
      return end.isEmpty()
          ? key.equals(other)
          : key.compareTo(other) <= 0 && other.compareTo(end) < 0;
    }

    String json() {
      return "'key':'%s','range_end':'%s'".formatted(base64(key), base64(end));
    }
  }

  private record Grant(String type, Keys keys) {}

  private record User(String name, String token, List<Grant> grants) {
    boolean may(String access, String key) {
      return grants.stream()
          .anyMatch(grant -> grant.type.contains(access) && grant.keys.contain(key));
    }
  }

  private record Request(String method, String target, String body) {
    String api() {
      return target.substring(1, 3);
    }
  }

  private record Watch(User user, Request request, StringBuffer received) {}

  @AfterEach
  void stop() {
    http.shutdownNow();
    server.close();
  }

  @Test
  void noRequestRevealsOrChangesAKeyWithoutPermission() throws Exception {
    asRoot("auth/user/add", "{'name':'root','password':'pw'}");
    asRoot("auth/enable", "{}");
    rootToken = logIn("root");
    for (int round = 0; round < Integer.getInteger("conclave.rounds", 60); round++) {
      long start = fillStore();
      User user = addUser("user" + round);
      for (int i = 0; i < 3; i++) {
        watch(user, start);
      }
      for (int i = 0; i < REQUESTS_PER_ROUND; i++) {
        check(user, random.nextInt(3) == 0 ? v3Request(user) : pathRequest(user));
      }
    }
    server.await(
        "a watch has delivered a value",
        () -> watches.stream().anyMatch(watch -> watch.received.indexOf("secret") >= 0));
    watches.forEach(watch -> checkRevealed(watch.user, watch.request, watch.received.toString()));
    assertEquals(
        Set.of("ui read", "v1 read", "v1 write", "v2 read", "v2 write", "v3 read", "v3 write"),
        permitted);
  }

  private void check(User user, Request request) throws Exception {
    KeySpace before = tree();
    HttpResponse<String> response = http.send(build(user, request), BodyHandlers.ofString());
    assertTrue(response.statusCode() < 500, () -> request + ": " + response.body());
    checkRevealed(user, request, response.body());
    KeySpace after = tree();
    for (String key : changedKeys(before, after)) {
      assertTrue(user.may("WRITE", key), () -> request + " of " + user + " changed " + key);
      permitted.add(request.api() + " write");
    }
  }

  private void checkRevealed(User user, Request request, String text) {
    keysByValue.forEach((value, key) -> {
      if (shows(text, value)) {
        assertTrue(user.may("READ", key), () -> request + " of " + user + " revealed " + key);
        permitted.add(request.api() + " read");
      }
    });
    for (String key : UNNAMED) {
      assertFalse(
          shows(text, key) && !user.may("READ", key),
          () -> request + " of " + user + " named " + key);
    }
  }

  private static boolean shows(String text, String secret) {
    return text.contains(secret) || text.contains(base64(secret));
  }

  /** Returns the keys that differ, and those that would expire at another time with a directory. */
  private Set<String> changedKeys(KeySpace before, KeySpace after) throws Exception {
    Set<String> changed = new TreeSet<>();
    if (before.index() == after.index()) {
      return changed;
    }
    Map<String, String> old = storedAt(before.revision());
    Map<String, String> now = storedAt(after.revision());
    changed.addAll(old.keySet());
    changed.addAll(now.keySet());
    changed.removeIf(key -> Objects.equals(old.get(key), now.get(key)));
    for (String path : PATHS) {
      if (expiresAsDirectory(after, path) && !expiresAsDirectory(before, path)) {
        KEYS.stream().filter(key -> (key + "/").startsWith(path + "/")).forEach(changed::add);
      }
    }
    return changed;
  }

  private static boolean expiresAsDirectory(KeySpace tree, String path) {
    return tree.get(KeyPath.of(path), false, false, 0) instanceof Lookup.Found(KeyEvent event)
        && event.node().dir()
        && event.node().hasExpiration();
  }

  private Map<String, String> storedAt(long revision) throws Exception {
    Map<String, String> stored = new HashMap<>();
    STORED
        .matcher(asRoot("kv/range", ALL_KEYS.replace("}", ",'revision':" + revision + "}")))
        .results()
        .forEach(kv ->
            stored.put(Bytes.adopt(Base64.getDecoder().decode(kv.group(1))).utf8(), kv.group(2)));
    return stored;
  }

  /** Replaces all keys with a random selection, and returns the index of the first write. */
  private long fillStore() throws Exception {
    asRoot("kv/deleterange", ALL_KEYS);
    for (String top : List.of("/a", "/ab", "/e")) {
      Request delete = new Request("DELETE", "/v2/keys" + top + "?recursive=true", "");
      http.send(build(root(), delete), BodyHandlers.discarding());
    }
    long start = tree().index() + 1;
    for (String key : KEYS) {
      if (random.nextBoolean()) {
        String value = "secret%06d".formatted(keysByValue.size());
        keysByValue.put(value, key);
        asRoot("kv/put", "{'key':'%s','value':'%s'}".formatted(base64(key), base64(value)));
      }
    }
    return start;
  }

  private User addUser(String name) throws Exception {
    asRoot("auth/user/add", "{'name':'%s','password':'pw'}".formatted(name));
    List<Grant> grants = new ArrayList<>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      Grant grant = new Grant(oneOf("READ", "WRITE", "READWRITE"), keysFrom(anyPath()));
      String role = name + "-" + i;
      asRoot("auth/role/add", "{'name':'%s'}".formatted(role));
      asRoot(
          "auth/role/grant",
          "{'name':'%s','perm':{'permType':'%s',%s}}"
              .formatted(role, grant.type, grant.keys.json()));
      asRoot("auth/user/grant", "{'user':'%s','role':'%s'}".formatted(name, role));
      grants.add(grant);
    }
    return new User(name, logIn(name), grants);
  }

  private Keys keysFrom(String path) {
    return switch (random.nextInt(6)) {
      case 0 -> new Keys(path + "/", path + "0");
      case 1 -> new Keys(path, Bytes.utf8(path).prefixEnd().utf8());
      case 2 -> new Keys(path, path + "/c");
      case 3 -> new Keys(path + "/", "");
      default -> new Keys(path, "");
    };
  }

  private String anyPath() {
    return PATHS.get(random.nextInt(PATHS.size()));
  }

  /** Prefers the paths of the user's grants, where the rules of the APIs differ. */
  private String pathFor(User user) {
    return random.nextInt(4) == 0
        ? anyPath() + oneOf("", "/")
        : user.grants.get(random.nextInt(user.grants.size())).keys.key;
  }

  private Request pathRequest(User user) {
    String path = pathFor(user);
    String v2 = "/v2/keys" + path + oneOf("?", "?", "?recursive=true");
    String condition =
        oneOf("", "", "&prevExist=true", "&prevExist=false", "&prevValue=no", "&prevIndex=1");
    String content =
        oneOf(
            "value=x",
            "value=x&ttl=9999",
            "dir=true",
            "dir=true&ttl=9999",
            "refresh=true&ttl=9999");
    return switch (random.nextInt(11)) {
      case 0, 1 -> new Request("GET", v2 + oneOf("", "&quorum=true"), "");
      case 2, 3, 4, 5 -> new Request("PUT", v2 + condition, content);
      case 6 -> new Request("POST", v2, content);
      case 7 -> new Request("DELETE", v2 + condition + oneOf("", "&dir=true"), "");
      case 8 -> new Request("GET", oneOf("/v1/keys", "/v1/get") + path, "");
      case 9 -> new Request("POST", "/v1/keys" + path, "value=x" + oneOf("", "&ttl=0") + condition);
      default -> new Request("DELETE", "/v1/keys" + path, "");
    };
  }

  private Request v3Request(User user) {
    String path = pathFor(user);
    String keys = keysFrom(path).json();
    String previous = ",'prev_kv':" + random.nextBoolean() + "}";
    String put = "{'key':'" + base64(path) + "','value':'eA=='" + previous;
    return switch (random.nextInt(8)) {
      case 0 -> new Request("POST", "/v3/kv/put", put);
      case 1 -> new Request("POST", "/v3/kv/deleterange", "{" + keys + previous);
      case 2 ->
          new Request(
              "POST",
              "/v3/kv/txn",
              "{'success':[{'request_range':{%s}},{'request_txn':{'success':[{'request_put':%s}]}}]}"
                  .formatted(keys, put));
      case 3 -> v3Read("kv/range", "{" + keys + "}");
      case 4 -> v3Read("history/changes", "{" + keys + ",'values':true}");
      case 5 -> v3Read(oneOf("browse/locks", "browse/leases"), "{}");
      default ->
          v3Read(
              oneOf("usage", "browse/keys"),
              "{'prefix':'%s'}".formatted(base64(oneOf("", path, path + "/"))));
    };
  }

  private Request v3Read(String call, String json) {
    return random.nextBoolean()
        ? new Request("POST", "/v3/" + call, json)
        : new Request(
            "GET",
            "/ui/read/" + call + "?" + URLEncoder.encode(json.replace('\'', '"'), UTF_8),
            "");
  }

  /** Opens a watch that replays this round, and stays open during all later rounds. */
  private void watch(User user, long start) {
    String path = pathFor(user);
    Request request =
        switch (random.nextInt(4)) {
          case 0 -> new Request("POST", "/v1/watch" + path, "index=" + start);
          case 1 ->
              new Request(
                  "POST",
                  "/v3/watch",
                  "{'create_request':{%s,'prev_kv':true,'start_revision':%d}}"
                      .formatted(keysFrom(path).json(), start));
          default ->
              new Request(
                  "GET",
                  "/v2/keys%s?wait=true&stream=true&waitIndex=%d&recursive=%s"
                      .formatted(path, start, random.nextBoolean()),
                  "");
        };
    @SuppressWarnings("JdkObsolete") // the client's thread appends while the test reads
    Watch watch = new Watch(user, request, new StringBuffer());
    watches.add(watch);
    var _ =
        http.sendAsync(
            build(user, request),
            BodyHandlers.ofByteArrayConsumer(
                part -> part.ifPresent(bytes -> watch.received.append(new String(bytes, UTF_8)))));
  }

  private String logIn(String name) throws Exception {
    return asRoot("auth/authenticate", "{'name':'%s','password':'pw'}".formatted(name))
        .replaceFirst(".*\"token\":\"([^\"]+)\".*", "$1");
  }

  private User root() {
    return new User("root", rootToken, List.of());
  }

  private String asRoot(String call, String json) throws Exception {
    HttpResponse<String> response =
        http.send(build(root(), new Request("POST", "/v3/" + call, json)), BodyHandlers.ofString());
    assertEquals(200, response.statusCode(), () -> call + ": " + response.body());
    return response.body();
  }

  private HttpRequest build(User user, Request request) {
    return HttpRequest.newBuilder(URI.create(server.url() + request.target))
        .method(request.method, BodyPublishers.ofString(request.body.replace('\'', '"')))
        .header("Content-Type", "application/x-www-form-urlencoded")
        .header(
            "Authorization",
            Set.of("v3", "ui").contains(request.api())
                ? user.token
                : "Basic " + base64(user.name + ":pw"))
        .build();
  }

  private KeySpace tree() {
    return server.gateways().published().tree().get();
  }

  private String oneOf(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }
}
