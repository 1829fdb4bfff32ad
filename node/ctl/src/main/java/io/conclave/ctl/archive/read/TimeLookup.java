package io.conclave.ctl.archive.read;

import io.conclave.ctl.archive.format.Block;
import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.format.Segment;
import io.conclave.ctl.time.LocalZone;
import io.conclave.ctl.time.Neighbours;
import io.conclave.keyspace.history.TimeMatch;
import io.conclave.keyspace.history.TimeMatch.Dated;
import io.conclave.net.grpc.Change;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Finds a time in a timeline, and opens a logarithmic number of its segments for that.
 *
 * <p>It bisects by the times of the changes, by their running maximum, and by the archiver's clock.
 * With correct clocks, all three lead to the same place. Otherwise the changes at these places
 * contradict each other, and the time is refused.
 */
public final class TimeLookup {
  /** Smaller differences between clocks, and shorter delays of a change, get no warning. */
  private static final long LATE_MILLIS = Duration.ofSeconds(10).toMillis();

  private final Timeline timeline;
  private final long time;
  private final TimeMatch match;

  /** A snapshot proves that all lower revisions are older than the time. */
  private final long start;

  /** The cluster had no higher revision at the time. */
  private long highest;

  private boolean fallsAfterwards;

  /** Reads one of the clocks at the end of a segment. */
  private interface Clock {
    long at(Segment segment, long lastRevision) throws IOException;
  }

  private TimeLookup(Timeline timeline, Instant time, Duration tolerance) {
    this.highest = timeline.last();
    this.timeline = timeline;
    this.time = time.toEpochMilli();
    this.match = new TimeMatch(this.time);
    this.start =
        1
            + timeline.bases().stream()
                .filter(base -> !base.time().plus(tolerance).isAfter(time))
                .mapToLong(Base::revision)
                .max()
                .orElse(timeline.first());
  }

  /** Returns the revision before the first later change, or fails if the time is ambiguous. */
  static Archive.Position find(Timeline timeline, Instant time) throws IOException {
    try {
      return new TimeLookup(timeline, time, Timeline.CLOCK_TOLERANCE).position();
    } catch (DamagedArchive unreadable) {
      // The changes before the moment's own snapshot serve only to compare the clocks.
      return new TimeLookup(timeline, time, Duration.ZERO).position();
    }
  }

  /**
   * Refuses a time at which an earlier timeline also recorded changes, before the archiver's clock
   * was set back. A clock that only jumped over the time leaves no such changes.
   */
  static void requireOnce(Archive.Position chosen, Timeline earlier, Instant time)
      throws IOException {
    Timeline later = chosen.timeline();
    if (later.origin().cause() != Origin.Cause.GAP) {
      return;
    }
    long other = find(earlier, time).revision();
    long recordedAt =
        neighbours(earlier, other)
            .before()
            .map(Change::time)
            .orElse(earlier.start().toEpochMilli());
    if (other != chosen.revision() && recordedAt > later.start().toEpochMilli()) {
      throw new IOException(
          ("%s is ambiguous, because the archiver's clock was set back. Give a revision instead: %d"
                  + " by the clock before that, or %d by the clock after it")
              .formatted(LocalZone.format(time), other, chosen.revision()));
    }
  }

  /** Returns the changes around a revision, as far as their files are intact. */
  public static Neighbours neighbours(Timeline timeline, long revision) throws IOException {
    return new Neighbours(
        revision,
        firstIntact(timeline, backward(0, revision)),
        firstIntact(timeline, forward(revision + 1)));
  }

  private Archive.Position position() throws IOException {
    var places = new TreeSet<Long>();
    places.add(bisect((segment, last) -> segment.newestTime()));
    places.add(bisect((segment, last) -> segment.completeUntil()));
    places.add(
        bisect((segment, last) ->
            first(timeline, backward(start, last)).map(Change::time).orElse(0L)));
    for (long place : places) {
      readAround(place);
    }
    Optional<String> ambiguity = match.ambiguity(TimeLookup::format);
    if (ambiguity.isPresent()) {
      throw new IOException(ambiguity.get());
    }
    return new Archive.Position(
        timeline,
        Math.min(highest, match.lowest(highest)),
        timeline.origin().isConclave() ? wrongClock() : lateness());
  }

