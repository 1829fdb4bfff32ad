package io.conclave.ctl.archive;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * An unbroken run of one cluster's revisions: a base, every change after it, and further bases. It
 * ends where it ended when the archive was opened. Not thread-safe.
 */
public final class Timeline {
  static final int ANCESTORS_MAX = 8;

  private static final Origin UNKNOWN =
      new Origin(false, 0, Origin.Cause.NEW_SOURCE, "the description of the timeline is damaged");

  /** The clocks of the archiver and of the cluster may differ by this much. */
  static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(10);

  /** Receives changes, and returns whether it wants more. */
  @FunctionalInterface
  public interface Visitor {
    boolean visit(Entry entry) throws IOException;
  }

  private final Origin origin;
  private final List<TimelineId> ancestors;
  private final List<Base> bases;
  private final long last;
  private Listing listing;
  private List<FileName> segments;
  private Instant end;
  private boolean isUnmixed;
  private long newestTime;

  /** The listing must have a base. */
  Timeline(Listing files) throws IOException {
    listing = files;
    segments = files.segments();
    origin = readInfo(files).map(BaseInfo::origin).orElse(UNKNOWN);
    ancestors = ancestorsOf(files);
    bases =
        files.all(FileName.Kind.DB).stream()
            .map(name -> new Base(files.path(name), name.revision(), name.time(), files.source()))
            .toList();
    last = Math.max(bases.getLast().revision(), segments.isEmpty() ? 0 : segments.getLast().last());
    end =
        files.names().stream()
            .filter(name -> name.last() <= last)
            .map(FileName::time)
            .max(Comparator.naturalOrder())
            .orElseThrow();
    if (!segments.isEmpty()) {
      try (Segment newest = open(last)) {
        newestTime = newest.newestTime();
        end = Instant.ofEpochMilli(Math.max(end.toEpochMilli(), newest.completeUntil()));
      } catch (DamagedArchive damaged) {
        // The older revisions stay readable, and a reader of this segment gets the error.
      }
    }
  }

  static List<TimelineId> ancestorsOf(Listing files) throws IOException {
    if (!files.timeline().unique().isEmpty()) {
      return readInfo(files).map(BaseInfo::ancestors).orElse(List.of());
    }
    // Release 1.1.0 did not record them.
    return IntStream.iterate(files.timeline().number() - 1, each -> each > 0, each -> each - 1)
        .limit(ANCESTORS_MAX)
        .mapToObj(each -> new TimelineId(each, ""))
        .toList();
  }

  private static Optional<BaseInfo> readInfo(Listing files) throws IOException {
    for (FileName info : files.all(FileName.Kind.INFO).reversed()) {
      try {
        return Optional.of(BaseInfo.read(files.fetch(info)));
      } catch (DamagedArchive | NoSuchFileException unusable) {
        // Each base has a copy of the origin.
      } catch (AccessDeniedException denied) {
        throw Listing.denied(denied);
      }
    }
    return Optional.empty();
  }

  public int number() {
    return id().number();
  }

  public TimelineId id() {
    return listing.timeline();
  }

  List<TimelineId> ancestors() {
    return ancestors;
  }

  /** Whether the archiver of {@code other} began this timeline directly after that one. */
  public boolean follows(Timeline other) {
    return ancestors.indexOf(other.id()) == 0;
  }

  Listing listing() {
    return listing;
  }

  public Origin origin() {
    return origin;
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
    return end;
  }

  /** Fails if a mark shows that revisions after {@link #last} were archived, but have no file. */
  public void requireEnd() throws DamagedArchive {
    long marked =
        listing.all(FileName.Kind.MARK).stream().mapToLong(FileName::revision).max().orElse(0);
    List<DamagedArchive> missing = listing.missing(last + 1, marked);
    if (!missing.isEmpty()) {
      throw new DamagedArchive(
              missing.getFirst().getMessage() + "; copy the archive again, or give --to " + last)
          .in(listing.source());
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
    return end.isAfter(Instant.now().plus(CLOCK_TOLERANCE));
  }

  long newestTime() {
    return newestTime;
  }

  /** Returns the newest base at or below a revision, which must not be below {@link #first}. */
  public Base baseAt(long revision) {
    return bases.reversed().stream()
        .filter(base -> base.revision() <= revision)
        .findFirst()
        .orElseThrow();
  }

  /**
   * Visits those of the timeline's changes that the query selects.
   *
   * @return false if the visitor has ended the reading
   * @throws DamagedArchive if a file with some of the revisions is missing or altered
   */
  public boolean read(Query query, Visitor visitor) throws IOException {
    requireUnmixed();
    Query rest = query.within(first() + 1, last);
    for (int done = 0; rest.first() <= rest.last(); done++) {
      // A search that ends after a few segments fetches no others.
      readAhead(rest, Math.min(done / 2, FetchedFiles.READ_AHEAD_MAX));
      long next = rest.newestFirst() ? rest.last() : rest.first();
      try (Segment segment = open(next)) {
        FileName name = segmentWith(next);
        if (!segment.read(rest, visitor)) {
          return false;
        }
        rest =
            rest.newestFirst()
                ? rest.within(0, name.revision() - 1)
                : rest.within(name.last() + 1, last);
      } catch (DamagedArchive damaged) {
        throw damaged
            .in(listing.source())
            .after(
                segments.stream()
                    .mapToLong(FileName::last)
                    .filter(each -> each < next)
                    .reduce(first(), Math::max));
      }
    }
    return true;
  }

  private void readAhead(Query query, int count) {
    if (listing.source() instanceof LocalFiles) {
      return;
    }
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
      return Segment.open(listing.fetch(segmentWith(revision)));
    } catch (NoSuchFileException replaced) {
      listing = listing.refreshed();
      segments = listing.segments();
      if (listing.all(FileName.Kind.DB).stream().noneMatch(base -> base.revision() < revision)) {
        throw new DamagedArchive(
            "revision %d has just been pruned from %s: choose a later moment, or raise --keep"
                .formatted(revision, listing.directory()));
      }
      return Segment.open(listing.fetch(segmentWith(revision)));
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
    long begins = index < segments.size() ? segments.get(index).revision() : last + 1;
    if (begins > revision) {
      long before = index == 0 ? first() : segments.get(index - 1).last();
      throw DamagedArchive.missingChanges(listing.directory(), id(), before + 1, begins - 1);
    }
    return segments.get(index);
  }
}
