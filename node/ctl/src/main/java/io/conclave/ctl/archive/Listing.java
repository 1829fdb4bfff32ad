package io.conclave.ctl.archive;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The files that one timeline had at one moment, in {@link FileName#ORDER}. */
record Listing(ArchiveFiles source, TimelineId timeline, List<FileName> names) {
  Listing(Path directory, TimelineId timeline, List<FileName> names) {
    this(new LocalFiles(directory), timeline, names);
  }

  /** Lists all timelines by their numbers, which is oldest first for those of one archiver. */
  static List<Listing> of(Path directory) throws IOException {
    return of(new LocalFiles(directory));
  }

  static List<Listing> of(ArchiveFiles source) throws IOException {
    return of(source, source.list());
  }

  static List<Listing> of(ArchiveFiles source, Collection<String> entries) {
    Map<TimelineId, Listing> timelines = new TreeMap<>();
    entries.stream()
        .flatMap(entry -> FileName.parse(entry).stream())
        .sorted(FileName.ORDER)
        .forEachOrdered(
            name ->
                timelines
                    .computeIfAbsent(
                        name.timeline(), id -> new Listing(source, id, new ArrayList<>()))
                    .names
                    .add(name));
    return List.copyOf(timelines.values());
  }

  /** Returns the timeline that the user has named by its id or its number, or else all. */
  static List<Listing> select(List<Listing> all, Optional<String> choice) throws IOException {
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

  static IOException denied(AccessDeniedException denied) {
    return new IOException(
        "cannot read "
            + denied.getFile()
            + ": permission denied; run the command as the owner of the archive",
        denied);
  }

  /** Lists this timeline again. */
  Listing refreshed() throws IOException {
    return of(source).stream()
        .filter(other -> other.timeline.equals(timeline))
        .findAny()
        .orElse(new Listing(source, timeline, List.of()));
  }

  Path directory() {
    return source.directory();
  }

  Path fetch(FileName name) throws IOException {
    return source.fetch(name.text());
  }

  Path path(FileName name) {
    return directory().resolve(name.text());
  }

  List<FileName> all(FileName.Kind kind) {
    return names.stream().filter(name -> name.kind() == kind).toList();
  }

  /** Returns the segments that no other segment contains. */
  List<FileName> segments() {
    List<FileName> needed = new ArrayList<>();
    for (FileName name : names) {
      if (name.kind().isSegment() && (needed.isEmpty() || name.last() > needed.getLast().last())) {
        needed.add(name);
      }
    }
    return needed;
  }

  /**
   * Returns an error for each run of revisions from {@code first} to {@code last} without a file.
   */
  List<DamagedArchive> missing(long first, long last) {
    List<DamagedArchive> missing = new ArrayList<>();
    long next = first;
    for (FileName segment : segments()) {
      if (segment.revision() > next && next <= last) {
        missing.add(
            DamagedArchive.missingChanges(directory(), timeline, next, segment.revision() - 1));
      }
      next = Math.max(next, segment.last() + 1);
    }
    if (next <= last) {
      missing.add(DamagedArchive.missingChanges(directory(), timeline, next, last));
    }
    return missing;
  }
}
