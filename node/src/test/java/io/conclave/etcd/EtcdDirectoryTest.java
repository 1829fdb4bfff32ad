package io.conclave.etcd;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.api.v2.V2Json;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.json.JsonMappers;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.StoreStats.Counter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Each sample holds data directories of real servers, and their responses before they stopped. */
class EtcdDirectoryTest {
  private static final ObjectMapper JSON = JsonMappers.create();

  @TempDir Path scratch;

  static Stream<String> samples() throws Exception {
    try (Stream<Path> files = Files.list(Samples.DIRECTORY)) {
      return files
          .map(file -> file.getFileName().toString().replace(".zip", ""))
          .sorted()
          .toList()
          .stream();
    }
  }

  @ParameterizedTest
  @MethodSource("samples")
  void holdsWhatEtcdAnswered(String sample) throws Exception {
    Samples.unpack(sample, scratch);
    JsonNode expected = JSON.readTree(scratch.resolve("expected.json").toFile());
    try (Stream<Path> members = Files.list(scratch).filter(Files::isDirectory)) {
      for (Path member : members.sorted().toList()) {
        String name = member.getFileName().toString();
        JsonNode own = expected.has("of") ? expected.path("of").path(name) : expected;
        EtcdDirectory directory = EtcdDirectory.at(member, Optional.empty()).orElseThrow();
        if (own.has("refused") || sample.equals("v3.4-etcdctl-backup")) {
          assertThrows(IOException.class, () -> directory.read(Samples.options(scratch)), name);
        } else {
          EtcdData data =
              directory.read(
                  new ImportOptions(
                      sample.equals("v3.4-with-v3-keys"), Optional.empty(), scratch, unused -> {}));
          compare(name, own, data);
          if (sample.startsWith("v2.3")) { // others count some refusals in another way
            compareCounts(own.path("store-stats"), data.tree());
          }
        }
      }
    }
  }

  private static void compare(String member, JsonNode expected, EtcdData data) {
    KeySpace tree = data.tree();
    assertAll(
        member,
        () -> assertEquals(expected.path("x-etcd-index").asLong(), tree.index()),
        () -> assertEquals(plain(expected.path("keys").path("node")), listed(tree, KeyPath.ROOT)),
        () -> {
          for (var hidden : expected.path("hidden").properties()) {
            if (!hidden.getKey().equals("/_etcd")) { // the members of 0.4
              assertEquals(plain(hidden.getValue()), listed(tree, KeyPath.of(hidden.getKey())));
            }
          }
        },
        () -> assertEquals(events(expected), events(expected, tree)),
        () -> compareUsers(expected.path("auth"), data));
  }

  private static JsonNode listed(KeySpace tree, KeyPath key) {
    return switch (tree.get(key, true, false, 0)) {
      case Lookup.Found(KeyEvent found) -> plain(json(found).path("node"));
      case Lookup.Refused refused -> JSON.createObjectNode().put("refused", refused.toString());
    };
  }

  private static JsonNode json(KeyEvent event) {
    return JSON.readTree(V2Json.event(event).utf8String());
  }

  /**
   * Removes fields that depend on the time of the request, and rounds expirations up to a
   * millisecond.
   */
  private static JsonNode plain(JsonNode node) {
    if (node instanceof ArrayNode list) {
      ArrayNode all = JSON.createArrayNode();
      list.forEach(each -> all.add(plain(each)));
      return all;
    }
    if (!(node instanceof ObjectNode object)) {
      return node;
    }
    ObjectNode all = JSON.createObjectNode();
    for (var field : object.properties()) {
      switch (field.getKey()) {
        case "ttl" -> {}
        case "expiration" -> {
          var time = OffsetDateTime.parse(field.getValue().asString()).toInstant();
          all.put(
              "expiration",
              Math.ceilDiv(time.getNano() - 1, 1_000_000) + time.getEpochSecond() * 1000);
        }
        case "key" -> {
          if (!field.getValue().asString().equals("/")) {
            all.set("key", field.getValue());
          }
        }
        default -> all.set(field.getKey(), plain(field.getValue()));
      }
    }
    return all;
  }

  private static List<JsonNode> events(JsonNode expected) {
    List<JsonNode> events = new ArrayList<>();
    expected.path("events").forEach(event -> events.add(trusted(expected, plain(event))));
    return events;
  }

  private static List<JsonNode> events(JsonNode expected, KeySpace tree) {
    List<JsonNode> events = new ArrayList<>();
    for (long at = tree.history().oldestIndex(); at <= tree.index(); at++) {
      tree.history()
          .eventAt(at)
          .ifPresent(event -> events.add(trusted(expected, plain(json(event)))));
    }
    return events;
  }

  /** Removes the fields that etcd itself gets wrong in this sample. */
  private static JsonNode trusted(JsonNode expected, JsonNode event) {
    for (JsonNode field : expected.path("not-to-be-trusted-in-events")) {
      for (String part : List.of("node", "prevNode")) {
        if (event.path(part) instanceof ObjectNode node) {
          node.remove(field.asString());
        }
      }
    }
    if (event.path("action").asString().equals("expire")) {
      ((ObjectNode) event.path("node")).remove("dir");
    }
    return event;
  }

  private static void compareCounts(JsonNode expected, KeySpace tree) {
    for (Counter counter : Counter.values()) {
      if (expected.has(counter.json())) {
        assertEquals(
            expected.path(counter.json()).asLong(), tree.stats().get(counter), counter.json());
      }
    }
  }

  private static void compareUsers(JsonNode expected, EtcdData data) {
    List<String> users = new ArrayList<>();
    expected.path("users").path("users").forEach(user -> users.add(user.path("user").asString()));
    List<String> roles = new ArrayList<>();
    expected.path("roles").path("roles").forEach(role -> roles.add(role.path("role").asString()));
    roles.remove("root");
    assertEquals(
        users, data.tree().auth().users().stream().map(user -> user.name().utf8()).toList());
    assertEquals(
        roles, data.tree().auth().roles().stream().map(role -> role.name().utf8()).toList());
    assertEquals(
        expected.path("enabled").path("enabled").asBoolean(), data.tree().auth().isEnabled());
  }
}
