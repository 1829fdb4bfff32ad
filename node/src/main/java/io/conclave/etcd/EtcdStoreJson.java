package io.conclave.etcd;

import io.conclave.auth.AuthState;
import io.conclave.auth.Role;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import io.conclave.etcd.EtcdWriter.Version;
import io.conclave.etcd.v3.V3Auth;
import io.conclave.json.JsonFactories;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.StoreStats.Counter;
import io.conclave.keyspace.tree.StoredNode;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;

/**
 * Writes a key space as the JSON that a snapshot of etcd holds: one tree for keys, members, users
 * and roles, and the newest events.
 */
final class EtcdStoreJson {
  /** Key of a placeholder event that no client watches. etcd needs an event for every index. */
  private static final String PLACEHOLDER_KEY = "/0/conclave";

  private static final int REPLACEMENT_CHARACTER = 0xFFFD;

  private final KeySpace tree;
  private final Version version;
  private final JsonGenerator json;

  /** Paths of the directories that are being written, innermost first. */
  private final Deque<String> paths = new ArrayDeque<>();

  private long onlyInV3;

  private EtcdStoreJson(KeySpace tree, Version version, JsonGenerator json) {
    this.tree = tree;
    this.version = version;
    this.json = json;
  }

  /**
   * Writes the JSON of the store to {@code out}.
   *
   * @param members the members of the cluster
   * @return the number of keys that were left to the v3 store although v2 can name them
   */
  static long write(KeySpace tree, List<ClusterMember> members, Version version, OutputStream out)
      throws IOException {
    try (JsonGenerator json = EtcdSnapshot.JSON.createGenerator(ObjectWriteContext.empty(), out)) {
      KeySpace content = version == Version.THREE_SIX ? KeySpace.initial(EtcdStore.HISTORY) : tree;
      var writer = new EtcdStoreJson(content, version, json);
      writer.write(members);
      return writer.onlyInV3;
    } catch (JacksonException failed) {
      throw JsonFactories.checked(failed);
    }
  }

  /** Returns a member as the database of etcd 3 stores it. */
  static String member(ClusterMember member) {
    return text(object -> {
      object.writeName("id");
      object.writeNumber(Long.toUnsignedString(member.id().value()));
      list(object, "peerURLs", member.peerUrls());
      attributes(object, member);
    });
  }

  private void write(List<ClusterMember> members) {
    json.writeStartObject();
    json.writeName("Root");
    paths.push("");
    node("/", 0, 0, EtcdSnapshot.ZERO_TIME, "", true);
    open("0");
    open("members");
    for (ClusterMember member : members) {
      open(member.id().toString());
      leaf("attributes", text(object -> attributes(object, member)));
      leaf("raftAttributes", text(object -> list(object, "peerURLs", member.peerUrls())));
      close();
    }
    close();
    leaf("version", version.clusterVersion);
    close();
    open("1");
    keys();
    close();
    if (tree.auth().hasBegun()) {
      users(V3Auth.withoutPrivateGuest(tree.auth(), warning -> {}));
    }
    close();
    events();
    json.writeNumberProperty("CurrentIndex", tree.index());
    json.writeObjectPropertyStart("Stats");
    for (Counter counter : Counter.values()) {
      json.writeNumberProperty(counter.json(), tree.stats().get(counter));
    }
    json.writeEndObject();
    json.writeNumberProperty("CurrentVersion", 2);
    json.writeEndObject();
  }

  /**
   * Writes the keys depth first, and skips those that v2 cannot name. If there is a v3 store, it
   * also skips keys with a lease, which would never expire here, and values that JSON would change.
   */
  private void keys() {
    int top = paths.size() - 1;
    int depthMax = Integer.MAX_VALUE;
    for (Iterator<StoredNode> nodes = tree.storedNodes(); nodes.hasNext(); ) {
      StoredNode node = nodes.next();
      if (node.depth() > depthMax) {
        continue;
      }
      depthMax = node.hasV2Name() ? Integer.MAX_VALUE : node.depth();
      if (!node.hasV2Name()) {
        continue;
      }
      Bytes bytes = node.value();
      String value = bytes.utf8();
      if (version == Version.THREE && (node.lease() != 0 || isLossy(value, bytes))) {
        onlyInV3++;
        continue;
      }
      while (paths.size() > top + node.depth()) {
        close();
      }
      String expires =
          node.expires()
              ? time(node.deadline() + tree.stamp().wallOffset())
              : EtcdSnapshot.ZERO_TIME;
      String name = node.name().utf8();
      json.writeName(name);
      String path = paths.element() + "/" + name;
      boolean directory = node.directory();
      node(path, node.createdIndex(), node.modifiedIndex(), expires, value, directory);
      if (directory) {
        paths.push(path);
      }
    }
    while (paths.size() > top + 1) {
      close();
    }
  }

