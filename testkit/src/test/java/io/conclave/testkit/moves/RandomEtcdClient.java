package io.conclave.testkit.moves;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.json.JsonMappers;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Sends random v3 requests in JSON to etcd 3.3 or later. Keys, leases, users and roles come from
 * small sets, so that many requests are logged and then rejected.
 */
final class RandomEtcdClient {
  static final ObjectMapper JSON = JsonMappers.create();

  private static final List<String> KEYS = List.of("/a", "/a/1", "/a/2", "/b/1", "/b/2", "c", "d*");
  private static final List<String> USERS = List.of("root", "ann", "bob");
  private static final List<String> ROLES = List.of("root", "one", "two");

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final URI server;
  private final Random random;
  private final boolean readsInTransactions;
  private final Map<String, String> passwords = new HashMap<>();
  private final Map<String, String> tokens = new HashMap<>();
  private boolean authEnabled;
  private long revision = 1;
  private long compacted;

  RandomEtcdClient(URI server, long seed, boolean readsInTransactions) {
    this.server = server;
    this.random = new Random(seed);
    this.readsInTransactions = readsInTransactions;
  }

  long compacted() {
    return compacted;
  }

  boolean authEnabled() {
    return authEnabled;
  }

  String password(String user) {
    return passwords.get(user);
  }

  /** Forgets the tokens, which a restart of etcd ends. */
  void logOut() {
    tokens.clear();
  }

  InputStream open(String user, String path, String request)
      throws IOException, InterruptedException {
    var builder =
        HttpRequest.newBuilder(server.resolve("/v3beta/" + path))
            .POST(BodyPublishers.ofString(request.replace('\'', '"')));
    if (authEnabled && passwords.containsKey(user)) {
      if (!tokens.containsKey(user)) {
        String login = "{'name':'%s','password':'%s'}".formatted(user, passwords.get(user));
        tokens.put(user, call("", "auth/authenticate", login).path("token").asString());
      }
      builder.header("Authorization", tokens.get(user));
    }
    return http.send(builder.build(), BodyHandlers.ofInputStream()).body();
  }

  JsonNode call(String user, String path, String request) throws IOException, InterruptedException {
    try (InputStream body = open(user, path, request)) {
      JsonNode response = JSON.readTree(body);
      revision = Math.max(revision, response.path("header").path("revision").asLong());
      return response;
    }
  }

  /** Creates the users and roles, and lets {@code ann} write some keys. */
  void prepareUsers() throws IOException, InterruptedException {
    for (int i = 0; i < USERS.size(); i++) {
      setPassword("root", "add", USERS.get(i));
      call("root", "auth/role/add", "{'name':'%s'}".formatted(ROLES.get(i)));
      String grant = "{'user':'%s','role':'%s'}".formatted(USERS.get(i), ROLES.get(i));
      call("root", "auth/user/grant", grant);
    }
    String keys = "'key':'%s','range_end':'%s'".formatted(base64("/"), base64("/b/2"));
    call("root", "auth/role/grant", "{'name':'one','perm':{'permType':2,%s}}".formatted(keys));
  }

  void sendRandomRequest() throws IOException, InterruptedException {
    String user = pick(List.of("root", "root", "ann", "ann", "ann", "bob", ""));
    switch ((Integer) random.nextInt(100)) {
      case Integer n when n < 25 -> call(user, "kv/put", put());
      case Integer n when n < 31 -> call(user, "kv/deleterange", delete());
      case Integer n when n < 63 -> transact(user, txn(0));
      case Integer n when n < 70 ->
          call(user, "lease/grant", "{'ID':%d,'TTL':%d}".formatted(lease(), 900 + n));
      case Integer n when n < 74 -> call(user, "kv/lease/revoke", "{'ID':%d}".formatted(lease()));
      case Integer n when n < 75 -> compact(revision + 2 - random.nextInt(20));
      case Integer n when n < 78 -> alarm(random.nextInt(4) == 0 ? "ACTIVATE" : "DEACTIVATE");
      default -> changeAuth(random.nextInt(5) == 0 ? user : "root");
    }
  }

  /** Root sends what only some releases check, because an import refuses to guess the outcome. */
  private void transact(String user, String txn) throws IOException, InterruptedException {
    boolean dependsOnRelease = txn.matches(".*(request_txn|request_put':[^}]*(lease|prev_kv)).*");
    call(dependsOnRelease ? "root" : user, "kv/txn", txn);
  }

  private void compact(long to) throws IOException, InterruptedException {
    if (to > 0 && succeeds("root", "kv/compaction", "{'revision':%d}".formatted(to))) {
      compacted = to;
    }
  }

  /** etcd checks no permissions while an alarm is raised, so the alarm covers only some puts. */
  private void alarm(String action) throws IOException, InterruptedException {
    String alarm = "{'action':'%s','memberID':1,'alarm':'NOSPACE'}";
    call("root", "maintenance/alarm", alarm.formatted(action));
    call("root", "kv/put", put());
    call("root", "kv/txn", txn(0));
    call("root", "lease/grant", "{'ID':%d,'TTL':900}".formatted(lease()));
    call("root", "maintenance/alarm", alarm.formatted("DEACTIVATE"));
  }

