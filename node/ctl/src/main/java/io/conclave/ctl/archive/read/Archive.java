package io.conclave.ctl.archive.read;

import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.format.TimelineId;
import io.conclave.ctl.time.LocalZone;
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
public final class Archive {

  /**
   * A state of the cluster that the archive has.
   *
   * @param caveat tells the user why this may not be the state that was meant
   */
  public record Position(Timeline timeline, long revision, Optional<String> caveat) {}

  private static final int OTHERS_SHOWN = 10;
  private static final int REVISIONS_COMPARED = 16;

  private final boolean isChosen;
  private final List<Listing> all;
  private final List<Timeline> timelines;

  private Archive(List<Listing> all, List<Timeline> timelines, boolean isChosen) {
    this.isChosen = isChosen;
    this.all = all;
    this.timelines = List.copyOf(timelines);
  }

  /** Reads unencrypted files in place. */
  public static Archive open(Path directory) throws IOException {
    return open(new LocalFiles(directory));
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
    return new Archive(all, byAge(timelines), choice.isPresent());
  }

  /**
   * Sorts timelines by their ends. Whatever the clocks said, a timeline stays after its ancestors,
   * and an end in the future does not count.
   */
  private static List<Timeline> byAge(List<Timeline> byNumber) {
    Map<TimelineId, Instant> ends = new HashMap<>();
    for (Timeline timeline : byNumber) {
      Instant end = timeline.endsInFuture() ? Instant.MIN : timeline.namedEndOf(timeline.last());
      for (var earlier : ends.entrySet()) {
        if (earlier.getKey().number() < timeline.number()
            && earlier.getValue().isAfter(end)
            && timeline.ancestors().contains(earlier.getKey())) {
          end = earlier.getValue();
        }
      }
      ends.put(timeline.id(), end);
    }
    return byNumber.stream()
        .sorted(Comparator.comparing(each -> ends.getOrDefault(each.id(), Instant.MIN)))
        .toList();
  }

  public static IOException empty(ArchiveFiles files) {
    return new IOException(
        files.location()
            + " has no snapshot of an archive: give the directory of 'conclavectl archive run'"
            + " or its copy");
  }

  /** Returns at least one timeline, oldest first. */
  public List<Timeline> timelines() {
    return timelines;
  }

  /** Returns the highest revision of all timelines, including those that were not chosen. */
  public long highestRevision() {
    return all.stream().mapToLong(files -> files.holdings().last()).max().orElseThrow();
  }

  /** Returns a line for each lost snapshot, lost run of revisions and emptied file. */
  List<String> losses() {
    return all.stream().flatMap(files -> files.losses().stream()).toList();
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
        "Timeline %s of cluster %s is used, because %s."
            .formatted(chosen.id(), chosen.cluster(), timelines.size() == 1 ? only : reason));
    timelines.reversed().stream()
        .filter(other -> !other.equals(chosen))
        .limit(OTHERS_SHOWN)
        .forEach(other -> lines.add("  " + offer(other, times) + "."));
    if (timelines.size() > OTHERS_SHOWN + 1) {
      lines.add("  'archive status' lists the older timelines.");
    }
    return lines;
  }

  private static String offer(Timeline one, Function<Instant, String> times) {
    String until = times.apply(one.namedEndOf(one.last()));
    return "--timeline %s selects the revisions %d to %d, from %s to %s"
        .formatted(one.id(), one.first(), one.last(), times.apply(one.start()), until);
  }

  public Timeline newest() {
    return timelines.getLast();
  }

  /** Returns the newest timeline, unless its end is lost or another cluster ran beside it. */
  public Timeline atEnd() throws IOException {
    requireOneCluster(
        newest(), timelines.stream().filter(each -> overlap(each, newest())).toList());
    newest().requireEnd();
    for (Listing files : all) {
      if (!isChosen
          && files.all(FileName.Kind.DB).isEmpty()
          && files.all(FileName.Kind.PART).isEmpty()
          && files.names().stream().anyMatch(name -> name.time().isAfter(newest().end()))) {
        throw new DamagedArchive(
            "the snapshot of the newest timeline %s is missing; %s"
                .formatted(files.timeline(), offer(newest(), LocalZone::format)));
      }
    }
    return newest();
  }

  private boolean overlap(Timeline one, Timeline other) {
    return one.start().isBefore(credibleEnd(other)) && other.start().isBefore(credibleEnd(one));
  }

  /** Equal settings give equal ids, so timelines that ran side by side must also agree. */
  private boolean areTwoClusters(Timeline chosen, Timeline other) {
    if (chosen.isDescribed() && other.isDescribed() && !chosen.cluster().equals(other.cluster())) {
      return true;
    }
    if (chosen.ancestors().contains(other.id()) || !overlap(chosen, other)) {
      return false;
    }
    long first = Math.max(chosen.first(), other.first());
    long last = Math.min(chosen.last(), other.last());
    Query shared = Query.all(Math.max(first, last - REVISIONS_COMPARED) + 1, last);
    try {
      return first > last
          || !chosen.cluster().equals(other.cluster())
          || MixedFiles.checksum(chosen::read, shared) != MixedFiles.checksum(other::read, shared);
    } catch (IOException unreadable) {
      return true;
    }
  }

  private void requireOneCluster(Timeline chosen, List<Timeline> having) throws IOException {
    for (Timeline other : having) {
      if (!other.equals(chosen) && areTwoClusters(chosen, other)) {
        throw new IOException(
            "two clusters have this moment, so choose one: for cluster %s, %s; for cluster %s, %s"
                .formatted(
                    chosen.cluster(),
                    offer(chosen, LocalZone::format),
                    other.cluster(),
                    offer(other, LocalZone::format)));
      }
    }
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
    requireOneCluster(
        having.getLast(),
        having.stream().filter(each -> !time.isAfter(credibleEnd(each))).toList());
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
        .filter(next -> timeline.endsInFuture() && next.follows(timeline))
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
    // A timeline under another key may begin at the revision with which a readable one ends.
    Timeline chosen =
        having.reversed().stream()
            .filter(each -> each.first() < revision || each.isDescribed())
            .findFirst()
            .orElse(having.getLast());
    requireOneCluster(chosen, having);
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