  /** Returns the revision that begins a segment in which a clock passes the time. */
  private long bisect(Clock clock) {
    long low = start;
    for (long high = timeline.last(); low <= high; ) {
      long middle = low + (high - low) / 2;
      try (Segment segment = timeline.open(middle)) {
        FileName name = segment.name();
        if (clock.at(segment, name.last()) <= time) {
          low = name.last() + 1;
        } else {
          high = name.revision() - 1;
        }
      } catch (IOException unreadable) {
        high = middle - 1; // The search fails only if it has to read this segment.
      }
    }
    return low;
  }

  /** Adds the changes of a segment, and one more on each side. */
  private void readAround(long revision) throws IOException {
    firstIntact(timeline, backward(start, revision - 1)).ifPresent(this::add);
    if (revision > highest) {
      return;
    }
    try {
      long last = timeline.segmentWith(revision).last();
      timeline.read(
          forward(revision),
          entry -> {
            if (!entry.isWrite()) {
              return true;
            }
            add(entry.change());
            return entry.change().revision() <= last;
          });
    } catch (DamagedArchive damaged) {
      if (match.firstLater().isEmpty()) {
        highest = Math.max(revision - 1, damaged.revisionBefore().orElse(0));
        if (timeline.endOf(highest).toEpochMilli() < time) {
          throw damaged;
        }
      }
    }
  }

  private void add(Change change) {
    match.add(change.revision(), change.time());
    fallsAfterwards |=
        match
            .firstLater()
            .filter(next -> next.revision() < change.revision())
            .filter(next -> next.time() - change.time() > LATE_MILLIS)
            .isPresent();
  }

  private Optional<String> wrongClock() throws IOException {
    if (fallsAfterwards) {
      return Optional.of(
          ("The leader's clock may have been ahead at revision %d, so that change may be older than"
                  + " the given time; give a revision to be exact")
              .formatted(match.firstLater().orElseThrow().revision()));
    }
    Optional<Dated> last = match.lastEarlier();
    long notBefore = last.isPresent() ? notBefore(last.get()) : 0;
    if (notBefore <= time || notBefore - last.orElseThrow().time() <= LATE_MILLIS) {
      return Optional.empty();
    }
    return Optional.of(
        ("The clocks of the leader and the archiver differed: by the archiver's, revision %d was"
                + " made after %s; give a revision to be exact")
            .formatted(last.orElseThrow().revision(), format(notBefore)));
  }

  private Optional<String> lateness() throws IOException {
    if (match.firstLater().isEmpty()) {
      return Optional.empty();
    }
    Dated next = match.firstLater().orElseThrow();
    long notBefore = notBefore(next);
    if (next.time() - notBefore <= LATE_MILLIS) {
      return Optional.empty();
    }
    return Optional.of(
        ("etcd does not record times, and by its own clock the archive was behind from %s to %s, so"
             + " revision %d and later ones may be older than the given time; give a revision to be"
             + " exact")
            .formatted(format(notBefore), format(next.time()), next.revision()));
  }

  /** Returns a time of the archiver's clock at which a change had not been made. */
  private long notBefore(Dated change) throws IOException {
    try (Segment segment = timeline.open(change.revision())) {
      return segment.blocks().stream()
          .filter(block -> block.last() >= change.revision())
          .findFirst()
          .map(Block::notBefore)
          .orElse(change.time());
    }
  }

  private static Optional<Change> firstIntact(Timeline timeline, Query query) {
    try {
      return first(timeline, query);
    } catch (IOException unreadable) {
      return Optional.empty();
    }
  }

  private static Optional<Change> first(Timeline timeline, Query query) throws IOException {
    List<Change> found = new ArrayList<>();
    timeline.read(query, entry -> !entry.isWrite() || !found.add(entry.change()));
    return found.stream().findFirst();
  }

  private static Query forward(long first) {
    return new Query(first, Long.MAX_VALUE, key -> true, false, false).withAttributes();
  }

  private static Query backward(long first, long last) {
    return new Query(first, last, key -> true, true, false).withAttributes();
  }

  private static String format(long millis) {
    return LocalZone.format(Instant.ofEpochMilli(millis));
  }
}
