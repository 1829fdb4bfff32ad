package io.conclave.ctl.archive;

import io.conclave.ctl.archive.store.ObjectStore;
import io.conclave.ctl.time.LocalZone;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/** The timelines that a directory or a store had when it was opened. Reading takes no lock. */
public final class Archive implements Closeable {

  /**
   * A state of the cluster that the archive has.
   *
   * @param caveat tells the user why this may not be the state that was meant
   */
  public record Position(Timeline timeline, long revision, Optional<String> caveat) {}

  private static final int OTHERS_SHOWN = 10;

  private final ArchiveFiles files;
  private final boolean isChosen;
  private final long highestRevision;
  private final List<Timeline> timelines;

  private Archive(
      ArchiveFiles files, List<Timeline> timelines, boolean isChosen, long highestRevision) {
    this.isChosen = isChosen;
    this.highestRevision = highestRevision;
    this.files = files;
    this.timelines = List.copyOf(timelines);
  }

  /** Reads unencrypted files in place. Such an archive need not be closed. */
  public static Archive open(Path directory) throws IOException {
    return open(new LocalFiles(directory));
  }

  /** Reads a store. Closing the archive deletes the fetched files, and closes the store. */
  public static Archive open(ObjectStore store) throws IOException {
    var files = new FetchedFiles(store);
    try {
      return open(files);
    } catch (IOException failed) {
      files.close();
      throw failed;
    }
  }

  public static Archive open(ArchiveFiles files) throws IOException {
    return open(files, Optional.empty());
  }

  /** Opens the timeline that the user has chosen, or else all. */
  public static Archive open(ArchiveFiles files, Optional<String> choice) throws IOException {
    List<Listing> all = Listing.of(files);
    List<Timeline> timelines = new ArrayList<>();
    for (Listing listing : Listing.select(all, choice)) {
      if (!listing.all(FileName.Kind.DB).isEmpty()) {
        timelines.add(new Timeline(listing));
      }
    }
    if (timelines.isEmpty()) {
      throw empty(files);
    }
    long highest =
        all.stream()
            .flatMap(each -> each.names().stream())
            .mapToLong(FileName::last)
            .max()
            .orElseThrow();
    return new Archive(files, byAge(timelines), choice.isPresent(), highest);
  }

  /**
   * Sorts timelines by their ends. Whatever the clocks said, a timeline stays after its ancestors,
   * and an end in the future does not count.
   */
  private static List<Timeline> byAge(List<Timeline> byNumber) {
    Map<TimelineId, Instant> ends = new HashMap<>();
    for (Timeline timeline : byNumber) {
      Instant end = timeline.endsInFuture() ? Instant.MIN : timeline.end();
      for (TimelineId ancestor : timeline.ancestors()) {
        Instant earlier = ends.getOrDefault(ancestor, Instant.MIN);
        end = earlier.isAfter(end) ? earlier : end;
      }
      ends.put(timeline.id(), end);
    }
    return byNumber.stream()
        .sorted(Comparator.comparing(each -> ends.getOrDefault(each.id(), Instant.MIN)))
        .toList();
  }

  static IOException empty(ArchiveFiles files) {
    return new IOException(
        files.withLocation(files.directory().toString())
            + " has no snapshot of an archive: give the directory of 'conclavectl archive run'"
            + " or its copy");
  }

  @Override
  public void close() throws IOException {
    files.close();
  }

  /** Returns at least one timeline, oldest first. */
  public List<Timeline> timelines() {
    return timelines;
  }

  /** Returns the highest revision of all timelines, including those that were not chosen. */
  public long highestRevision() {
    return highestRevision;
  }

  /**
   * Returns lines that say why a timeline is read, and which others the user can choose.
   *
   * @param reason why it was preferred to the others
   */
  public List<String> explain(Timeline chosen, String reason, Function<Instant, String> times) {
    String only = isChosen ? "--timeline names it" : "the archive has no other";
    List<String> lines = new ArrayList<>();
    lines.add(
        "Timeline %s of cluster %x is used, because %s."
            .formatted(
                chosen.id(), chosen.origin().clusterId(), timelines.size() == 1 ? only : reason));
    timelines.reversed().stream()
        .filter(other -> !other.equals(chosen))
        .limit(OTHERS_SHOWN)
        .forEach(
            other ->
                lines.add(
                    "  --timeline %s selects the revisions %d to %d of cluster %x, from %s to %s."
                        .formatted(
                            other.id(),
                            other.first(),
                            other.last(),
                            other.origin().clusterId(),
                            times.apply(other.start()),
                            times.apply(other.end()))));
    if (timelines.size() > OTHERS_SHOWN + 1) {
      lines.add("  'archive status' lists the older timelines.");
    }
    return lines;
  }

  public Timeline newest() {
    return timelines.getLast();
  }

  /** Finds the state at a time, or fails with the nearest moments that the archive has. */
  public Position at(Instant time) throws IOException {
    List<Timeline> having =
        timelines.stream()
            .filter(each -> !time.isBefore(each.start()) && !time.isAfter(each.end()))
            .toList();
    if (having.isEmpty() || time.isAfter(credibleEnd(having.getLast()))) {
      throw outside(LocalZone.format(time), timeline -> time.isBefore(timeline.start()));
    }
    Position position = TimeLookup.find(having.getLast(), time);
    for (Timeline earlier : having) {
      if (position.timeline().follows(earlier)) {
        TimeLookup.requireOnce(position, earlier, time);
      }
    }
    return position;
  }

  /** A timeline that a wrong clock has extended into the future ended before its successor. */
  Instant credibleEnd(Timeline timeline) {
    return timelines.stream()
        .filter(next -> next.follows(timeline) && timeline.endsInFuture())
        .map(Timeline::start)
        .filter(start -> start.isAfter(timeline.start()))
        .reduce(timeline.end(), (end, start) -> start.isBefore(end) ? start : end);
  }

  /** Finds a revision in the newest timeline that has it. */
  public Position at(long revision) throws IOException {
    List<Timeline> having =
        timelines.stream()
            .filter(each -> each.first() <= revision && revision <= each.last())
            .toList();
    if (having.isEmpty()) {
      throw outside("revision " + revision, timeline -> revision < timeline.first());
    }
    Timeline chosen = having.getLast();
    String caveat =
        ("%d timelines have a revision %d; this is the one of timeline %s, which began at %s."
                + " Give a time or --timeline to select another")
            .formatted(having.size(), revision, chosen.id(), chosen.start());
    return new Position(
        chosen, revision, having.size() > 1 ? Optional.of(caveat) : Optional.empty());
  }

  private IOException outside(String moment, Predicate<Timeline> beginsLater) {
    for (int index = 0; index < timelines.size(); index++) {
      Timeline next = timelines.get(index);
      if (beginsLater.test(next)) {
        String start = "revision %d (%s)".formatted(next.first(), LocalZone.format(next.start()));
        return new IOException(
            index == 0
                ? "%s is before the start of the archive, which is %s".formatted(moment, start)
                : "%s is in a gap of the archive, because %s; the nearest states are %s and %s"
                    .formatted(
                        moment, next.origin().reason(), endOf(timelines.get(index - 1)), start));
      }
    }
    return new IOException(
        "%s is after the end of the archive, which is %s".formatted(moment, endOf(newest())));
  }

  private static String endOf(Timeline timeline) {
    return "revision %d (%s)".formatted(timeline.last(), LocalZone.format(timeline.end()));
  }
}
