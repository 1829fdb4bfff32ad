package io.conclave.testkit.torture;

import io.conclave.testkit.torture.KeyGroup.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Compares the v3 writes of all clients with the keys that reads and watches return. Every value is
 * written once, so a value identifies its write. Safe for any thread.
 */
final class V3Ledger {
  private final Queue<KeyEvent> acknowledged = new ConcurrentLinkedQueue<>();
  private final Map<String, V3Response> refused = new ConcurrentHashMap<>();
  private final Map<String, Long> revisions = new ConcurrentHashMap<>();
  private final Set<String> violations = ConcurrentHashMap.newKeySet();

  /**
   * Records a write that the cluster has applied.
   *
   * @param value empty for a deletion
   * @param revision from the header of the response
   */
  void applied(KeyGroup group, String value, long revision) {
    List<Entry> changes = group.entries(value, revision);
    acknowledged.add(KeyGroup.event(changes));
    saw(changes);
  }

  /** Records a write that was refused, or whose comparison failed. */
  void refused(String value, V3Response response) {
    refused.put(value, response);
  }

  /** Records the keys of one range response, or the changes of one revision in a watch response. */
  void saw(List<Entry> entries) {
    if (!KeyGroup.areWhole(entries)) {
      violations.add("half of a transaction is visible: " + entries);
      return;
    }
    for (Entry entry : entries) {
      Long first =
          entry.value().isEmpty() ? null : revisions.putIfAbsent(entry.value(), entry.revision());
      if (first != null && first != entry.revision()) {
        violations.add(
            "value %s has the revisions %d and %d"
                .formatted(entry.value(), first, entry.revision()));
      }
    }
  }

  /** The events that every watch must deliver. */
  List<KeyEvent> acknowledged() {
    return List.copyOf(acknowledged);
  }

  List<String> violations() {
    List<String> all = new ArrayList<>(violations);
    refused.forEach(
        (value, response) -> {
          if (revisions.containsKey(value)) {
            all.add(
                "the refused write of %s was applied at revision %d: %s"
                    .formatted(value, revisions.get(value), response));
          }
        });
    return all;
  }
}
