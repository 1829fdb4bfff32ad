package io.conclave.testkit.storage;

import io.conclave.testkit.storage.StoredTree.StoredNode;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import tools.jackson.databind.JsonNode;

/**
 * Writes values that go to value files, and compacts the history. One write in five goes to a key
 * that is seldom overwritten, so each file keeps a few live values and has to be rewritten.
 */
final class ScatteringClient extends WritingClient {
  /** The number of writes after which every key exists. */
  static final int ROUND_WRITES = 400;

  private static final int VALUE_CHARS = 32 << 10;
  private static final int COLD_INTERVAL = 5;
  private static final int COMPACTION_INTERVAL = 20;

  private final Map<String, String> acknowledged = new HashMap<>();
  private Map<String, String> doubt = Map.of();
  private long writes;

  ScatteringClient(String directory) {
    super(directory);
  }

  @Override
  void write(WireConnection connection) throws IOException {
    writes++;
    String key = directory() + (writes % COLD_INTERVAL == 0 ? "/" + writes % ROUND_WRITES : "/hot");
    String value = newestMark().repeat(VALUE_CHARS / newestMark().length());
    doubt = Map.of(key, value);
    JsonNode node =
        send(connection, WireRequest.form("PUT", "/v2/keys" + key, "value=" + value))
            .orElseThrow(() -> new IllegalStateException("write of " + key + " refused"));
    acknowledged.put(key, value);
    doubt = Map.of();
    if (writes % COMPACTION_INTERVAL == 0) {
      String compaction = "{\"revision\":" + node.get("modifiedIndex") + "}";
      connection.exchange(WireRequest.form("POST", "/v3/kv/compaction", compaction));
    }
  }

  /** Returns a text that only the newest value contains. */
  String newestMark() {
    return "w" + writes + ".";
  }

  @Override
  void check(StoredTree tree, List<String> problems) {
    TreeSet<String> keys = new TreeSet<>(acknowledged.keySet());
    keys.addAll(tree.below(directory()).keySet());
    for (String key : keys) {
      Optional<String> stored = tree.find(key).map(StoredNode::value);
      if (stored.isPresent() && stored.get().equals(doubt.get(key))) {
        acknowledged.put(key, stored.get());
      } else if (!stored.equals(Optional.ofNullable(acknowledged.get(key)))) {
        problems.add(
            "%s: acknowledged %.20s, stored %.20s"
                .formatted(key, acknowledged.get(key), stored.orElse("nothing")));
      }
    }
  }
}