  private static boolean isLossy(String decoded, Bytes bytes) {
    return decoded.indexOf(REPLACEMENT_CHARACTER) >= 0 && !Bytes.utf8(decoded).equals(bytes);
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).toString();
  }

  /** Writes a node. The JSON object of a directory is left open for its children. */
  private void node(
      String path, long created, long modified, String expires, String value, boolean directory) {
    json.writeStartObject();
    json.writeStringProperty("Path", path);
    json.writeNumberProperty("CreatedIndex", created);
    json.writeNumberProperty("ModifiedIndex", modified);
    json.writeStringProperty("ExpireTime", expires);
    json.writeStringProperty("Value", value);
    if (directory) {
      json.writeObjectPropertyStart("Children");
    } else {
      json.writeNullProperty("Children");
      json.writeEndObject();
    }
  }

  private void open(String name) {
    json.writeName(name);
    String path = paths.element() + "/" + name;
    node(path, 0, 0, EtcdSnapshot.ZERO_TIME, "", true);
    paths.push(path);
  }

  private void close() {
    json.writeEndObject();
    json.writeEndObject();
    paths.pop();
  }

  private void leaf(String name, String value) {
    json.writeName(name);
    String path = paths.element() + "/" + name;
    node(path, tree.index(), tree.index(), EtcdSnapshot.ZERO_TIME, value, false);
  }

  private interface Fields {
    void write(JsonGenerator object);
  }

  /** Serializes a JSON object to a string, for use as a node's value. */
  private static String text(Fields fields) {
    var text = new StringWriter();
    try (JsonGenerator object =
        EtcdSnapshot.JSON.createGenerator(ObjectWriteContext.empty(), text)) {
      object.writeStartObject();
      fields.write(object);
      object.writeEndObject();
    }
    return text.toString();
  }

  private static void attributes(JsonGenerator object, ClusterMember member) {
    object.writeStringProperty("name", member.name());
    list(object, "clientURLs", member.clientUrls());
  }

  private static void list(JsonGenerator object, String field, List<String> texts) {
    object.writeArrayPropertyStart(field);
    for (String text : texts) {
      object.writeString(text);
    }
    object.writeEndArray();
  }

  private void users(AuthState auth) {
    open("2");
    leaf("enabled", Boolean.toString(auth.isEnabled()));
    open("roles");
    for (Role role : auth.roles()) {
      leaf(role.name().utf8(), text(object -> role(object, role)));
    }
    close();
    open("users");
    for (User user : auth.users()) {
      leaf(user.name().utf8(), text(object -> user(object, user)));
    }
    close();
    close();
  }

  private static void user(JsonGenerator object, User user) {
    object.writeStringProperty("user", user.name().utf8());
    object.writeStringProperty("password", user.bcryptHash().utf8());
    names(object, "roles", user.roles());
  }

  private static void role(JsonGenerator object, Role role) {
    object.writeStringProperty("role", role.name().utf8());
    permissions(object, "permissions", role.permissions());
    permissions(object, "grant", role.grant());
    permissions(object, "revoke", role.revoke());
  }

  private static void permissions(JsonGenerator object, String field, Permissions permissions) {
    if (permissions.given()) {
      object.writeObjectPropertyStart(field);
      object.writeObjectPropertyStart("kv");
      names(object, "read", permissions.read());
      names(object, "write", permissions.write());
      object.writeEndObject();
      object.writeEndObject();
    }
  }

  private static void names(JsonGenerator object, String field, Names names) {
    if (names.given()) {
      list(object, field, names.list().stream().map(Bytes::utf8).toList());
    } else {
      object.writeNullProperty(field);
    }
  }

  /**
   * Writes the history as etcd's ring buffer, starting at slot 0. etcd finds an event by its offset
   * from the start.
   */
  private void events() {
    long newest = tree.index();
    long oldest = Math.max(tree.history().oldestCompleteIndex(), newest - EtcdStore.HISTORY + 1);
    int size = (int) (newest - oldest + 1);
    json.writeObjectPropertyStart("WatcherHub");
    json.writeObjectPropertyStart("EventHistory");
    json.writeObjectPropertyStart("Queue");
    json.writeArrayPropertyStart("Events");
    for (long index = oldest; index <= newest; index++) {
      event(index);
    }
    for (int free = size; free < EtcdStore.HISTORY; free++) {
      json.writeNull();
    }
    json.writeEndArray();
    json.writeNumberProperty("Size", size);
    json.writeNumberProperty("Front", 0);
    json.writeNumberProperty("Back", size % EtcdStore.HISTORY);
    json.writeNumberProperty("Capacity", EtcdStore.HISTORY);
    json.writeEndObject();
    json.writeNumberProperty("StartIndex", oldest);
    json.writeNumberProperty("LastIndex", newest);
    json.writeEndObject();
    json.writeEndObject();
  }

  private void event(long index) {
    KeyEvent event = tree.history().eventAt(index).orElse(null);
    json.writeStartObject();
    json.writeStringProperty("action", event == null ? "set" : event.action().json());
    json.writeObjectPropertyStart("node");
    if (event == null) {
      json.writeStringProperty("key", PLACEHOLDER_KEY);
      json.writeNumberProperty("modifiedIndex", index);
      json.writeNumberProperty("createdIndex", index);
    } else {
      view(event, event.node(), index);
    }
    json.writeEndObject();
    if (event == null) {
      json.writeBooleanProperty("refresh", true);
    } else if (event.prevNodeOrNull() != null) {
      json.writeObjectPropertyStart("prevNode");
      view(event, event.prevNodeOrNull(), event.prevNodeOrNull().modifiedIndex());
      json.writeEndObject();
    }
    json.writeEndObject();
  }

  private void view(KeyEvent event, NodeView node, long modified) {
    json.writeStringProperty("key", "/1" + event.key());
    if (node.hasValue()) {
      json.writeStringProperty("value", node.value().utf8());
    }
    if (node.dir()) {
      json.writeBooleanProperty("dir", true);
    }
    if (node.hasExpiration()) {
      json.writeStringProperty("expiration", time(node.expiration()));
      json.writeNumberProperty("ttl", node.ttl());
    }
    json.writeNumberProperty("modifiedIndex", modified);
    json.writeNumberProperty("createdIndex", node.createdIndex());
  }
}