  private void changeAuth(String caller) throws IOException, InterruptedException {
    String user = pick(USERS);
    String role = pick(ROLES);
    switch (random.nextInt(14)) {
      case 0, 1 -> authEnabled |= succeeds(caller, "auth/enable", "{}");
      case 2 -> {
        if (random.nextBoolean() && succeeds(caller, "auth/disable", "{}")) {
          authEnabled = false;
          tokens.clear();
        }
      }
      case 3, 4 -> setPassword(caller, random.nextInt(4) == 0 ? "changepw" : "add", user);
      case 5 -> {
        if (succeeds(caller, "auth/user/delete", "{'name':'%s'}".formatted(user))) {
          passwords.remove(user);
        }
      }
      case 6, 7 ->
          call(caller, "auth/user/grant", "{'user':'%s','role':'%s'}".formatted(user, role));
      case 8 -> call(caller, "auth/user/revoke", "{'name':'%s','role':'%s'}".formatted(user, role));
      case 9 ->
          call(
              caller,
              random.nextInt(3) == 0 ? "auth/role/delete" : "auth/role/add",
              "{'name':'%s','role':'%1$s'}".formatted(role));
      case 10 -> call(caller, "auth/role/revoke", "{'role':'%s',%s}".formatted(role, keys()));
      default -> {
        String permission = "{'permType':%d,%s}".formatted(random.nextInt(3), keys());
        call(caller, "auth/role/grant", "{'name':'%s','perm':%s}".formatted(role, permission));
      }
    }
  }

  private void setPassword(String caller, String call, String user)
      throws IOException, InterruptedException {
    String password = "p" + random.nextInt(1000);
    String request = "{'name':'%s','password':'%s'}".formatted(user, password);
    if (succeeds(caller, "auth/user/" + call, request)) {
      passwords.put(user, password);
      tokens.remove(user);
    }
  }

  private boolean succeeds(String user, String path, String request)
      throws IOException, InterruptedException {
    return !call(user, path, request).has("code");
  }

  private String put() {
    String key = "'key':'%s'".formatted(base64(pick(KEYS)));
    // No range contains this key: etcd panics if a transaction deletes a key and then needs it.
    String kept = "'key':'%s'".formatted(base64("/0"));
    return switch (random.nextInt(14)) {
      case 0 -> "{%s,'ignore_value':true}".formatted(kept);
      case 1 -> "{%s,'value':'%s','ignore_lease':true}".formatted(kept, value());
      case 6 -> "{%s,'value':'%s','lease':%d}".formatted(kept, value(), lease());
      case 2 -> "{%s,'value':'%s','prev_kv':true}".formatted(key, value());
      case 3, 4, 5 -> "{%s,'value':'%s','lease':%d}".formatted(key, value(), lease());
      default -> "{%s,'value':'%s'}".formatted(key, value());
    };
  }

  private String delete() {
    return "{%s,'prev_kv':%b}".formatted(keys(), random.nextBoolean());
  }

  private String txn(int depth) {
    return "{'compare':[%s],'success':[%s],'failure':[%s]}"
        .formatted(some(this::compare), some(() -> operation(depth)), some(() -> operation(depth)));
  }

  private String compare() {
    String target =
        switch (random.nextInt(5)) {
          case 0 -> "'VERSION','version':" + random.nextInt(3);
          case 1 -> "'CREATE','create_revision':" + (revision - random.nextInt(10));
          case 2 -> "'MOD','mod_revision':" + (revision - random.nextInt(10));
          case 3 -> "'LEASE','lease':" + lease();
          default -> "'VALUE','value':'%s'".formatted(value());
        };
    return "{%s,'result':%d,'target':%s}".formatted(keys(), random.nextInt(4), target);
  }

  private String operation(int depth) {
    int kind = random.nextInt(8);
    if (kind < 2 && readsInTransactions) {
      long at = Math.max(0, revision + 3 - random.nextInt(30));
      return "{'request_range':{%s,'revision':%d}}".formatted(keys(), at);
    }
    return switch (kind) {
      case 2 -> "{'request_delete_range':%s}".formatted(delete());
      case 3 -> depth < 2 ? "{'request_txn':%s}".formatted(txn(depth + 1)) : operation(depth);
      default -> "{'request_put':%s}".formatted(put());
    };
  }

  private String keys() {
    String key = pick(KEYS);
    String end = pick(List.of("", "", "", key + "0", "\0"));
    return "'key':'%s','range_end':'%s'".formatted(base64(key), base64(end));
  }

  /** Some values are long enough to be kept in a file. */
  private String value() {
    return base64(String.valueOf(random.nextInt(3)).repeat(pick(List.of(0, 1, 1, 1, 5000))));
  }

  private int lease() {
    return 1 + random.nextInt(3);
  }

  private String some(Supplier<String> one) {
    return Stream.generate(one).limit(random.nextInt(3)).collect(Collectors.joining(","));
  }

  private <T> T pick(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }
}
