package io.conclave.cluster;

import io.conclave.base.Bytes;
import io.conclave.raft.core.MemberId;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.cluster.ddata.AbstractReplicatedData;
import org.apache.pekko.cluster.ddata.Key;

/**
 * The replicated data type that Distributed Data spreads: the newest encoded status of each member.
 *
 * <p>Entries are ordered by a Lamport clock, so wall clocks do not matter, and a restarted member
 * replaces the entry of its old incarnation as soon as it has seen it. Nothing is ever deleted
 * explicitly, so there are no tombstones: an entry drops out when the clock has left it behind.
 * Immutable.
 */
final class StatusTable extends AbstractReplicatedData<StatusTable> {
  static final Key<StatusTable> KEY = new TableKey();

  static final int ENTRIES_MAX = 64;
  static final int STATUS_BYTES_MAX = 2048;

  /** An entry drops out when the newest one is this many stamps ahead, which takes minutes. */
  static final int STAMPS_KEPT = 200;

  private static final Comparator<Entry> BY_STAMP =
      Comparator.comparingLong(Entry::stamp).thenComparing(Entry::status);

  static final StatusTable EMPTY = new StatusTable(Map.of());

  private final SortedMap<MemberId, Entry> entries = new TreeMap<>();
  private final long newestStamp;

  /**
   * One publication of a member.
   *
   * @param stamp greater than all stamps that the member had seen
   * @param status stays encoded, so that fields of later versions are passed on unchanged
   */
  record Entry(long stamp, Bytes status) {}

  StatusTable(Map<MemberId, Entry> all) {
    newestStamp = all.values().stream().mapToLong(Entry::stamp).max().orElse(0);
    all.entrySet().stream()
        .filter(entry -> newestStamp - entry.getValue().stamp() < STAMPS_KEPT)
        .sorted(
            Map.Entry.<MemberId, Entry>comparingByValue(BY_STAMP.reversed())
                .thenComparing(Map.Entry.comparingByKey()))
        .limit(ENTRIES_MAX)
        .forEach(entry -> entries.put(entry.getKey(), entry.getValue()));
  }

  SortedMap<MemberId, Entry> entries() {
    return Collections.unmodifiableSortedMap(entries);
  }

  /** Returns this table with a new status of {@code member}. */
  StatusTable with(MemberId member, Bytes status) {
    Map<MemberId, Entry> all = new HashMap<>(entries);
    all.put(member, new Entry(newestStamp + 1, status));
    return new StatusTable(all);
  }

  @Override
  public StatusTable mergeData(StatusTable other) {
    Map<MemberId, Entry> all = new HashMap<>(entries);
    other.entries.forEach((member, theirs) ->
        all.merge(member, theirs, (a, b) -> BY_STAMP.compare(a, b) >= 0 ? a : b));
    return new StatusTable(all);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof StatusTable table && entries.equals(table.entries);
  }

  @Override
  public int hashCode() {
    return entries.hashCode();
  }

  private static final class TableKey extends Key<StatusTable> {
    private static final long serialVersionUID = 1;

    private TableKey() {
      super("status");
    }
  }
}
