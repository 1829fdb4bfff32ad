package io.conclave.ctl.archive.read;

import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Holdings;
import io.conclave.ctl.archive.format.TimelineId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The files that one timeline had at one moment, in {@link FileName#ORDER}. */
public record Listing(ArchiveFiles source, TimelineId timeline, List<FileName> names) {
  /** Lists all timelines by their numbers, which is oldest first for those of one archiver. */
  public static List<Listing> of(Path directory) throws IOException {
    return of(new LocalFiles(directory));
  }

  public static List<Listing> of(ArchiveFiles source) throws IOException {
    Map<TimelineId, Listing> timelines = new TreeMap<>();
    source.list().stream()
        .flatMap(entry -> FileName.parse(entry).stream())
        .sorted(FileName.ORDER)
        .forEachOrdered(name ->
            timelines
                .computeIfAbsent(name.timeline(), id -> new Listing(source, id, new ArrayList<>()))
                .names
                .add(name));
    return List.copyOf(timelines.values());
  }

  /** Returns the timeline that the user has named by its id or its number, or else all. */
  public static List<Listing> select(List<Listing> all, Optional<String> choice)
      throws IOException {
    if (choice.isEmpty() || all.isEmpty()) {
      return all;
    }
    String id = choice.get().replaceFirst("^0+", "");
    List<Listing> exact = all.stream().filter(each -> each.timeline.toString().equals(id)).toList();
    List<Listing> named =
        exact.isEmpty()
            ? all.stream().filter(each -> each.timeline.toString().startsWith(id + "_")).toList()
            : exact;
    if (named.size() != 1) {
      throw new IOException(
          "--timeline %s matches %d timelines; give one of %s"
              .formatted(choice.get(), named.size(), all.stream().map(Listing::timeline).toList()));
    }
    return named;
  }

  /** Lists this timeline again. */
  public Listing refreshed() throws IOException {
    return of(source).stream()
        .filter(other -> other.timeline.equals(timeline))
        .findAny()
        .orElse(new Listing(source, timeline, List.of()));
  }

  public Path directory() {
    return source.directory();
  }

  public Path fetch(FileName name) throws IOException {
    return source.fetch(name.text());
  }

  public Path path(FileName name) {
    return directory().resolve(name.text());
  }

  public List<FileName> all(FileName.Kind kind) {
    return names.stream().filter(name -> name.kind() == kind).toList();
  }

  /** Returns the segments that no other segment contains. */
  public List<FileName> segments() {
    List<FileName> needed = new ArrayList<>();
    for (FileName name : names) {
      if (name.kind().isSegment() && (needed.isEmpty() || name.last() > needed.getLast().last())) {
        needed.add(name);
      }
    }
    return needed;
  }

  public Holdings holdings() {
    var held = new Holdings(timeline);
    names.forEach(held::add);
    return held;
  }

  /** Returns a line for each lost snapshot, lost run of revisions and emptied file. */
  List<String> losses() {
    List<String> losses = new ArrayList<>(holdings().losses(source.location()));
    for (FileName name : names) {
      if (name.kind().hasContent() && source.isEmpty(name.text())) {
        losses.add(
            "%s/%s is empty: replace it with an intact copy, or delete it"
                .formatted(source.location(), name.text()));
      }
    }
    return losses;
  }

  /** Returns a line for each hole between two revisions. */
  public List<String> holes(long from, long to) {
    return holdings().holes(source.location(), from, to);
  }
}
