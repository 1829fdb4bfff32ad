package io.conclave.ctl.archive;

import io.conclave.ctl.archive.store.ArchiveNames;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;

/**
 * A summary of the names in an archive or its copy. It needs no contents, because the archiver
 * cannot read an encrypted copy, and it does not keep the names of the many small files.
 */
final class Inventory {
  private final Map<TimelineId, Holdings> timelines = new TreeMap<>();

  /** The recorded retentions. There are two while one replaces the other. */
  final NavigableSet<Duration> keeps = new TreeSet<>();

  private boolean hasKeepFile;

  /** Returns the name of the empty file that records a retention. */
  static String keepName(Duration keep) {
    return "keep-" + keep.toSeconds() + "s";
  }

  void add(String text) {
    hasKeepFile |= text.equals(Pruner.KEEP_FILE);
    Matcher keep = ArchiveNames.RETENTION.matcher(text);
    if (keep.matches()) {
      keeps.add(Duration.ofSeconds(Long.parseLong(keep.group(1))));
    }
    FileName.parse(text).ifPresent(name -> of(name.timeline()).add(name));
  }

  /** Returns the recorded retention, or zero if there is nothing to keep. */
  Duration keep(Duration unrecorded) {
    if (timelines().isEmpty()) {
      return Duration.ZERO;
    }
    return keeps.isEmpty() ? unrecorded : keeps.last();
  }

  /** Whether only {@link Pruner#KEEP_FILE} states the retention, as in a copy of release 1.1.0. */
  boolean dependsOnKeepFile() {
    return hasKeepFile && keeps.isEmpty() && !timelines().isEmpty();
  }

  Holdings of(TimelineId timeline) {
    return timelines.computeIfAbsent(timeline, Holdings::new);
  }

  /** Returns the timelines that have an {@link Holdings#end}, with the lowest number first. */
  List<Holdings> timelines() {
    return timelines.values().stream().filter(held -> held.end.isPresent()).toList();
  }

  /** The files of one timeline. */
  static final class Holdings {
    private static final Comparator<FileName> BY_TIME =
        Comparator.comparing(FileName::time).thenComparingLong(FileName::revision);

    final TimelineId id;
    final NavigableSet<FileName> bases = new TreeSet<>(FileName.ORDER);
    final NavigableSet<FileName> infos = new TreeSet<>(FileName.ORDER);
    final NavigableSet<FileName> parts = new TreeSet<>(FileName.ORDER);

    /** The first and last revisions of the unbroken runs of segments. */
    private final NavigableMap<Long, Long> runs = new TreeMap<>();

    private final NavigableMap<Long, Long> merged = new TreeMap<>();
    private Optional<FileName> mark = Optional.empty();
    private Optional<FileName> end = Optional.empty();

    private Holdings(TimelineId id) {
      this.id = id;
    }

    void add(FileName name) {
      switch (name.kind()) {
        case DB -> bases.add(name);
        case INFO -> infos.add(name);
        case PART -> parts.add(name);
        case MARK -> mark = has(name) ? mark : Optional.of(name);
        case MERGED -> merged.merge(name.revision(), name.last(), Math::max);
        case CHANGES -> {}
      }
      if (name.kind().isSegment()) {
        addRun(name.revision(), name.last());
      } else if (end.isEmpty() || BY_TIME.compare(name, end.get()) > 0) {
        end = Optional.of(name.as(FileName.Kind.PART));
      }
    }

    private void addRun(long first, long last) {
      long from = first;
      long to = last;
      for (var run = runs.floorEntry(to + 1);
          run != null && run.getValue() >= from - 1;
          run = runs.floorEntry(to + 1)) {
        from = Math.min(from, run.getKey());
        to = Math.max(to, run.getValue());
        runs.remove(run.getKey());
      }
      runs.put(from, to);
    }

    /** Returns the newest moment that a name states, in the form of a partial base. */
    FileName end() {
      return end.orElseThrow();
    }

    /** Whether the file is there, or others that have the same information. */
    boolean has(FileName name) {
      return switch (name.kind()) {
        case DB, INFO, PART ->
            bases.contains(name.as(FileName.Kind.DB))
                && infos.contains(name.as(FileName.Kind.INFO));
        case CHANGES, MERGED -> contains(runs, name);
        case MARK -> mark.isPresent() && FileName.ORDER.compare(name, mark.get()) <= 0;
      };
    }

    /** Whether one merged segment has all revisions of a segment. */
    boolean hasMerged(FileName segment) {
      return contains(merged, segment);
    }

    /** Whether the file can be deleted without any loss. */
    boolean isReplaced(FileName name) {
      return switch (name.kind()) {
        case CHANGES -> hasMerged(name);
        case MARK -> has(name) && !mark.equals(Optional.of(name));
        case PART -> has(name);
        case DB, INFO, MERGED -> false;
      };
    }

    /** Returns the revision that the newest base and the segments after it reach without a hole. */
    long reach() {
      long base = bases.isEmpty() ? 0 : bases.last().revision();
      var run = runs.floorEntry(base + 1);
      return run == null ? base : Math.max(base, run.getValue());
    }

    private static boolean contains(NavigableMap<Long, Long> ranges, FileName segment) {
      var range = ranges.floorEntry(segment.revision());
      return range != null && range.getValue() >= segment.last();
    }
  }
}
