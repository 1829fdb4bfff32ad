package io.conclave.ctl.archive.write;

import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.SegmentWriter;
import io.conclave.ctl.archive.read.Listing;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Merges small segments and deletes replaced files. A kill at any point leaves a valid archive. */
final class Housekeeping {
  static final String MERGE_FILE = "merge.tmp";
  private static final long MERGE_BYTES = 64 << 20;
  private static final Duration MERGE_AGE = Duration.ofMinutes(10);

  private Housekeeping() {}

  /** Deletes the partial bases, if there are any, and what precedes the oldest whole one. */
  static void deleteUnusable(Listing files) throws IOException {
    List<FileName> bases = files.all(FileName.Kind.DB);
    List<FileName> parts = files.all(FileName.Kind.PART);
    if (parts.isEmpty()) {
      return;
    }
    for (FileName name : files.names()) {
      boolean isUnusable =
          bases.isEmpty()
              || name.precedes(bases.getFirst())
              || (name.kind() == FileName.Kind.INFO
                  && parts.contains(name.as(FileName.Kind.PART))
                  && !bases.contains(name.as(FileName.Kind.DB)));
      if (isUnusable && name.kind() != FileName.Kind.PART) {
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
    if (DiskReserve.usableBytes(files.directory()) < 2 * bytes) {
      return; // New changes need the space more.
    }
    try (var merged = new SegmentWriter(files.directory().resolve(MERGE_FILE), now)) {
      FileName all =
          FileName.segment(files.timeline(), run.getFirst().revision(), run.getLast().last())
              .as(FileName.Kind.MERGED);
      merged.join(run.stream().map(files::path).toList(), all);
      merged.publish(all);
    }
  }

  private static Instant writtenAt(Path file) throws IOException {
    return Files.getLastModifiedTime(file).toInstant();
  }
}
