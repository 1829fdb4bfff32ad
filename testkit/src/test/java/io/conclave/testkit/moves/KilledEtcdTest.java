package io.conclave.testkit.moves;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import at.favre.lib.crypto.bcrypt.BCrypt;
import io.conclave.auth.Role;
import io.conclave.auth.Scope;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import io.conclave.etcd.EtcdDirectory;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.RealEtcd;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MappingIterator;

/**
 * Kills a real etcd after random requests, and compares the import of its directory with what etcd
 * served. The properties {@code etcd} and {@code etcd.seeds} choose another binary and more runs.
 */
@Tag("campaign")
@Tag("ecosystem")
class KilledEtcdTest {
  private static final String ALL_KEYS = "'key':'AA==','range_end':'AA=='";
  private static final int REQUESTS = 300;

  /** These are variables, because etcd 3.3 would refuse them as flags. */
  private static final Map<String, String> SETTINGS =
      Map.of(
          "ETCD_BACKEND_BATCH_INTERVAL", "1h",
          "ETCD_BACKEND_BATCH_LIMIT", "1000000",
          "ETCD_BCRYPT_COST", "4");

  @TempDir private Path home;

  static Stream<Arguments> runs() {
    return LongStream.range(0, Long.getLong("etcd.seeds", 2))
        .boxed()
        .flatMap(seed -> Stream.of(RealEtcd.values()).map(release -> Arguments.of(release, seed)));
  }

  /**
   * A restarted etcd drops the reads from the transactions in its log, and so applies some that had
   * failed. The runs with such reads therefore end without a restart.
   */
  @ParameterizedTest
  @MethodSource("runs")
  void theImportHasWhatEtcdServed(RealEtcd release, long seed) throws Exception {
    String chosen = System.getProperty("etcd", "");
    var command = chosen.isEmpty() ? release.command() : LaunchCommand.installed(Path.of(chosen));
    boolean restarts = seed % 2 == 0;
    try (var etcd = MemberProcess.prepare(command, SETTINGS, "etcd", home)) {
      start(etcd);
      var client = new RandomEtcdClient(etcd.clientUrl(), seed, !restarts);
      client.prepareUsers();
      for (int i = 0; i < REQUESTS; i++) {
        try {
          client.sendRandomRequest();
        } catch (IOException | JacksonException ended) {
          throw new IOException(etcd.logTail(), ended);
        }
      }
      String served = served(client);
      etcd.kill();
      assertEquals(served, imported(etcd, client));

      Path database = etcd.dataDirectory().resolve("member/snap/db");
      Files.move(database, home.resolve("db"));
      assertEquals(served, imported(etcd, client), "from the log alone");
      Files.move(home.resolve("db"), database);

      if (restarts) {
        start(etcd);
        client.logOut();
        assertEquals(served, served(client), "after a restart");
      }
    }
  }

  private static void start(MemberProcess etcd) throws Exception {
    etcd.start(List.of("--enable-v2", "--heartbeat-interval=10", "--election-timeout=100"));
    etcd.awaitReady();
  }

  private static String served(RandomEtcdClient etcd) throws IOException, InterruptedException {
    List<String> lines = new ArrayList<>();
    JsonNode range = etcd.call("root", "kv/range", "{%s}".formatted(ALL_KEYS));
    long revision = range.path("header").path("revision").asLong();
    lines.add("revision %d, compacted %d".formatted(revision, etcd.compacted()));
    for (JsonNode key : range.path("kvs")) {
      lines.add("key " + text(key));
    }
    String watch = "{'create_request':{%s,'start_revision':%d}}";
    try (InputStream body =
            etcd.open("root", "watch", watch.formatted(ALL_KEYS, etcd.compacted() + 1));
        MappingIterator<JsonNode> responses =
            RandomEtcdClient.JSON.readerFor(JsonNode.class).readValues(body)) {
      for (long seen = Math.max(1, etcd.compacted()); seen < revision; ) {
        for (JsonNode event : responses.next().path("result").path("events")) {
          JsonNode key = event.path("kv");
          seen = key.path("mod_revision").asLong();
          lines.add(
              event.has("type")
                  ? "delete %s at %d".formatted(bytes(key, "key").utf8(), seen)
                  : "put " + text(key));
        }
      }
    }
    SortedSet<String> rest = new TreeSet<>(List.of("auth " + etcd.authEnabled()));
    for (JsonNode lease : etcd.call("root", "kv/lease/leases", "{}").path("leases")) {
      long id = lease.path("ID").asLong();
      JsonNode found = etcd.call("root", "kv/lease/timetolive", "{'ID':%d}".formatted(id));
      rest.add("lease %d of %d s".formatted(id, found.path("grantedTTL").asLong()));
    }
    addUsersAndRoles(etcd, rest);
    lines.addAll(rest);
    return String.join("\n", lines);
  }

