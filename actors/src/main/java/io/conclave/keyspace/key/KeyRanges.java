package io.conclave.keyspace.key;

import io.conclave.base.Bytes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A union of key ranges, such as the keys that a user may read. Lookups take logarithmic time. */
public final class KeyRanges {
  private static final Bytes NUL = Bytes.adopt(new byte[1]);

  public static final KeyRanges ALL = of(List.of(KeyRange.ALL));

  /** Ranges that neither overlap nor touch, by their first keys. None has the form of one key. */
  private final TreeMap<Bytes, KeyRange> byFirstKey = new TreeMap<>();

  private KeyRanges() {}

  public static KeyRanges of(List<KeyRange> ranges) {
    KeyRanges union = new KeyRanges();
    ranges.stream()
        .map(range -> range.isOneKey() ? new KeyRange(range.key(), range.key().concat(NUL)) : range)
        .filter(range -> range.contains(range.key()))
        .sorted(Comparator.comparing(KeyRange::key))
        .forEach(union::append);
    return union;
  }

  private void append(KeyRange next) {
    KeyRange last = floorOrNull(next.key());
    if (last == null || last.hasEnd() && last.end().compareTo(next.key()) < 0) {
      byFirstKey.put(next.key(), next);
    } else if (!last.encloses(next)) {
      byFirstKey.put(last.key(), new KeyRange(last.key(), next.end()));
    }
  }

  private KeyRange floorOrNull(Bytes key) {
    Map.Entry<Bytes, KeyRange> entry = byFirstKey.floorEntry(key);
    return entry == null ? null : entry.getValue();
  }

  public boolean encloses(KeyRange range) {
    KeyRange candidate = floorOrNull(range.key());
    return candidate != null && candidate.encloses(range);
  }

  /** Returns the parts of {@code range}, which is more than one key, that are in this union. */
  public List<KeyRange> within(KeyRange range) {
    List<KeyRange> parts = new ArrayList<>();
    KeyRange before = floorOrNull(range.key());
    Bytes from = before != null && before.contains(range.key()) ? before.key() : range.key();
    for (KeyRange each : byFirstKey.tailMap(from).values()) {
      Bytes first = each.key().compareTo(range.key()) < 0 ? range.key() : each.key();
      if (!range.contains(first)) {
        break;
      }
      KeyRange rest = new KeyRange(first, each.end());
      parts.add(range.encloses(rest) ? rest : new KeyRange(first, range.end()));
    }
    return parts;
  }
}
