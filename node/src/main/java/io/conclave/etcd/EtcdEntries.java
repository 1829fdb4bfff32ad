package io.conclave.etcd;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.conclave.base.Bytes;
import io.conclave.etcd.EtcdStore.Comparison;
import io.conclave.etcd.EtcdStore.Node;
import io.conclave.etcd.format.Message;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies the log entries of etcd 2 or 3 to an {@link EtcdStore}: v2 requests, and membership
 * changes, which etcd stores in the same tree. Requests of the v3 API do not change the store.
 *
 * @see "etcd 2.3.8 etcdserver/server.go, applyRequest; etcd 3.5 etcdserver/apply_v2.go"
 */
final class EtcdEntries {
  static final String MEMBERS = "/0/members";
  static final String VERSION = "/0/version";

  private static final String REMOVED = "/0/removed_members/";
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Bytes VERSION_KEY = Bytes.utf8(VERSION);
  private static final Pattern ATTRIBUTES =
      Pattern.compile("/0/members/([0-9a-f]{1,16})/attributes");

  private static final Set<Bytes> METHODS =
      Stream.of("GET", "HEAD", "POST", "PUT", "DELETE", "QGET", "SYNC")
          .map(Bytes::utf8)
          .collect(Collectors.toSet());

  /** Field numbers of requests that etcd 3.5 uses where earlier versions set keys. */
  private static final int SET_VERSION = 1300;

  private static final int SET_ATTRIBUTES = 1301;

  private static final int CHANGE_OF_MEMBERS = 1;

  private final EtcdStore store;

  EtcdEntries(EtcdStore store) {
    this.store = store;
  }

  /**
   * Returns the last cluster version that these entries set.
   *
   * @param before the version to return if they set none
   */
  static String version(List<EtcdLog.Entry> entries, String before) throws IOException {
    String version = before;
    for (EtcdLog.Entry entry : entries) {
      if (entry.type() != CHANGE_OF_MEMBERS) {
        Message request = request(entry.data());
        if (request.bytes(3).equals(VERSION_KEY)) {
          version = request.bytes(4).utf8();
        } else if (request.has(SET_VERSION)) {
          version = Message.of(request.bytes(SET_VERSION)).bytes(1).utf8();
        }
      }
    }
    return version;
  }

  /** Decodes a request. Some 3.x versions wrap a v2 request in another message. */
  private static Message request(Bytes data) {
    Message outer = Message.of(data);
    Bytes method = outer.bytes(2);
    return method.isEmpty() || METHODS.contains(method) ? outer : Message.of(method);
  }

  void apply(EtcdLog.Entry entry) throws IOException {
    if (entry.type() == CHANGE_OF_MEMBERS) {
      reconfigure(Message.of(entry.data()));
      return;
    }
    Message request = request(entry.data());
    if (request.has(SET_VERSION)) {
      Bytes version = Message.of(request.bytes(SET_VERSION)).bytes(1);
      store.set(VERSION_KEY, false, version, EtcdStore.NEVER, false);
    } else if (request.has(SET_ATTRIBUTES)) {
      attributes(Message.of(request.bytes(SET_ATTRIBUTES)));
    } else {
      apply(request);
    }
  }

  private void apply(Message request) {
    Bytes path = request.bytes(3);
    Bytes value = request.bytes(4);
    boolean directory = request.isTrue(5);
    var comparison = new Comparison(request.bytes(6), request.number(7));
    long expires = request.number(9) == 0 ? EtcdStore.NEVER : request.number(9);
    boolean refresh = request.isTrue(17);
    switch (request.bytes(2).utf8()) {
      case "POST" -> store.create(path, directory, value, expires, true);
      case "PUT" -> {
        if (request.has(8) && !request.isTrue(8)) {
          store.create(path, directory, value, expires, false);
        } else if (comparison.isGiven()) {
          store.compareAndSwap(path, comparison, value, expires, refresh);
        } else if (request.has(8)) {
          store.update(path, value, expires, refresh);
        } else if (!isOfRemovedMember(path)) {
          store.set(path, directory, value, expires, refresh);
        }
      }
      case "DELETE" -> {
        if (comparison.isGiven()) {
          store.compareAndDelete(path, comparison);
        } else {
          store.delete(path, directory, request.isTrue(12));
        }
      }
      case "SYNC" -> store.expire(request.number(15));
      default -> {} // a read, or a request of the v3 API
    }
  }

