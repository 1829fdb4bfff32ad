package io.conclave.ctl.v2;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.grpc.LockQueue;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Failure;
import java.util.List;

/**
 * An in-order key with a TTL in the v2 directory of a lock. For a name like {@code /jobs/a}, v3
 * clients put their keys into the same directory, and both kinds are ordered by creation.
 *
 * @param index at which the key was created
 */
record V2LockEntry(String key, long index, long ttlSeconds) implements LockEntry {
  private static final int NOT_FOUND = 404;
  private static final int KEY_NOT_FOUND = 100;
  private static final List<String> DELETIONS = List.of("delete", "expire", "compareAndDelete");

  static V2LockEntry create(Cluster cluster, String lock, String owner, long ttlSeconds)
      throws Failure {
    Request create =
        new KeyRequestBuilder("POST", lock)
            .withForm("value", Bytes.utf8(owner))
            .withForm("ttl", Bytes.utf8(Long.toString(ttlSeconds)))
            .build();
    // A surplus key only delays the queue until its TTL ends, so the request may be repeated.
    KeyEvent created = KeyCommands.event(cluster.send(create, true));
    return new V2LockEntry(created.key(), created.modifiedIndex(), ttlSeconds);
  }

  /** Returns the directory of the lock, with a trailing slash. */
  String prefix() {
    return key.substring(0, key.lastIndexOf('/') + 1);
  }

  @Override
  public Position awaitPredecessor(Cluster cluster) throws Failure {
    Request read = new KeyRequestBuilder("GET", prefix()).with("quorum", true).build();
    KeyEvent queue = KeyCommands.event(cluster.send(read, true));
    boolean present = false;
    Json predecessor = Json.NONE;
    for (Json node : queue.node().at("nodes").items()) {
      String other = node.at("key").text();
      long created = node.at("createdIndex").number();
      present |= other.equals(key);
      if (created < index
          && created > predecessor.at("createdIndex").number()
          && !node.at("dir").isTrue()
          && LockQueue.isEntry(
              other.substring(other.lastIndexOf('/') + 1),
              !node.at("expiration").text().isEmpty())) {
        predecessor = node;
      }
    }
    if (!present) {
      return Position.LOST;
    }
    if (!predecessor.isObject()) {
      return Position.FIRST;
    }
    long from = Json.number(queue.index()) + 1;
    var watch = new Watch(cluster, predecessor.at("key").text(), false, from);
    while (!DELETIONS.contains(watch.next().action())) {
      // Its owner has changed it.
    }
    return Position.BEHIND;
  }

  @Override
  public boolean renew(Cluster cluster) throws Failure {
    Request renewal =
        new KeyRequestBuilder("PUT", key)
            .with("prevExist", true)
            .withForm("refresh", Bytes.utf8("true"))
            .withForm("ttl", Bytes.utf8(Long.toString(ttlSeconds)))
            .build();
    Response response = cluster.send(renewal, true);
    if (isKeyNotFound(response)) {
      return false;
    }
    KeyCommands.event(response);
    return true;
  }

  /** Checks the body too, because a server that is not a member may also respond with 404. */
  private static boolean isKeyNotFound(Response response) {
    return response.status() == NOT_FOUND
        && Json.parseOrNone(response.body()).at("errorCode").number() == KEY_NOT_FOUND;
  }

  @Override
  public void delete(Cluster cluster) throws Failure {
    cluster.send(new KeyRequestBuilder("DELETE", key).build(), true);
  }
}
