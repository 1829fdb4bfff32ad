package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.raft.core.JournalFold;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Simulated journal segments of encoded events, with the rules of the real files: events become
 * durable in order, a crash loses some unsynced ones, and only whole segments are deleted.
 */
final class SimJournalFiles {
  record Stored(long seq, Bytes event) {}

  private record Segment(long number, List<Stored> events) {
    private long last() {
      return events.getLast().seq();
    }
  }

  private final int segmentEventsMax;
  private final List<Segment> segments = new ArrayList<>();
  private final Deque<Stored> unsynced = new ArrayDeque<>();
  private long nextNumber = 1;

  /**
   * @param segmentEventsMax maximum number of events in one segment
   */
  SimJournalFiles(int segmentEventsMax) {
    this.segmentEventsMax = segmentEventsMax;
  }

  /** Returns a copy that contains only the durable events. */
  SimJournalFiles copy() {
    SimJournalFiles copy = new SimJournalFiles(segmentEventsMax);
    segments.forEach(s -> copy.segments.add(new Segment(s.number(), new ArrayList<>(s.events()))));
    copy.nextNumber = nextNumber;
    return copy;
  }

  /** Closes the current segment and opens a new one, as every start does. */
  void begin() {
    segments.add(new Segment(nextNumber++, new ArrayList<>()));
    segments.removeIf(s -> s.events().isEmpty() && s != segments.getLast());
  }

  void write(long seq, Bytes event) {
    unsynced.add(new Stored(seq, event));
  }

  /** Makes the oldest unsynced event durable. */
  void sync() {
    Stored stored = unsynced.remove();
    if (segments.getLast().events().size() >= segmentEventsMax) {
      begin();
    }
    segments.getLast().events().add(stored);
  }

  long bytes() {
    long bytes = 0;
    for (Segment segment : segments) {
      for (Stored stored : segment.events()) {
        bytes += stored.event().length();
      }
    }
    return bytes;
  }

  int unsynced() {
    return unsynced.size();
  }

  /** Simulates a crash that keeps the first {@code survivors} unsynced events. */
  void crash(int survivors) {
    for (int i = 0; i < survivors; i++) {
      sync();
    }
    unsynced.clear();
  }

  /** Durable events, oldest first. */
  List<Stored> events() {
    return segments.stream().flatMap(segment -> segment.events().stream()).toList();
  }

  /** Sequence number of the newest durable event, 0 for none. */
  long last() {
    for (Segment segment : segments.reversed()) {
      if (!segment.events().isEmpty()) {
        return segment.last();
      }
    }
    return 0;
  }

  /** Deletes the segments that recovery no longer needs, and returns their number. */
  int deleteNeedless(long olderVerifiedCut) {
    long newest = last();
    int before = segments.size();
    segments.removeIf(segment ->
        segment != segments.getLast()
            && JournalFold.isObsolete(segment.last(), olderVerifiedCut, newest));
    return before - segments.size();
  }

  /** Drops one event, to simulate damage. */
  void lose(long seq) {
    segments.forEach(segment -> segment.events().removeIf(stored -> stored.seq() == seq));
    segments.removeIf(segment -> segment.events().isEmpty());
  }

  /** Drops all events after {@code seq}, to simulate damage. */
  void cutBack(long seq) {
    segments.forEach(segment -> segment.events().removeIf(stored -> stored.seq() > seq));
    segments.removeIf(segment -> segment.events().isEmpty());
  }
}
