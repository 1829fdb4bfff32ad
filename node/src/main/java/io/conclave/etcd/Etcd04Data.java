package io.conclave.etcd;

import static io.conclave.etcd.format.StoredMessages.decode;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.etcd.EtcdStore.Comparison;
import io.conclave.etcd.EtcdStore.Node;
import io.conclave.json.JsonFactories;
import io.conclave.json.JsonMappers;
import io.conclave.net.grpc.Etcd04Entry;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.raft.core.LogPosition;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads the data of etcd 0.4: a snapshot that holds the store in Base64, and a log of named store
 * commands. Members are keys below {@code /_etcd}; their changes are replayed only because they
 * take indexes.
 *
 * @see "etcd 0.4.9 store/, server/*_command.go; goraft log_entry.go, snapshot.go"
 */
final class Etcd04Data {
  private static final ObjectMapper JSON = JsonMappers.create();
  private static final Pattern SNAPSHOT = Pattern.compile("(\\d{1,18})_(\\d{1,18})\\.ss");
  private static final String MACHINES = "/_etcd/machines";
  private static final String CONFIG = "/_etcd/config";
  private static final int MACHINES_MAX = 9;

  /** Size of the header of a snapshot or log entry: eight digits and a newline. */
  private static final int HEAD_BYTES = 9;

  private final EtcdStore store = new EtcdStore();
  private LogPosition position = LogPosition.ORIGIN;

  private Etcd04Data() {}

  private record Snapshot(LogPosition position, Path file) {}

  static EtcdData read(Path snapshots, Path log) throws IOException {
    Etcd04Data member = new Etcd04Data();
    member.readSnapshot(snapshots);
    try {
      member.readLog(log);
    } catch (JacksonException malformed) {
      throw JsonFactories.checked(malformed);
    }
    long end = member.store.end(Files.getLastModifiedTime(log).toMillis());
    return EtcdData.of(member.store, "/", member.position, "0.4", 0, 0, end);
  }

  private void readSnapshot(Path directory) throws IOException {
    IOException problem = null;
    for (Snapshot snapshot : snapshots(directory)) {
      try {
        Bytes file = Bytes.adopt(Files.readAllBytes(snapshot.file));
        Bytes text = file.slice(Math.min(HEAD_BYTES, file.length()), file.length());
        CRC32 crc = new CRC32();
        crc.update(text.asBuffer());
        if (number(file, 16) != crc.getValue()) {
          throw new IOException(snapshot.file + " is damaged");
        }
        byte[] state = JSON.readTree(text.unsafeArray()).path("state").binaryValue();
        EtcdSnapshot.load(new ByteArrayInputStream(state), store);
        position = snapshot.position;
        return;
      } catch (IOException damaged) {
        problem = problem == null ? damaged : problem;
      } catch (JacksonException malformed) {
        problem = problem == null ? JsonFactories.checked(malformed) : problem;
      }
    }
    if (problem != null) {
      throw problem;
    }
  }

  /** Lists the snapshots, newest first. */
  private static List<Snapshot> snapshots(Path directory) throws IOException {
    return DurableFiles.list(directory).stream()
        .map(file -> SNAPSHOT.matcher(file.getFileName().toString()))
        .filter(Matcher::matches)
        .map(name ->
            new Snapshot(
                new LogPosition(Long.parseLong(name.group(1)), Long.parseLong(name.group(2))),
                directory.resolve(name.group())))
        .sorted(
            Comparator.comparingLong((Snapshot snapshot) -> snapshot.position.index()).reversed())
        .toList();
  }

  /** Parses the number in a header, which is padded with spaces. */
  private static long number(Bytes text, int radix) throws IOException {
    try {
      String digits = new String(text.slice(0, HEAD_BYTES - 1).unsafeArray(), ISO_8859_1);
      return Long.parseLong(digits.strip(), radix);
    } catch (NumberFormatException | IndexOutOfBoundsException damaged) {
      throw new IOException("a file of etcd 0.4 is damaged");
    }
  }

  private void readLog(Path log) throws IOException {
    Bytes content = Bytes.adopt(Files.readAllBytes(log));
    int at = 0;
    while (content.length() - at >= HEAD_BYTES) {
      long length = number(content.slice(at, at + HEAD_BYTES), 16);
      at += HEAD_BYTES;
      if (length > content.length() - at) {
        return; // a torn write
      }
      Etcd04Entry entry = decode(Etcd04Entry::parse, content.slice(at, at + (int) length));
      at += (int) length;
      long index = entry.index();
      if (index > position.index()) {
        if (index != position.index() + 1) {
          throw new IOException(
              "entries are missing in " + log + " after index " + position.index());
        }
        position = new LogPosition(entry.term(), index);
        Bytes command = entry.command();
        apply(
            entry.commandName(),
            command.isEmpty() ? JSON.createObjectNode() : JSON.readTree(command.unsafeArray()));
      }
    }
  }

