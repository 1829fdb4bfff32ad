package io.conclave.testkit.torture;

import io.conclave.testkit.torture.KeyGroup.Entry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Compares the v3 writes of all clients with the keys that reads and watches return. Every value is
 * written once, so a value identifies its write. Safe for any thread.
 */
final class V3Ledger {
  private final Queue<KeyEvent> acknowledged = new ConcurrentLinkedQueue<>();
  private final Map<String, V3Response> refused = new ConcurrentHashMap<>();
  private final Map<String, Long> revisions = new ConcurrentHashMap<>();
  private final Set<String> violations = ConcurrentHashMap.newKeySet();
  private final Set<Read> reads = ConcurrentHashMap.newKeySet();

  /** The values of each group by revision, as writes and watches have reported them. */
  private final Map<KeyGroup, NavigableMap<Long, String>> changes = new ConcurrentHashMap<>();

  private record Read(KeyGroup group, long revision, Optional<Entry> found) {}

  /**
   * Records a write that the cluster has applied.
   *
   * @param value empty for a deletion
   * @param revision from the header of the response
   */
  void applied(KeyGroup group, String value, long revision) {
    List<Entry> entries = group.entries(value, revision);
    acknowledged.add(KeyGroup.event(entries));
    changed(entries);
  }

  /** Records the changes of one revision. */
  void changed(List<Entry> entries) {
    saw(entries);
    for (Entry entry : entries) {
      changes
          .computeIfAbsent(entry.group(), group -> new ConcurrentSkipListMap<>())
          .put(entry.revision(), entry.value());
    }
  }

  /** Records a read, which must show the group as it was at the revision in its header. */
  void read(KeyGroup group, long revision, List<Entry> entries) {
    saw(entries);
    if (entries.stream()
        .anyMatch(entry -> !entry.group().equals(group) || entry.revision() > revision)) {
      violations.add("a read of %s at revision %d returned %s".formatted(group, revision, entries));
    }
    reads.add(new Read(group, revision, entries.stream().findFirst()));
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

  List<String> violations(List<WatchLog.Run> watched) {
    List<String> all = new ArrayList<>(violations);
    reads.stream()
        .filter(read -> !isPossible(read, watched))
        .forEach(read -> all.add("a read contradicts the writes and events: " + read));
    refused.forEach((value, response) -> {
      if (revisions.containsKey(value)) {
        all.add(
            "the refused write of %s was applied at revision %d: %s"
                .formatted(value, revisions.get(value), response));
      }
    });
    return all;
  }

  /** A read may show an unknown change only if a compaction has hidden that from the watches. */
  private boolean isPossible(Read read, List<WatchLog.Run> watched) {
    Map.Entry<Long, String> last =
        changes
            .getOrDefault(read.group(), Collections.emptyNavigableMap())
            .floorEntry(read.revision());
    long lastRevision = last == null ? 0 : last.getKey();
    String lastValue = last == null ? "" : last.getValue();
    if (read.found().isEmpty()) {
      return lastValue.isEmpty()
          || (lastRevision < read.revision()
              && watched.stream().noneMatch(run -> run.covers(lastRevision + 1, read.revision())));
    }
    Entry found = read.found().get();
    return found.revision() > lastRevision
        ? watched.stream().noneMatch(run -> run.covers(found.revision(), found.revision()))
        : found.revision() == lastRevision && found.value().equals(lastValue);
  }
}
