package io.conclave.etcd;

import static io.conclave.etcd.format.StoredMessages.decode;

import io.conclave.base.Bytes;
import io.conclave.etcd.EtcdStore.Comparison;
import io.conclave.etcd.EtcdStore.Node;
import io.conclave.etcd.format.BoltFile;
import io.conclave.json.JsonMappers;
import io.conclave.net.grpc.ConfChange;
import io.conclave.net.grpc.LoggedAttributes;
import io.conclave.net.grpc.LoggedMember;
import io.conclave.net.grpc.LoggedRequest;
import io.conclave.net.grpc.LoggedV2Request;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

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
  private static final ObjectMapper JSON = JsonMappers.create();
  private static final Bytes VERSION_KEY = Bytes.utf8(VERSION);
  private static final Pattern ATTRIBUTES =
      Pattern.compile("/0/members/([0-9a-f]{1,16})/attributes");

  private static final Set<Bytes> METHODS =
      Stream.of("GET", "HEAD", "POST", "PUT", "DELETE", "QGET", "SYNC")
          .map(Bytes::utf8)
          .collect(Collectors.toSet());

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
        Bytes data = entry.data();
        LoggedRequest request = decode(LoggedRequest::parse, data);
        LoggedV2Request v2 = v2Request(request, data);
        if (v2.path().equals(VERSION_KEY)) {
          version = v2.value().utf8();
        } else if (request.setVersion().isPresent()) {
          version = request.setVersion().get().version();
        }
      }
    }
    return version;
  }

  /** Decodes a v2 request, which some 3.x versions wrap. The result is empty for a v3 request. */
  private static LoggedV2Request v2Request(LoggedRequest request, Bytes data) {
    return decode(LoggedV2Request::parse, METHODS.contains(request.v2()) ? data : request.v2());
  }

  /** Fills an empty store with the members and the cluster version that a database records. */
  void loadCluster(BoltFile database) throws IOException {
    database.forEach(
        "members",
        (id, encoded) -> {
          if (!id.utf8().matches("[0-9a-f]{1,16}")
              || !(json(encoded) instanceof ObjectNode member)) {
            throw database.damage("a member can't be parsed");
          }
          String path = MEMBERS + "/" + id.utf8();
          set(path + "/attributes", member.deepCopy().retain("name", "clientURLs"));
          set(path + "/raftAttributes", member.retain("peerURLs", "isLearner"));
        });
    database.forEach(
        "members_removed", (id, unused) -> set(REMOVED + id.utf8(), JSON.createObjectNode()));
    database
        .get("cluster", "clusterVersion")
        .ifPresent(version -> store.set(VERSION_KEY, false, version, EtcdStore.NEVER, false));
  }

  void apply(EtcdLog.Entry entry) throws IOException {
    Bytes data = entry.data();
    if (entry.type() == CHANGE_OF_MEMBERS) {
      reconfigure(decode(ConfChange::parse, data));
      return;
    }
    LoggedRequest request = decode(LoggedRequest::parse, data);
    if (request.setVersion().isPresent()) {
      Bytes version = request.setVersion().get().versionBytes();
      store.set(VERSION_KEY, false, version, EtcdStore.NEVER, false);
    } else if (request.setAttributes().isPresent()) {
      attributes(request.setAttributes().get());
    } else {
      apply(v2Request(request, data));
    }
  }

  private void apply(LoggedV2Request request) {
    Bytes path = request.path();
    Bytes value = request.value();
    boolean directory = request.dir();
    var comparison = new Comparison(request.prevValue(), request.prevIndex());
    long expires = request.expiration() == 0 ? EtcdStore.NEVER : request.expiration();
    boolean refresh = request.refresh();
    switch (request.method()) {
      case "POST" -> store.create(path, directory, value, expires, true);
      case "PUT" -> {
        if (request.hasPrevExist() && !request.prevExist()) {
          store.create(path, directory, value, expires, false);
        } else if (comparison.isGiven()) {
          store.compareAndSwap(path, comparison, value, expires, refresh);
        } else if (request.hasPrevExist()) {
          store.update(path, value, expires, refresh);
        } else if (!isOfRemovedMember(path)) {
          store.set(path, directory, value, expires, refresh);
        }
      }
      case "DELETE" -> {
        if (comparison.isGiven()) {
          store.compareAndDelete(path, comparison);
        } else {
          store.delete(path, directory, request.recursive());
        }
      }
      case "SYNC" -> store.expire(request.time());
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
  private void attributes(LoggedMember request) {
    String member = Long.toHexString(request.id());
    if (!isRemoved(member)) {
      LoggedAttributes attributes = request.attributesOrEmpty();
      ObjectNode json = JSON.createObjectNode();
      if (attributes.hasName()) {
        json.put("name", attributes.name());
      }
      if (!attributes.clientUrls().isEmpty()) {
        attributes.clientUrls().forEach(json.putArray("clientURLs")::add);
      }
      set(MEMBERS + "/" + member + "/attributes", json);
    }
  }

  private void set(String path, JsonNode json) {
    store.set(Bytes.utf8(path), false, Bytes.utf8(json.toString()), EtcdStore.NEVER, false);
  }

  /** Adds, removes or updates a member. A change that etcd would reject has no effect. */
  private void reconfigure(ConfChange change) throws IOException {
    String id = Long.toHexString(change.memberId());
    String member = MEMBERS + "/" + id;
    boolean known = store.find(member) != null;
    if (isRemoved(id)) {
      return;
    }
    JsonNode context =
        change.context().isEmpty() ? JSON.createObjectNode() : json(change.context());
    ObjectNode raft = JSON.createObjectNode();
    raft.set("peerURLs", context.path("peerURLs"));
    if (context.path("isLearner").asBoolean(false)) {
      raft.put("isLearner", true);
    }
    Bytes attributes = Bytes.utf8(member + "/raftAttributes");
    boolean isFree = Collections.disjoint(urls(context), peerUrls(id));
    switch (change.action()) {
      case ADD, ADD_LEARNER -> {
        if (context.path("isPromote").asBoolean(false)) {
          if (known) {
            ObjectNode promoted = (ObjectNode) json(store.find(member + "/raftAttributes").value);
            promoted.remove("isLearner");
            store.update(attributes, Bytes.utf8(promoted.toString()), EtcdStore.NEVER, false);
          }
        } else if (!known && isFree) {
          store.create(attributes, false, Bytes.utf8(raft.toString()), EtcdStore.NEVER, false);
        }
      }
      case REMOVE -> {
        if (known) {
          store.delete(Bytes.utf8(member), true, true);
          store.create(Bytes.utf8(REMOVED + id), false, Bytes.EMPTY, EtcdStore.NEVER, false);
        }
      }
      case UPDATE -> {
        if (known && isFree) {
          store.update(attributes, Bytes.utf8(raft.toString()), EtcdStore.NEVER, false);
        }
      }
      case UNRECOGNIZED ->
          throw new IOException("the log holds an unknown type of membership change");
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
    member.path("peerURLs").forEach(url -> urls.add(url.asString("")));
    return urls;
  }

  static JsonNode json(Bytes value) throws IOException {
    try {
      return JSON.readTree(value.unsafeArray());
    } catch (JacksonException strange) {
      throw new IOException("a member's attributes in the log can't be parsed");
    }
  }
}