  private static void addUsersAndRoles(RandomEtcdClient etcd, SortedSet<String> lines)
      throws IOException, InterruptedException {
    for (JsonNode user : etcd.call("root", "auth/user/list", "{}").path("users")) {
      lines.add("user " + user.asString());
      for (JsonNode role :
          etcd.call("root", "auth/user/get", "{'name':%s}".formatted(user)).path("roles")) {
        lines.add("user %s has %s".formatted(user.asString(), role.asString()));
      }
    }
    lines.remove("user root has root");
    for (JsonNode role : etcd.call("root", "auth/role/list", "{}").path("roles")) {
      if (role.asString().equals("root")) {
        continue;
      }
      lines.add("role " + role.asString());
      for (JsonNode each :
          etcd.call("root", "auth/role/get", "{'role':%s}".formatted(role)).path("perm")) {
        Scope keys = new Scope(bytes(each, "key"), bytes(each, "range_end"));
        String type = each.path("permType").asString("READ");
        List.of("READ", "WRITE").stream()
            .filter(type::contains)
            .forEach(access -> lines.add(text(role.asString(), access, keys)));
      }
    }
  }

  private String imported(MemberProcess etcd, RandomEtcdClient client) throws IOException {
    KeySpace tree =
        EtcdDirectory.at(etcd.dataDirectory(), Optional.empty())
            .orElseThrow()
            .read(new ImportOptions(false, Optional.empty(), home, unused -> {}))
            .tree();
    List<String> lines = new ArrayList<>();
    long compacted = tree.changes().compacted();
    lines.add("revision %d, compacted %d".formatted(tree.revision(), compacted));
    var all = (Outcome.Operated) tree.read(KeyOperation.Range.of(KeyRange.ALL));
    ((KeyResult.Found) all.result().resolved())
        .keys()
        .forEach(key -> lines.add("key " + text(key)));
    for (var changes = tree.changes().from(compacted + 1);
        changes.isPresent();
        changes = tree.changes().from(changes.get().revision() + 1)) {
      changes
          .get()
          .forEach(
              KeyRange.ALL,
              change ->
                  lines.add(
                      change
                          .now()
                          .map(now -> "put " + text(now))
                          .orElse(
                              "delete %s at %d"
                                  .formatted(change.key().utf8(), change.revision()))));
    }
    SortedSet<String> rest = new TreeSet<>(List.of("auth " + tree.auth().isEnabled()));
    for (Lease lease : tree.allLeases()) {
      rest.add("lease %d of %d s".formatted(lease.id(), lease.seconds()));
    }
    for (User user : tree.auth().users()) {
      String name = user.name().utf8();
      rest.add("user " + name);
      user.roles().list().forEach(role -> rest.add("user %s has %s".formatted(name, role.utf8())));
      char[] password = client.password(name).toCharArray();
      assertTrue(BCrypt.verifyer().verify(password, user.bcryptHash().utf8()).verified, name);
    }
    rest.remove("user root has root");
    for (Role role : tree.auth().roles()) {
      rest.add("role " + role.name().utf8());
      role.scopes(false).forEach(keys -> rest.add(text(role.name().utf8(), "READ", keys)));
      role.scopes(true).forEach(keys -> rest.add(text(role.name().utf8(), "WRITE", keys)));
    }
    lines.addAll(rest);
    return String.join("\n", lines);
  }

  private static String text(String role, String access, Scope keys) {
    String end = keys.end().utf8().replace("\0", "the end");
    return "role %s may %s %s to %s".formatted(role, access, keys.key().utf8(), end);
  }

  private static String text(JsonNode key) throws IOException {
    return text(
        bytes(key, "key"),
        bytes(key, "value"),
        List.of("create_revision", "mod_revision", "version", "lease").stream()
            .map(field -> key.path(field).asLong())
            .toList());
  }

  private static String text(KeyValue key) {
    var revisions = key.revisions();
    return text(
        key.key(),
        key.value(),
        List.of(revisions.created(), revisions.modified(), revisions.version(), key.lease()));
  }

  private static String text(Bytes key, Bytes value, List<Long> numbers) {
    return "%s = #%x %s".formatted(key.utf8(), value.hashCode(), numbers);
  }

  private static Bytes bytes(JsonNode message, String field) throws IOException {
    return message.has(field) ? Bytes.adopt(message.get(field).binaryValue()) : Bytes.EMPTY;
  }
}