  private void apply(String name, JsonNode command) {
    Bytes key = text(command, "key");
    Bytes value = text(command, "value");
    boolean directory = command.path("dir").asBoolean(false);
    long expires = EtcdSnapshot.nanos(command.path("expireTime").asString(""));
    var comparison = new Comparison(text(command, "prevValue"), integer(command, "prevIndex"));
    switch (name) {
      case "etcd:set" -> store.set(key, directory, value, expires, false);
      case "etcd:create" ->
          store.create(key, directory, value, expires, command.path("unique").asBoolean(false));
      case "etcd:update" -> store.update(key, value, expires, false);
      case "etcd:delete" ->
          store.delete(key, directory, command.path("recursive").asBoolean(false));
      case "etcd:compareAndSwap" -> store.compareAndSwap(key, comparison, value, expires, false);
      case "etcd:compareAndDelete" -> store.compareAndDelete(key, comparison);
      case "etcd:sync" -> store.expire(EtcdSnapshot.nanos(command.path("time").asString("")));
      case "etcd:join" -> join(command);
      case "etcd:remove" ->
          store.delete(Bytes.utf8(MACHINES + "/" + text(command, "name").utf8()), false, false);
      case "etcd:setClusterConfig" -> configure(command.path("config"));
      case "raft:nop", "etcd:get" -> {}
      default -> throw new MalformedData("the log holds an unknown command " + name);
    }
  }

  private static Bytes text(JsonNode command, String field) {
    return Bytes.utf8(command.path(field).asString(""));
  }

  /** Returns the low 64 bits of a number, because etcd's indexes are unsigned. */
  private static long integer(JsonNode command, String field) {
    return command.path(field).asBigInteger(BigInteger.ZERO).longValue();
  }

  private void configure(JsonNode requested) {
    ObjectNode config = JSON.createObjectNode();
    config.put("activeSize", Math.max(3, (int) integer(requested, "activeSize")));
    config.put("removeDelay", Math.max(2, requested.path("removeDelay").asDouble(0)));
    config.put("syncInterval", Math.max(1, requested.path("syncInterval").asDouble(0)));
    store.set(Bytes.utf8(CONFIG), false, Bytes.utf8(config.toString()), EtcdStore.NEVER, false);
  }

  /**
   * Applies a join command. A new machine is ignored if another one has its URL, or the cluster is
   * full.
   */
  private void join(JsonNode command) {
    String raft = command.path("raftURL").asString("");
    Map<Bytes, Map<String, String>> machines = new HashMap<>();
    Node known = store.find(MACHINES);
    if (known != null) {
      known.childrenOrNull.forEach((name, node) -> machines.put(name, query(node.value)));
    }
    Node config = store.find(CONFIG);
    int most =
        config == null
            ? MACHINES_MAX
            : JSON.readTree(config.value.utf8()).path("activeSize").asInt(0);
    Bytes name = text(command, "name");
    Bytes key = Bytes.utf8(MACHINES + "/" + name.utf8());
    if (machines.containsKey(name)) {
      if (!raft.equals(machines.get(name).get("raft"))) {
        store.update(key, query(machines.get(name).get("etcd"), raft), EtcdStore.NEVER, false);
      }
    } else if (machines.values().stream().noneMatch(urls -> raft.equals(urls.get("raft")))
        && machines.size() < Math.max(1, most)) {
      Bytes urls = query(command.path("etcdURL").asString(""), raft);
      store.create(key, false, urls, EtcdStore.NEVER, false);
    }
  }

  private static Map<String, String> query(Bytes text) {
    Map<String, String> pairs = new HashMap<>();
    for (String pair : text.utf8().split("&")) {
      int equals = pair.indexOf('=');
      if (equals > 0) {
        pairs.put(
            pair.substring(0, equals),
            URLDecoder.decode(pair.substring(equals + 1), StandardCharsets.UTF_8));
      }
    }
    return pairs;
  }

  private static Bytes query(String etcd, String raft) {
    return Bytes.utf8(
        "etcd="
            + URLEncoder.encode(String.valueOf(etcd), StandardCharsets.UTF_8)
            + "&raft="
            + URLEncoder.encode(raft, StandardCharsets.UTF_8));
  }
}
