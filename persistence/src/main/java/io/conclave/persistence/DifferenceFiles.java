package io.conclave.persistence;

import io.conclave.base.Bytes;
import io.conclave.member.DifferenceRecord;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.NoSpace;
import io.conclave.persistence.disk.PersistenceSettings;
import io.conclave.persistence.snapshot.SnapshotName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Stores the {@link DifferenceRecord}: each mark is a file of its name, and the kept files are the
 * data directory {@code inspection}. Snapshots and value files are hard links. The journal is
 * copied, because its newest segment is still being written.
 */
public final class DifferenceFiles implements DifferenceRecord {
  private final PersistenceSettings settings;
  private final Path kept;
  private final Set<Mark> marks = ConcurrentHashMap.newKeySet();

  public DifferenceFiles(PersistenceSettings settings) {
    this.settings = settings;
    this.kept = DataFile.INSPECTION.in(settings.directory());
    Stream.of(Mark.values()).filter(mark -> Files.exists(fileOf(mark))).forEach(marks::add);
  }

  @Override
  public boolean has(Mark mark) {
    return marks.contains(mark);
  }

  @Override
  public synchronized void set(Mark mark, boolean isSet) throws IOException {
    if (isSet && !has(mark)) {
      DurableFiles.write(
          fileOf(mark), Bytes.utf8("See \"Members that differ\" in docs/reference/storage.md.\n"));
      marks.add(mark);
    } else if (!isSet && marks.remove(mark)) {
      Files.deleteIfExists(fileOf(mark));
    }
  }

  private Path fileOf(Mark mark) {
    return settings.directory().resolve(mark.name().toLowerCase(Locale.ROOT));
  }

  @Override
  public synchronized Path keepFiles() throws IOException {
    if (Files.exists(kept) && has(Mark.COPIED)) {
      return kept;
    }
    Path unfinished = kept.resolveSibling(kept.getFileName() + SnapshotName.TEMPORARY);
    Path snapshots = settings.path(DataFile.SNAPSHOTS);
    Path values = settings.path(DataFile.VALUES);
    DurableFiles.deleteTree(unfinished);
    // The majority's state needs space twice: as a download, and in the value files.
    long needed = 2 * (size(snapshots) + size(values)) + size(settings.journalDirectory());
    if (!DiskReserve.of(settings.directory(), 0).fits(needed + 2 * settings.diskReserveBytes())) {
      throw new NoSpace("the disk needs its free space for the majority's data");
    }
    try {
      Path member = DataFile.MEMBER.in(unfinished);
      keep(snapshots, member.resolve(snapshots.getFileName()), true);
      keep(values, member.resolve(values.getFileName()), true);
      keep(settings.journalDirectory(), DataFile.JOURNAL.in(member), false);
      DurableFiles.deleteTree(kept);
      Files.move(unfinished, kept);
      DurableFiles.forceDirectory(settings.directory());
    } finally {
      DurableFiles.deleteTree(unfinished);
    }
    return kept;
  }

  private static void keep(Path from, Path to, boolean links) throws IOException {
    try {
      if (Files.isDirectory(from)) {
        DurableFiles.createDirectories(to);
        for (Path file : DurableFiles.list(from)) {
          keep(file, to.resolve(file.getFileName()), links);
        }
        DurableFiles.forceDirectory(to);
      } else if (links) {
        Files.createLink(to, from);
      } else if (Files.size(from) > 0) { // closing an empty lock file would release its lock
        DurableFiles.force(Files.copy(from, to));
      }
    } catch (NoSuchFileException deleted) {
      // The member keeps running, and no longer needs this file.
    }
  }

  private static long size(Path path) throws IOException {
    long bytes = path.toFile().length();
    if (Files.isDirectory(path)) {
      for (Path file : DurableFiles.list(path)) {
        bytes += size(file);
      }
    }
    return bytes;
  }
}
