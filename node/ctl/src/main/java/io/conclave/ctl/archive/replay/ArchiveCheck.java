package io.conclave.ctl.archive.replay;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.format.BaseInfo;
import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Holdings;
import io.conclave.ctl.archive.format.Segment;
import io.conclave.ctl.archive.format.TimelineId;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.ArchiveFiles;
import io.conclave.ctl.archive.read.FetchedFiles;
import io.conclave.ctl.archive.read.Listing;
import io.conclave.ctl.archive.read.MixedFiles;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.etcd.v3.SnapshotRecords;
import io.conclave.persistence.backup.Progress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Finds the missing and altered files of an archive. The writer may run meanwhile. */
public final class ArchiveCheck {
  private ArchiveCheck() {}

  /** Reads the files of the chosen timeline, or else of all. Returns a line for each problem. */
  public static List<String> problems(
      ArchiveFiles source, Optional<String> choice, Consumer<String> lines) throws IOException {
    List<Listing> timelines = Listing.select(Listing.of(source), choice);
    if (timelines.isEmpty()) {
      throw Archive.empty(source);
    }
    long bytes =
        timelines.stream()
            .flatMap(files -> files.names().stream())
            .mapToLong(name -> source.size(name.text()))
            .sum();
    var progress = new Progress("checking the files", bytes, lines);
    List<String> problems = new ArrayList<>();
    List<TimelineId> present = timelines.stream().map(Listing::timeline).toList();
    for (Listing files : timelines) {
      findMissing(files, problems);
      checkFiles(files, progress, problems);
      List<TimelineId> ancestors =
          files.all(FileName.Kind.DB).isEmpty() ? List.of() : new Timeline(files).ancestors();
      // Pruning removes the oldest timelines, and never one between two others.
      if (ancestors.stream().anyMatch(present::contains)
          && !present.contains(ancestors.getFirst())) {
        problems.add("all files of timeline " + ancestors.getFirst() + " are missing");
      }
      try {
        MixedFiles.refuse(files);
      } catch (DamagedArchive mixed) {
        problems.add(String.valueOf(mixed.getMessage()));
      }
    }
    return problems;
  }

  private static void checkFiles(Listing files, Progress progress, List<String> problems)
      throws IOException {
    List<FileName> names =
        files.names().stream()
            .filter(name -> name.kind() != FileName.Kind.MARK && name.kind() != FileName.Kind.PART)
            .toList();
    List<String> texts = names.stream().map(FileName::text).toList();
    for (int index = 0; index < names.size(); index++) {
      FileName name = names.get(index);
      files
          .source()
          .readAhead(
              texts.subList(index, Math.min(texts.size(), index + FetchedFiles.READ_AHEAD_MAX)));
      try {
        check(files, name, progress);

      } catch (NoSuchFileException gone) {
        // A file that has disappeared since the listing was merged or pruned.
      } catch (IOException failed) {
        if (failed instanceof DamagedArchive
            ? failed.getCause() == null
            : Files.isReadable(files.path(name))) {
          String finding = String.valueOf(failed.getMessage());
          problems.add(finding.contains(name.text()) ? finding : files.path(name) + ": " + finding);
        } else if (failed instanceof DamagedArchive || Files.exists(files.path(name))) {
          throw failed; // An outage, or a lack of keys or rights, says nothing about the files.
        }
      }
    }
  }

  private static void findMissing(Listing files, List<String> problems) {
    Holdings held = files.holdings();
    problems.addAll(held.losses(files.directory().toString()));
    for (FileName base : held.bases) {
      // A copy gets a description just after its snapshot, and the first one before any changes.
      boolean mayFollow =
          base.equals(held.bases.last())
              && (held.bases.size() > 1 || files.names().size() == 1)
              && Files.notExists(files.directory().resolve(ArchiveWriter.LOCK_FILE));
      if (!held.has(base.as(FileName.Kind.INFO)) && !mayFollow) {
        problems.add(files.path(base.as(FileName.Kind.INFO)) + " is missing");
      }
    }
  }

  private static void check(Listing files, FileName name, Progress progress) throws IOException {
    Path file = files.fetch(name);
    switch (name.kind()) {
      case DB -> {
        SnapshotRecords.verify(file);
        progress.add(Files.size(file));
        if (isReplaced(file, files, name.as(FileName.Kind.INFO))) {
          throw DamagedArchive.altered(file, "it is not the snapshot that was archived");
        }
      }
      case INFO -> BaseInfo.read(file);
      case CHANGES, MERGED -> {
        try (Segment segment = Segment.open(file)) {
          segment.forEachPart(stored -> progress.add(stored.length()));
        }
      }
      case MARK, PART -> {}
    }
  }

  private static boolean isReplaced(Path base, Listing files, FileName info) throws IOException {
    Bytes sha256 = BaseInfo.sha256Of(base);
    try {
      return !BaseInfo.read(files.fetch(info)).sha256().equals(sha256);
    } catch (IOException reportedForInfo) {
      return false;
    }
  }
}
