package io.conclave.ctl.operator;

import io.conclave.base.Bytes;
import io.conclave.client.Exchange;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v2.KeyRequestBuilder;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Iterates over all v2 keys and directories of a cluster, holding only a few in memory. A directory
 * comes before its contents, and names are in byte order. If a member refuses to list a subtree
 * recursively, its directories are requested one by one. A listing that is malformed or breaks off
 * causes a {@link JacksonException}.
 */
final class StoredKeys implements AutoCloseable {
  /** Read timeout, which allows a member time to assemble a listing. */
  private static final Duration READ_TIMEOUT = Duration.ofMinutes(10);

  private final Cluster cluster;
  private final Deque<Listing> open = new ArrayDeque<>();

  /**
   * A key or a directory.
   *
   * @param value the value; empty for a directory
   * @param ttl the TTL in seconds; 0 for none
   * @param modified the index of the last change; 0 for a directory
   */
  record Stored(String key, boolean directory, String value, long ttl, long modified) {
    /** Compares by iteration order. The result is negative if this entry comes first. */
    int compareOrder(Stored other) {
      return order(key).compareTo(order(other.key));
    }

    /**
     * Returns a sort key in which the slash is the lowest byte, so a directory's contents directly
     * follow it.
     */
    private static Bytes order(String key) {
      return Bytes.utf8(key.replace('/', '\0'));
    }
  }

  /** A cluster that does not serve v2 has no entries. */
  StoredKeys(Cluster cluster, boolean hasV2) throws Failure {
    this.cluster = cluster;
    if (hasV2) {
      open("/");
    }
  }

  /** Returns the next entry, or empty at the end. */
  Optional<Stored> next() throws Failure {
    while (!open.isEmpty()) {
      Listing listing = open.element();
      Optional<Stored> next = listing.next();
      if (next.isEmpty()) {
        open.remove().close();
      } else {
        if (next.get().directory && !listing.isRecursive) {
          open(next.get().key);
        }
        return next;
      }
    }
    return Optional.empty();
  }

  private void open(String key) throws Failure {
    try {
      open.push(new Listing(requestListing(key, true), true));
    } catch (Failure refused) { // the member has no budget for so large a response
      open.push(new Listing(requestListing(key, false), false));
    }
  }

  private Exchange requestListing(String key, boolean recursive) throws Failure {
    KeyRequestBuilder request =
        new KeyRequestBuilder("GET", key).with("quorum", true).with("sorted", true);
    if (recursive) {
      request.with("recursive", true);
    }
    Exchange response = cluster.open(request.build(), READ_TIMEOUT, READ_TIMEOUT, false);
    if (response.status() != 200) {
      int status = response.status();
      response.close();
      throw new Failure(Failure.REFUSED, "cannot read " + key + ": status " + status);
    }
    return response;
  }

  @Override
  public void close() {
    while (!open.isEmpty()) {
      open.remove().close();
    }
  }

  /** One listing response, parsed as it arrives. */
  private static final class Listing implements AutoCloseable {
    private final Exchange response;
    private final boolean isRecursive;
    private final JsonParser json;
    private boolean pending;
    private String key;
    private boolean directory;
    private String value;
    private long ttl;
    private long modified;

    private Listing(Exchange response, boolean isRecursive) {
      this.response = response;
      this.isRecursive = isRecursive;
      this.json = Json.stream(response.body());
      while (json.nextToken() != null && !"nodes".equals(json.currentName())) {}
    }

    /**
     * Returns the next entry. A directory is returned at its {@code nodes} field, ahead of its
     * contents.
     */
    private Optional<Stored> next() {
      for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
        if (token == JsonToken.START_OBJECT) {
          pending = true;
          directory = false;
          value = "";
          ttl = 0;
          modified = 0;
        } else if (pending && token == JsonToken.END_OBJECT) {
          return emit();
        } else if (token == JsonToken.PROPERTY_NAME) {
          String field = json.currentName();
          json.nextToken();
          switch (field) {
            case "key" -> key = json.getString();
            case "value" -> value = json.getString();
            case "dir" -> directory = true;
            case "ttl" -> ttl = json.getLongValue();
            case "modifiedIndex" -> modified = json.getLongValue();
            case "nodes" -> {
              return emit();
            }
            default -> json.skipChildren();
          }
        }
      }
      return Optional.empty();
    }

    private Optional<Stored> emit() {
      pending = false;
      return Optional.of(new Stored(key, directory, value, ttl, directory ? 0 : modified));
    }

    @Override
    public void close() {
      json.close();
      response.close();
    }
  }
}
