package io.conclave.testkit.faults;

import io.conclave.testkit.wire.JsonLines;
import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.V3Requests;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import tools.jackson.databind.JsonNode;

/**
 * A cache of the keys' revisions, as Kubernetes keeps one. It resumes its watch at any member, and
 * lists again only if it is told to. No key is written twice, so a missed change stays visible.
 */
final class Mirror implements AutoCloseable {
  private static final Duration SILENCE = Duration.ofSeconds(2);
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(200);

  private final boolean usesV3;
  private final Supplier<Host> hosts;
  private Map<String, Long> keys = new HashMap<>();

  /** The revision up to which the cache is complete, or 0 if it has to list. */
  private volatile long seen;

  private int lists;
  private volatile boolean isClosed;

  /** The revisions of all keys at one revision of the store. */
  record Listing(long revision, Map<String, Long> keys) {}

  Mirror(boolean usesV3, Supplier<Host> hosts) {
    this.usesV3 = usesV3;
    this.hosts = hosts;
    Thread.ofPlatform().daemon().start(this::follow);
  }

  static Listing list(Host host) throws IOException {
    WireRequest all = V3Requests.post("kv/range", "{%s}", V3Requests.below(SiteClients.DIRECTORY));
    var response =
        JsonResponse.of(WireConnection.exchange(host.url(Host.CLIENT_PORT), all, LIST_TIMEOUT));
    if (!response.isDone()) {
      throw new IOException(host.name() + " responded " + response);
    }
    Map<String, Long> keys = new HashMap<>();
    for (JsonNode kv : response.body().path("kvs")) {
      keys.put(V3Requests.decode(kv.path("key")), kv.path("mod_revision").asLong(0));
    }
    return new Listing(response.body().at("/header/revision").asLong(0), keys);
  }

  private void follow() {
    while (!isClosed) {
      try {
        if (seen == 0) {
          replace(list(hosts.get()));
        }
        watch(hosts.get());
      } catch (IOException unavailable) {
        // It continues at another member.
      }
      LockSupport.parkNanos(RETRY_PAUSE.toNanos());
    }
  }

  private void watch(Host host) throws IOException {
    WireRequest request =
        usesV3
            ? V3Requests.post(
                "watch",
                "{'create_request':{%s,'start_revision':%d}}",
                V3Requests.below(SiteClients.DIRECTORY),
                seen + 1)
            : WireRequest.get(
                "/v2/keys%s?wait=true&recursive=true&stream=true&waitIndex=%d"
                    .formatted(SiteClients.DIRECTORY, seen + 1));
    try (var lines =
        new JsonLines(WireConnection.open(host.url(Host.CLIENT_PORT), SILENCE), request)) {
      for (Optional<JsonNode> line = lines.next(); line.isPresent(); line = lines.next()) {
        JsonNode json = line.get();
        if (json.at("/result/compact_revision").asLong(0) > 0
            || json.path("errorCode").asInt(0) == JsonResponse.EVENT_INDEX_CLEARED) {
          seen = 0;
          return;
        }
        for (JsonNode event : json.at("/result/events")) {
          put(V3Requests.decode(event.at("/kv/key")), event.at("/kv/mod_revision").asLong(0));
        }
        if (json.has("node")) {
          put(json.at("/node/key").asString(""), json.at("/node/modifiedIndex").asLong(0));
        }
      }
    }
  }

  private synchronized void replace(Listing listing) {
    keys = listing.keys;
    seen = listing.revision;
    lists++;
  }

  private synchronized void put(String key, long revision) {
    keys.put(key, revision);
    seen = revision;
  }

  synchronized int lists() {
    return lists;
  }

  boolean equalsKeysOf(Host host) {
    try {
      Map<String, Long> stored = list(host).keys;
      synchronized (this) {
        return keys.equals(stored);
      }
    } catch (IOException unavailable) {
      return false;
    }
  }

  @Override
  public void close() {
    isClosed = true;
  }

  @Override
  public String toString() {
    return "the " + (usesV3 ? "v3" : "v2") + " watch at revision " + seen;
  }
}
