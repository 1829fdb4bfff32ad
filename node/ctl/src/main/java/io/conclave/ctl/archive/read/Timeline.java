package io.conclave.ctl.archive.read;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.format.BaseInfo;
import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Holdings;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.format.Segment;
import io.conclave.ctl.archive.format.TimelineId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An unbroken run of one cluster's revisions: a base, every change after it, and further bases. It
 * ends where it ended when the archive was opened. Not thread-safe.
 */
public final class Timeline {
  public static final int ANCESTORS_MAX = 8;

  /** It counts as Conclave's, so that a restore applies the changes of users if there are any. */
  private static final Origin UNKNOWN =
      new Origin(true, 0, Origin.Cause.NEW_SOURCE, "the timeline's description is unreadable");

  /** The clocks of the archiver and of the cluster may differ by this much. */
  static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(10);

  private final List<Base> bases;
  private final long last;
  private Listing listing;
  private List<FileName> segments;
  private @Nullable BaseInfo info;
  private @Nullable Instant end;
  private boolean isUnmixed;

  /** Reads no file. The listing must have a base. */
  public Timeline(Listing files) {
    listing = files;
    segments = files.segments();
    bases =
        files.all(FileName.Kind.DB).stream()
            .map(name -> new Base(files.path(name), name.revision(), name.time(), files.source()))
            .toList();
    last = Math.max(bases.getLast().revision(), segments.isEmpty() ? 0 : segments.getLast().last());
  }

  /** Reads the newest intact description. Each base has one with the same origin. */
  public Optional<BaseInfo> readInfo() throws IOException {
    DamagedArchive outage = null;
    for (FileName name : listing.all(FileName.Kind.INFO).reversed()) {
      try {
        info = BaseInfo.read(listing.fetch(name));
        return Optional.of(info);
      } catch (DamagedArchive | NoSuchFileException unusable) {
        // An older one may be intact, or encrypted to another key.
        if (unusable instanceof DamagedArchive damaged && damaged.isOutage()) {
          outage = damaged;
        }
      }
    }
    if (outage != null) {
      throw outage;
    }
    return Optional.empty();
  }

  private BaseInfo info() {
    if (info == null) {
      var unknown = new BaseInfo(UNKNOWN, Bytes.EMPTY, List.of());
      try {
        info = readInfo().orElse(unknown);
      } catch (IOException unreadable) {
        info = unknown;
      }
    }
    return info;
  }

  public int number() {
    return id().number();
  }

  public TimelineId id() {
    return listing.timeline();
  }

  public List<TimelineId> ancestors() {
    if (!id().unique().isEmpty()) {
      return info().ancestors();
    }
    // Release 1.1.0 did not record them.
    return IntStream.iterate(number() - 1, each -> each > 0, each -> each - 1)
        .limit(ANCESTORS_MAX)
        .mapToObj(each -> new TimelineId(each, ""))
        .toList();
  }

  /** Whether the archiver of {@code other} began this timeline directly after that one. */
  public boolean follows(Timeline other) {
    return ancestors().indexOf(other.id()) == 0;
  }

  Listing listing() {
    return listing;
  }

  public Origin origin() {
    return info().origin();
  }

  boolean isDescribed() {
    return !origin().equals(UNKNOWN);
  }

  /** Returns the cluster's id for messages. */
  public String cluster() {
    return isDescribed() ? Long.toHexString(origin().clusterId()) : "unknown";
  }

  /** Returns at least one base, oldest first. */
  public List<Base> bases() {
    return bases;
  }

  /** Returns the revision of the oldest base. The changes begin after it. */
  public long first() {
    return bases.getFirst().revision();
  }

  public long last() {
    return last;
  }

  public Instant start() {
    return bases.getFirst().time();
  }

  /** Returns the time up to which the timeline is known to have every change. */
  public Instant end() {
    if (end == null) {
      end = endOf(last);
    }
    return end;
  }

  /** Returns the last time at which the cluster is known to have had no higher revision. */
  Instant endOf(long revision) {
    Instant named = namedEndOf(revision);
    if (listing.all(FileName.Kind.MARK).stream().anyMatch(mark -> mark.last() == revision)) {
      return named;
    }
    try (Segment segment = open(revision)) {
      long complete = segment.name().last() == revision ? segment.completeUntil() : 0;
      return Instant.ofEpochMilli(Math.max(named.toEpochMilli(), complete));
    } catch (IOException unreadable) {
      return named;
    }
  }

  /** Like {@link #endOf}, but reads no file. In a busy copy, it is up to a minute earlier. */
  Instant namedEndOf(long revision) {
    return listing.names().stream()
        .filter(name -> name.last() <= revision)
        .map(FileName::time)
        .max(Comparator.naturalOrder())
        .orElse(start());
  }

  /** Fails if a mark shows that revisions after {@link #last} were archived, but have no file. */
  public void requireEnd() throws DamagedArchive {
    List<String> holes = listing.holes(last, listing.holdings().last());
    if (!holes.isEmpty()) {
      throw new DamagedArchive(holes.getFirst() + "; copy the archive again, or give --to " + last);
    }
  }

