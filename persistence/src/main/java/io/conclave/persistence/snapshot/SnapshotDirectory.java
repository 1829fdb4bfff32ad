package io.conclave.persistence.snapshot;

import static io.conclave.persistence.values.Reclamation.KEPT_MIN;

import io.conclave.keyspace.state.KeySpace;
import io.conclave.metrics.Repair;
import io.conclave.metrics.Repairs;
import io.conclave.persistence.disk.DamagedData;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.NoSpace;
import io.conclave.persistence.values.Reclamation;
import io.conclave.persistence.values.SnapshotSave;
import io.conclave.persistence.values.ValueLog;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves, loads and deletes the snapshot files of a member. A file gets its final name only after it
 * has been synced and verified, so a failed save does no harm. Only one save may run at a time.
 *
 * <p>A save may use most of the disk reserve; see {@link DiskReserve#floor}. It deletes older
 * snapshots first, and fails if that does not free enough.
 */
public final class SnapshotDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotDirectory.class);

  /**
   * Space that a backup leaves free in addition to the reserve, for a segment that the journal
   * fills meanwhile. Without it, writes would be refused until the backup is over.
   */
  public static final long MARGIN_BYTES = 20 << 20;

  /** A disk with space for this many more snapshots is not tight. */
  private static final int AMPLE_SNAPSHOTS = 8;

  private final Path directory;
  private final int kept;
  private final DiskReserve reserve;

  private final ValueLog values;

  /** The files that this process has read and verified. */
  private final Map<SnapshotName, SnapshotFile> verified = new ConcurrentHashMap<>();

  /** A loaded snapshot, from which recovery starts. See {@link TreeLoader.Result}. */
  public record Loaded(SnapshotFile file, KeySpace tree, Closeable copies) {}

  /**
   * @param maxSnapshots the number of files to keep while there is space; 0 keeps all
   * @param reserve the reserve of the disk that holds {@code directory}
   */
  public SnapshotDirectory(Path directory, int maxSnapshots, DiskReserve reserve, ValueLog values) {
    this.values = values;
    this.directory = directory;
    this.reserve = reserve;
    this.kept = maxSnapshots == 0 ? Integer.MAX_VALUE : Math.max(KEPT_MIN, maxSnapshots);
  }

  /**
   * Loads the valid snapshot with the highest index among those whose cut is at most {@code
   * cutMax}. A save in progress loses its temporary file and fails, because the journal continues
   * from the snapshot loaded now and would contradict that save.
   *
   * @throws DamagedData if the newest snapshot is damaged and came from another member: falling
   *     back to an older one would silently lose entries that this member acknowledged
   * @throws IOException if such a snapshot cannot be read, which does not mean that it is damaged
   */
  public Optional<Loaded> load(long cutMax) throws IOException {
    return load(cutMax, new Repairs());
  }

  /** Like {@link #load(long)}, and counts the snapshots that it skips. */
  public Optional<Loaded> load(long cutMax, Repairs repairs) throws IOException {
    deleteTemporary(directory);
    for (SnapshotName name : names(directory).reversed()) {
      if (name.cut() > cutMax) {
        continue;
      }
      try {
        if (name.installed() && !values.deadFiles().isEmpty()) {
          reclaim(); // the copies that an earlier start has made of its values
        }
        var loaded = TreeLoader.load(values, parts -> read(name, parts));
        values.copiedInSnapshots(loaded.file().values().containedBytes());
        if (loaded.file().values().files().isEmpty()) {
          tryDeleting(this::reclaimCopies); // otherwise each start would add a copy of its values
        }
        return Optional.of(new Loaded(loaded.file(), loaded.tree(), loaded.copies()));
      } catch (NoSpace full) {
        throw full;
      } catch (IOException e) {
        if (name.installed() && !(e instanceof DamagedData)) {
          throw new IOException("Snapshot " + name + " can't be read: " + e, e);
        }
        if (name.installed()) {
          throw new DamagedData(
              "Snapshot "
                  + name
                  + " came from another member, so no older snapshot can replace it.",
              e);
        }
        String reason = e instanceof DamagedData damage ? damage.finding() : e.toString();
        LOG.atWarn()
            .addKeyValue("file", name)
            .addKeyValue("reason", reason)
            .log("snapshot is damaged, trying an older one");
        repairs.add(Repair.SKIPPED_SNAPSHOT, reason);
      }
    }
    return Optional.empty();
  }

  /**
   * Saves a snapshot, then deletes the old ones beyond the number to keep.
   *
   * @throws NoSpace if the disk has no space for the snapshot
   */
  public void save(SnapshotHandle handle) throws IOException {
    try {
      write(handle);
    } catch (IOException failed) {
      values.saveFailed();
      throw failed;
    }
    tryDeleting(this::dropOld);
    tryDeleting(() -> PartialSnapshot.deleteUpTo(handle.meta().position().index(), directory));
    tryDeleting(isTight() ? this::dropUnneeded : this::reclaim);
  }

  /** Whether the snapshots that no recovery needs take space that writes may soon lack. */
  private boolean isTight() {
    long largest =
        verified.values().stream().mapToLong(file -> file.offer().sizeBytes()).max().orElse(0);
    return reserve.usableBytes() - reserve.reserveBytes()
        < MARGIN_BYTES + AMPLE_SNAPSHOTS * largest;
  }

  private void write(SnapshotHandle handle) throws IOException {
    DurableFiles.createDirectories(directory);
    SnapshotName name = SnapshotName.of(handle.meta(), handle.owner());
    SnapshotSave ofValues = values.beginSave(handle.meta().position().index(), handle.epoch());
    SnapshotFile file =
        SnapshotWriter.save(
            name.in(directory),
            handle,
            bytes -> requireSpace(bytes + reserve.floor().reserveBytes() / 2),
            Optional.of(ofValues));
    verified.put(name, file);
    ofValues.saved();
    values.snapshotSize(file.offer().sizeBytes());
    // The length is 0 if a received snapshot has already replaced this one.
    handle.onSaved().accept(name.in(directory).toFile().length());
  }

  /** Ensures that {@code bytes} fit on the disk, deleting older snapshots if necessary. */
  void requireSpace(long bytes) throws IOException {
    for (int keep = KEPT_MIN; !reserve.fits(bytes); keep--) {
      if (keep == 0) {
        throw new NoSpace("No space for a snapshot in " + directory);
      }
      dropAllBut(keep);
    }
  }

  /**
   * Deletes the files that no recovery needs: all snapshots older than the two newest valid ones,
   * and partial downloads that are not newer than the newest valid one.
   */
  public void dropUnneeded() throws IOException {
    dropAllBut(KEPT_MIN);
  }

  /**
   * Deletes the snapshots older than the {@code keep} newest valid ones.
   *
   * @param keep a value of 1 leaves no fallback, so the remaining snapshot is verified again. Use
   *     it only to make space for the next snapshot, without which the journal would grow for ever
   */
  private void dropAllBut(int keep) throws IOException {
    List<SnapshotName> good = new ArrayList<>();
    for (SnapshotName name : names(directory).reversed()) {
      if (good.size() == keep) {
        delete(name);
      } else if (keep > 1 && verified.containsKey(name) || isValid(name)) {
        good.add(name);
      }
    }
    if (!good.isEmpty()) {
      PartialSnapshot.deleteUpTo(good.getFirst().position().index(), directory);
    }
    reclaim();
  }

  /**
   * Deletes the dead value files that no recovery needs, and before them the older snapshots that
   * refer to them. It also deletes older snapshots that contain a copy of the values.
   */
  private void reclaim() throws IOException {
    Set<Long> dead = deadOutsideDownloads();
    List<Reclamation.Snapshot<SnapshotName>> valid = new ArrayList<>();
    for (SnapshotName name : names(directory).reversed()) {
      largeValuesOf(name)
          .map(its ->
              new Reclamation.Snapshot<>(name, name.installed(), its.files(), its.containedBytes()))
          .ifPresent(valid::add);
    }
    Reclamation<SnapshotName> unneeded = Reclamation.of(dead, valid, MARGIN_BYTES);
    for (SnapshotName name : unneeded.snapshots()) {
      delete(name);
    }
    values.copiedInSnapshots(unneeded.copiedBytes());
    if (!unneeded.files().isEmpty()) {
      DurableFiles.forceDirectory(directory);
      values.delete(unneeded.files());
    }
  }

  /** Call it before the snapshots are listed, because a download may become one at any time. */
  private Set<Long> deadOutsideDownloads() throws IOException {
    Set<Long> dead = new HashSet<>(values.deadFiles());
    if (!dead.isEmpty()) {
      dead.removeAll(PartialSnapshot.valueFiles(directory));
    }
    return dead;
  }

  private interface Deletion {
    void run() throws IOException;
  }

  private static void tryDeleting(Deletion deletion) {
    try {
      deletion.run();
    } catch (IOException e) {
      LOG.atWarn().setCause(e).log("old snapshots or value files could not be deleted");
    }
  }

  /**
   * Deletes the values of abandoned downloads, and the copies that an earlier process made while it
   * loaded a snapshot. The member must have recovered, or have a snapshot to recover from.
   */
  void reclaimCopies() throws IOException {
    Set<Long> dead = deadOutsideDownloads();
    if (names(directory).isEmpty()) {
      values.delete(dead);
    } else if (!dead.isEmpty()) {
      reclaim();
    }
  }

  /**
   * Returns empty for a snapshot that is damaged or gone.
   *
   * @throws IOException if it can't be read now, so that it may refer to any value file
   */
  private Optional<SnapshotFile.LargeValues> largeValuesOf(SnapshotName name) throws IOException {
    try {
      SnapshotFile known = verified.get(name);
      return Optional.of((known != null ? known : read(name, piece -> {})).values());
    } catch (DamagedData | NoSuchFileException useless) {
      return Optional.empty();
    }
  }

  private boolean isValid(SnapshotName name) {
    try {
      read(name, piece -> {});
      return true;
    } catch (IOException unreadable) {
      return false; // the file is kept, as at startup
    }
  }

  private void delete(SnapshotName name) throws IOException {
    Files.deleteIfExists(name.in(directory));
    verified.remove(name);
  }

  /** Deletes the temporary files of interrupted saves. */
  public static void deleteTemporary(Path directory) throws IOException {
    for (Path file : DurableFiles.list(directory)) {
      String name = file.getFileName().toString();
      if (name.endsWith(SnapshotName.TEMPORARY) || name.endsWith(SnapshotName.FORMER_PARTIAL)) {
        Files.deleteIfExists(file);
      }
    }
  }

  private SnapshotFile read(SnapshotName name, SnapshotReader.Parts tree) throws IOException {
    verified.remove(name);
    Path path = name.in(directory);
    SnapshotFile file = SnapshotReader.read(path, tree);
    SnapshotName inside = SnapshotName.of(file.meta(), file.owner());
    if (!inside.equals(name)) {
      throw new DamagedData("Snapshot " + path + " is a copy of " + inside + ".");
    }
    verified.put(name, file);
    return file;
  }

  /** Deletes the files beyond the number to keep, once two of the kept ones have been verified. */
  private void dropOld() throws IOException {
    List<SnapshotName> newestFirst = names(directory).reversed();
    if (newestFirst.stream().limit(kept).filter(verified::containsKey).count() < KEPT_MIN) {
      return;
    }
    for (SnapshotName old : newestFirst.stream().skip(kept).toList()) {
      delete(old);
    }
    DurableFiles.forceDirectory(directory);
  }

  /** Returns the names of the finished snapshot files, oldest first. */
  public static List<SnapshotName> names(Path directory) throws IOException {
    return DurableFiles.list(directory).stream()
        .map(SnapshotName::of)
        .flatMap(Optional::stream)
        .sorted()
        .toList();
  }
}