  private boolean isOfRemovedMember(Bytes path) {
    if (!path.startsWith(Bytes.utf8(MEMBERS))) {
      return false;
    }
    Matcher attributes = ATTRIBUTES.matcher(path.utf8());
    return attributes.matches() && isRemoved(attributes.group(1));
  }

  private boolean isRemoved(String member) {
    return store.find(REMOVED + member) != null;
  }

  /** Applies the request with which an etcd 3.5 member publishes its name and client URLs. */
  private void attributes(Message request) {
    String member = Long.toHexString(request.number(1));
    if (!isRemoved(member)) {
      Message attributes = Message.of(request.bytes(2));
      ObjectNode json = JSON.createObjectNode();
      if (attributes.has(1)) {
        json.put("name", attributes.bytes(1).utf8());
      }
      if (attributes.has(2)) {
        attributes.texts(2).forEach(json.putArray("clientURLs")::add);
      }
      set(MEMBERS + "/" + member + "/attributes", json);
    }
  }

  private void set(String path, JsonNode json) {
    store.set(Bytes.utf8(path), false, Bytes.utf8(json.toString()), EtcdStore.NEVER, false);
  }

  /** Adds, removes or updates a member. A change that etcd would reject has no effect. */
  private void reconfigure(Message change) throws IOException {
    String id = Long.toHexString(change.number(3));
    String member = MEMBERS + "/" + id;
    boolean known = store.find(member) != null;
    if (isRemoved(id)) {
      return;
    }
    JsonNode context = change.bytes(4).isEmpty() ? JSON.createObjectNode() : json(change.bytes(4));
    ObjectNode raft = JSON.createObjectNode();
    raft.set("peerURLs", context.path("peerURLs"));
    if (context.path("isLearner").asBoolean()) {
      raft.put("isLearner", true);
    }
    Bytes attributes = Bytes.utf8(member + "/raftAttributes");
    boolean isFree = Collections.disjoint(urls(context), peerUrls(id));
    switch ((int) change.number(2)) {
      case 0, 3 -> {
        if (context.path("isPromote").asBoolean()) {
          if (known) {
            ObjectNode promoted = (ObjectNode) json(store.find(member + "/raftAttributes").value);
            promoted.remove("isLearner");
            store.update(attributes, Bytes.utf8(promoted.toString()), EtcdStore.NEVER, false);
          }
        } else if (!known && isFree) {
          store.create(attributes, false, Bytes.utf8(raft.toString()), EtcdStore.NEVER, false);
        }
      }
      case 1 -> {
        if (known) {
          store.delete(Bytes.utf8(member), true, true);
          store.create(Bytes.utf8(REMOVED + id), false, Bytes.EMPTY, EtcdStore.NEVER, false);
        }
      }
      case 2 -> {
        if (known && isFree) {
          store.update(attributes, Bytes.utf8(raft.toString()), EtcdStore.NEVER, false);
        }
      }
      default -> throw new IOException("the log holds an unknown type of membership change");
    }
  }

  /** Returns the peer URLs of all members except the given one. */
  private List<String> peerUrls(String exceptFor) throws IOException {
    List<String> urls = new ArrayList<>();
    Node members = store.find(MEMBERS);
    if (members != null) {
      for (Node member : members.childrenOrNull.values()) {
        Node attributes = member.child(Bytes.utf8("raftAttributes"));
        if (attributes != null && !member.name.equals(Bytes.utf8(exceptFor))) {
          urls.addAll(urls(json(attributes.value)));
        }
      }
    }
    return urls;
  }

  private static List<String> urls(JsonNode member) {
    List<String> urls = new ArrayList<>();
    member.path("peerURLs").forEach(url -> urls.add(url.asText()));
    return urls;
  }

  static JsonNode json(Bytes value) throws IOException {
    try {
      return JSON.readTree(value.unsafeArray());
    } catch (JsonProcessingException strange) {
      throw new IOException("a member's attributes in the log can't be parsed");
    }
  }
}
