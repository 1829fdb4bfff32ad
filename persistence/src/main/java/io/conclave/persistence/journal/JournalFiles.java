package io.conclave.persistence.journal;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The content of the journal directory, after {@link JournalFileCheck} has verified it.
 *
 * @param segments the segments that have a header, in ascending order of number
 * @param unfinished a segment directory whose creation was interrupted before its header was on
 *     disk
 * @param highestNumber the highest number of any segment directory, or 0 if there is none
 */
public record JournalFiles(List<Segment> segments, Optional<Path> unfinished, long highestNumber) {
  public JournalFiles {
    segments = List.copyOf(segments);
  }

  /** Returns the segments that hold events, in ascending order. */
  List<Segment> written() {
    return segments.stream().filter(Segment::hasEvents).toList();
  }

  /** Returns the segments that were created in advance and never used, in ascending order. */
  List<Segment> unused() {
    return segments.stream().filter(segment -> !segment.hasEvents()).toList();
  }

  Optional<Segment> newest() {
    List<Segment> written = written();
    return written.isEmpty() ? Optional.empty() : Optional.of(written.getLast());
  }

  Optional<Long> journalId() {
    return segments.stream().findFirst().map(segment -> segment.header().journalId());
  }

  /** Returns the sequence number of the newest event, or 0 if there has never been one. */
  public long last() {
    return newest().map(Segment::last).orElse(0L);
  }
}