  /** Fails if the files come from two archives. */
  public void requireUnmixed() throws IOException {
    if (!isUnmixed) {
      MixedFiles.refuse(listing);
      isUnmixed = true;
    }
  }

  /** Whether the clock has been set back since the timeline was written. */
  public boolean endsInFuture() {
    return namedEndOf(last).isAfter(Instant.now().plus(CLOCK_TOLERANCE));
  }

  /** Returns the latest time of a change in milliseconds since 1970, or 0 if it is unknown. */
  public long newestTime() throws IOException {
    try (Segment newest = open(last)) {
      return newest.newestTime();
    } catch (DamagedArchive damaged) {
      return 0;
    }
  }

  /** Returns the newest base at or below a revision, which must not be below {@link #first}. */
  public Base baseAt(long revision) {
    return bases.reversed().stream()
        .filter(base -> base.revision() <= revision)
        .findFirst()
        .orElseThrow();
  }

  /** Returns the bases up to a time that lead to a revision, oldest first; or else the nearest. */
  public List<Base> basesFor(long revision, Instant time) {
    Holdings held = listing.holdings();
    List<Base> leading =
        bases.stream()
            .filter(base -> base.revision() <= revision && revision <= held.reach(base.revision()))
            .filter(base -> !base.time().isAfter(time))
            .toList();
    return leading.isEmpty() ? List.of(baseAt(revision)) : leading;
  }

  /**
   * Visits those of the timeline's changes that the query selects.
   *
   * @return false if the visitor has ended the reading
   * @throws DamagedArchive if a file with some of the revisions is missing or altered
   */
  public boolean read(Query query, Entry.Visitor visitor) throws IOException {
    requireUnmixed();
    Query rest = query.within(first() + 1, last);
    for (int done = 0; rest.first() <= rest.last(); done++) {
      // A search that ends after a few segments fetches no others.
      readAhead(rest, Math.min(done / 2, FetchedFiles.READ_AHEAD_MAX));
      long next = rest.newestFirst() ? rest.last() : rest.first();
      try (Segment segment = open(next)) {
        FileName name = segment.name();
        if (!segment.read(rest, visitor)) {
          return false;
        }
        rest =
            rest.newestFirst()
                ? rest.within(0, name.revision() - 1)
                : rest.within(name.last() + 1, last);
      } catch (DamagedArchive damaged) {
        long before =
            listing.names().stream()
                .filter(name -> name.kind().isSegment() && name.last() < next)
                .mapToLong(FileName::last)
                .reduce(first(), Math::max);
        throw damaged.in(listing.source()::withLocation).after(before);
      }
    }
    return true;
  }

  private void readAhead(Query query, int count) {
    int step = query.newestFirst() ? -1 : 1;
    listing
        .source()
        .readAhead(
            IntStream.iterate(
                    indexOf(query.newestFirst() ? query.last() : query.first()),
                    index -> index >= 0 && index < segments.size(),
                    index -> index + step)
                .limit(count)
                .mapToObj(segments::get)
                .filter(name -> query.overlaps(name.revision(), name.last()))
                .map(FileName::text)
                .toList());
  }

  /** Opens the segment with a revision, even if the writer has merged it since the listing. */
  Segment open(long revision) throws IOException {
    try {
      return openListed(revision);
    } catch (NoSuchFileException replaced) {
      listing = listing.refreshed();
      segments = listing.segments();
      if (listing.all(FileName.Kind.DB).stream().noneMatch(base -> base.revision() < revision)) {
        throw new DamagedArchive(
            "revision %d has just been pruned from %s: choose a later moment, or raise --keep"
                .formatted(revision, listing.directory()));
      }
      return openListed(revision);
    }
  }

  private Segment openListed(long revision) throws IOException {
    FileName preferred = segmentWith(revision);
    try {
      return Segment.open(listing.fetch(preferred));
    } catch (DamagedArchive unreadable) {
      for (FileName other : listing.names()) {
        if (other.kind().isSegment()
            && other.revision() <= revision
            && revision <= other.last()
            && !other.equals(preferred)) {
          try {
            return Segment.open(listing.fetch(other));
          } catch (DamagedArchive too) {
            unreadable.addSuppressed(too);
          }
        }
      }
      throw unreadable;
    }
  }

  /** Returns the index of the first segment that ends at or after a revision. */
  private int indexOf(long revision) {
    int found =
        Collections.binarySearch(
            segments,
            FileName.segment(id(), revision, revision),
            Comparator.comparingLong(FileName::last));
    return found < 0 ? -found - 1 : found;
  }

  FileName segmentWith(long revision) throws DamagedArchive {
    int index = indexOf(revision);
    if (index == segments.size() || segments.get(index).revision() > revision) {
      long before = index == 0 ? Math.min(first(), revision - 1) : segments.get(index - 1).last();
      throw new DamagedArchive(listing.holes(before, last).getFirst());
    }
    return segments.get(index);
  }
}
