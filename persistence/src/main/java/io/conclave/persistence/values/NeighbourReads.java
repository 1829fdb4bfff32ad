package io.conclave.persistence.values;

import static java.util.Objects.requireNonNull;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;

/**
 * Reads values that adjoin each other in a file with one system call, and returns views of the
 * result.
 */
final class NeighbourReads {
  private static final Comparator<Place> IN_FILE_ORDER =
      Comparator.<Place>comparingLong(place -> place.handle.file())
          .thenComparingLong(place -> place.handle.offset());

  private record Place(StoredValue value, ValueFile file, Handle handle) {
    private long end() {
      return handle.offset() + handle.length();
    }

    private boolean follows(Place other) {
      return file.equals(other.file) && handle.offset() == other.end();
    }
  }

  private NeighbourReads() {}

  /** See {@link StoredValue#readNeighbours}. */
  static IdentityHashMap<Value, Bytes> read(List<Value> values) {
    List<Place> places = new ArrayList<>(values.size());
    for (Value value : values) {
      if (value instanceof StoredValue stored && stored.cachedOrNull() == null) {
        synchronized (stored) {
          places.add(new Place(stored, requireNonNull(stored.fileOrNull()), stored.handle()));
        }
      }
    }
    places.sort(IN_FILE_ORDER);
    IdentityHashMap<Value, Bytes> found = new IdentityHashMap<>(places.size());
    for (int first = 0, end = 1; first < places.size(); first = end++) {
      while (end < places.size() && places.get(end).follows(places.get(end - 1))) {
        end++;
      }
      if (end - first > 1) {
        readRun(places.subList(first, end), found);
      }
    }
    return found;
  }

  private static void readRun(List<Place> run, IdentityHashMap<Value, Bytes> found) {
    ValueFile file = run.getFirst().file;
    long start = run.getFirst().handle.offset();
    Bytes all;
    try {
      all = file.readUnverified(start, Math.toIntExact(run.getLast().end() - start));
    } catch (UnreadableValue leftToSingleReads) {
      return;
    }
    for (Place place : run) {
      Bytes bytes = all.view((int) (place.handle.offset() - start), (int) (place.end() - start));
      if (bytes.checksum() == place.handle.checksum()) {
        file.log().damage().remove(place.value); // an earlier read may have failed only temporarily
        found.put(place.value, bytes);
      }
    }
  }
}
