package io.conclave.ctl.archive;

import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Merges small segments and deletes old files. A kill at any point leaves a valid archive. */
final class Housekeeping {
  static final String MERGE_FILE = "merge.tmp";
  private static final long MERGE_BYTES = 64 << 20;
  private static final Duration MERGE_AGE = Duration.ofMinutes(10);

  private Housekeeping() {}

  /**
   * Deletes what no moment since {@code cutoff} needs. The end of a timeline counts as current
   * until the next timeline starts, so a cluster that was wiped does not displace its last state.
   *
   * @param mayReplaceOlder judges the base that would become the oldest
   */
  static void prune(List<Listing> timelines, Instant cutoff, Predicate<Path> mayReplaceOlder)
      throws IOException {
    List<FileName> old =
        timelines.stream()
            .flatMap(files -> files.all(FileName.Kind.DB).stream())
            .takeWhile(base -> !base.time().isAfter(cutoff))
            .toList();
    while (old.size() > 1 && !mayReplaceOlder.test(timelines.getFirst().path(old.getLast()))) {
      old = old.subList(0, old.size() - 1);
    }
    for (Listing files : timelines) {
      boolean isObsolete =
          !old.isEmpty() && files.timeline().number() < old.getLast().timeline().number();
      boolean hasWork = isObsolete || !files.all(FileName.Kind.PART).isEmpty();
      for (FileName base : old) {
        if (base.timeline().equals(files.timeline()) && !base.equals(old.getLast())) {
          DurableFiles.replace(files.path(base), files.path(base.as(FileName.Kind.PART)));
          hasWork = true;
        }
      }
      if (hasWork) {
        deleteUnusable(files.refreshed());
      }
    }
  }

  /** Deletes the partial bases, and the files that precede the oldest whole one. */
  private static void deleteUnusable(Listing files) throws IOException {
    List<FileName> bases = files.all(FileName.Kind.DB);
    List<FileName> parts = files.all(FileName.Kind.PART);
    long first = bases.isEmpty() ? Long.MAX_VALUE : bases.getFirst().revision();
    for (FileName name : files.names()) {
      boolean isUnusable =
          switch (name.kind()) {
            case CHANGES, MERGED -> name.last() <= first;
            case MARK -> name.revision() < first;
            case INFO -> name.revision() < first || parts.contains(name.as(FileName.Kind.PART));
            case DB, PART -> false;
          };
      if (isUnusable) {
        Files.deleteIfExists(files.path(name));
      }
    }
    DurableFiles.forceDirectory(files.directory());
    for (FileName part : parts) {
      Files.deleteIfExists(files.path(part));
    }
  }

  /** Deletes the segments and marks that other files have replaced before {@code cutoff}. */
  static void deleteReplaced(Listing files, Instant cutoff) throws IOException {
    FileName containing = null;
    FileName mark = null;
    for (FileName name : files.names()) {
      if (name.kind() == FileName.Kind.MARK) {
        if (mark != null && !name.time().isAfter(cutoff)) {
          Files.deleteIfExists(files.path(mark));
        }
        mark = name;
      } else if (name.kind().isSegment()) {
        if (containing == null || name.last() > containing.last()) {
          containing = name;
        } else if (!writtenAt(files.path(containing)).isAfter(cutoff)) {
          Files.deleteIfExists(files.path(name));
        }
      }
    }
  }

  /** Merges the oldest run of new segments that is large or old enough, if there is one. */
  static void merge(Listing files, Instant now) throws IOException {
    List<FileName> run = new ArrayList<>();
    long bytes = 0;
    for (FileName name : files.segments()) {
      boolean continues = run.isEmpty() || name.revision() == run.getLast().last() + 1;
      if (name.kind() == FileName.Kind.CHANGES && continues && bytes < MERGE_BYTES) {
        run.add(name);
        bytes += Files.size(files.path(name));
      }
    }
    if (run.isEmpty()
        || (bytes < MERGE_BYTES
            && writtenAt(files.path(run.getFirst())).plus(MERGE_AGE).isAfter(now))) {
      return;
    }
    if (Files.getFileStore(files.directory()).getUsableSpace() < 2 * bytes) {
      return; // New changes need the space more.
    }
    try (var merged = new SegmentWriter(files.directory().resolve(MERGE_FILE), now)) {
      for (FileName name : run) {
        try (Segment segment = Segment.open(files.path(name))) {
          merged.copy(segment);
          if (name.equals(run.getLast())) {
            FileName all =
                FileName.segment(files.timeline(), run.getFirst().revision(), name.last());
            merged.publish(
                all.as(FileName.Kind.MERGED), segment.newestTime(), segment.completeUntil());
          }
        }
      }
    }
  }

  private static Instant writtenAt(Path file) throws IOException {
    return Files.getLastModifiedTime(file).toInstant();
  }
}
