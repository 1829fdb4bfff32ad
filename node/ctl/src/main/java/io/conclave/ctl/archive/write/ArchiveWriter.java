package io.conclave.ctl.archive.write;

import io.conclave.ctl.archive.format.BaseInfo;
import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.format.SegmentWriter;
import io.conclave.ctl.archive.format.TimelineId;
import io.conclave.ctl.archive.read.Base;
import io.conclave.ctl.archive.read.Listing;
import io.conclave.ctl.archive.read.LocalFiles;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.etcd.v3.SnapshotRecords;
import io.conclave.persistence.disk.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The only writer of an archive. A file gets its name when it is complete and synced, and never
 * changes afterwards. After a failure, call {@link #reload}. Other threads may only ask for the
 * last revision, the end, the newest base and the number of the timeline.
 */
public final class ArchiveWriter implements Closeable {
  public static final String LOCK_FILE = "lock";
  private static final String SEGMENT_FILE = "changes.tmp";
  private static final String INFO_FILE = "info.tmp";
  private static final String SNAPSHOT_FILE = "snapshot.tmp";

  private final Path directory;
  private final FileChannel lock;
  private @Nullable SegmentWriter pending;
  private Optional<Origin> origin = Optional.empty();
  private volatile Optional<Base> newestBase = Optional.empty();
  private volatile TimelineId timeline = TimelineId.NONE;
  private List<TimelineId> ancestors = List.of();
  private volatile long last;
  private long newestTime;
  private volatile Instant end = Instant.EPOCH;

  private ArchiveWriter(Path directory, FileChannel lock) {
    this.directory = directory;
    this.lock = lock;
  }

  /** Creates the directory if necessary, locks it, and removes what a killed writer has left. */
  public static ArchiveWriter open(Path directory) throws IOException {
    if (Files.exists(directory) && !Files.isDirectory(directory)) {
      throw new IOException("it is not a directory");
    }
    DurableFiles.createDirectories(directory);
    var writer = new ArchiveWriter(directory, DurableFiles.open(directory.resolve(LOCK_FILE)));
    try {
      if (!writer.tryLock()) {
        throw new IOException(
            "another 'archive run' is writing to it; give each its own directory");
      }
      writer.reload();
      for (String name : List.of(SEGMENT_FILE, INFO_FILE, SNAPSHOT_FILE, Housekeeping.MERGE_FILE)) {
        Files.deleteIfExists(directory.resolve(name));
      }
      return writer;
    } catch (IOException failed) {
      writer.close();
      throw failed;
    }
  }

  private boolean tryLock() throws IOException {
    try {
      return lock.tryLock() != null;
    } catch (OverlappingFileLockException heldInThisProcess) {
      return false;
    }
  }

  /** Drops the entries that are not committed, and continues after the newest file. */
  public void reload() throws IOException {
    discard();
    for (Listing files : Listing.of(directory)) {
      Housekeeping.deleteUnusable(files);
    }
    List<Listing> all = Listing.of(directory);
    timeline = all.isEmpty() ? TimelineId.NONE : all.getLast().timeline();
    origin = Optional.empty();
    ancestors = List.of();
    if (!all.isEmpty() && !all.getLast().all(FileName.Kind.DB).isEmpty()) {
      var newest = new Timeline(all.getLast());
      origin = newest.readInfo().map(BaseInfo::origin);
      ancestors = newest.ancestors();
      last = newest.last();
      newestBase = Optional.of(newest.bases().getLast());
      end = newest.end();
      newestTime = newest.newestTime();
    }
  }

  /** Whether the archive has no files yet. */
  public boolean isEmpty() {
    return timeline.equals(TimelineId.NONE);
  }

  public int timelineNumber() {
    return timeline.number();
  }

  public TimelineId timelineId() {
    return timeline;
  }

  public Optional<Base> newestBase() {
    return newestBase;
  }

  /** Returns the newest durable revision. */
  public long last() {
    return last;
  }

  /** Returns the time up to which every change is durable. */
  public Instant end() {
    return end;
  }

  /** Returns the latest time of a change in this timeline, in milliseconds since 1970. */
  public long newestTime() {
    return newestTime;
  }

  /** Opens a private file on the archive's disk, which disappears when it is closed. */
  public FileChannel openScratchFile() throws IOException {
    return FileChannel.open(
        Files.createTempFile(directory, "scratch", ".tmp"),
        StandardOpenOption.READ,
        StandardOpenOption.WRITE,
        StandardOpenOption.DELETE_ON_CLOSE);
  }

  /** Returns the place for a snapshot that is being downloaded. */
  public Path downloadFile() {
    return directory.resolve(SNAPSHOT_FILE);
  }

  /**
   * Returns the committed part of the current timeline.
   *
   * @throws DamagedArchive if a file is missing that a restore of its newest revision needs
   */
  public Timeline timeline() throws IOException {
    return new Timeline(restorableFiles());
  }

  private Listing restorableFiles() throws IOException {
    Listing files = new Listing(new LocalFiles(directory), timeline, List.of()).refreshed();
    List<FileName> bases = files.all(FileName.Kind.DB);
    if (bases.isEmpty()) {
      throw new DamagedArchive("the snapshot of timeline " + timeline + " is missing");
    }
    List<String> missing = files.holes(bases.getLast().revision(), last);
    if (!missing.isEmpty()) {
      throw new DamagedArchive(missing.getFirst());
    }
    return files;
  }

  /** Begins a timeline with a snapshot, which is moved into the archive. */
  public void begin(Origin source, Path snapshot, Instant time) throws IOException {
    discard();
    List<TimelineId> earlier =
        isEmpty()
            ? List.of()
            : Stream.concat(Stream.of(timeline), ancestors.stream())
                .limit(Timeline.ANCESTORS_MAX)
                .toList();
    publish(
        timeline.next(),
        earlier,
        source,
        new Base(snapshot, SnapshotRecords.revision(snapshot), time));
    reload();
  }

  /** Moves a further snapshot into the timeline. Its revision must have been committed. */
  public void addBase(Base base) throws IOException {
    publish(timeline, ancestors, origin.orElseThrow(), base);
  }

  private void publish(TimelineId id, List<TimelineId> earlier, Origin source, Base base)
      throws IOException {
    FileName name = FileName.at(FileName.Kind.INFO, id, base.revision(), base.time());
    Path part = directory.resolve(name.as(FileName.Kind.PART).text());
    Files.move(base.file(), part);
    DurableFiles.force(part);
    Path info = directory.resolve(INFO_FILE);
    try (FileChannel channel = DurableFiles.open(info)) {
      DurableFiles.writeFully(
          channel.truncate(0),
          new BaseInfo(source, BaseInfo.sha256Of(part), earlier).encode(name).asBuffer());
      channel.force(true);
    }
    DurableFiles.replace(info, directory.resolve(name.text()));
    Path file = directory.resolve(name.as(FileName.Kind.DB).text());
    DurableFiles.replace(part, file);
    newestBase = Optional.of(new Base(file, base.revision(), base.time()));
  }

  /** Appends a change. Readers see it after {@link #commit}. */
  public void add(Entry entry) throws IOException {
    segment().add(entry);
    newestTime = Math.max(newestTime, entry.change().time());
  }

  /** Reads the entries that have been added since the last commit. */
  public boolean readUncommitted(Query query, Entry.Visitor visitor) throws IOException {
    return pending == null || pending.read(query, visitor);
  }

  /**
   * Makes the added entries durable.
   *
   * @param revision every change up to this revision has been added, and no later one
   * @param completeUntil a time at which the cluster had no higher revision
   */
  public void commit(long revision, Instant completeUntil) throws IOException {
    if (revision > last) {
      FileName name = FileName.segment(timeline, last + 1, revision);
      segment().complete(name, newestTime, completeUntil.toEpochMilli());
      segment().publish(name);
      discard();
      last = revision;
    }
    // The mark extends an idle timeline, and reveals the loss of the newest segment.
    FileName mark = FileName.at(FileName.Kind.MARK, timeline, last, completeUntil);
    DurableFiles.open(directory.resolve(mark.text())).close();
    end = completeUntil;
  }

  /**
   * Deletes the files that others have replaced before a time. The newer ones stay, because a
   * program that copies the archive may have listed them.
   */
  public void deleteReplaced(Instant before) throws IOException {
    for (Listing files : Listing.of(directory)) {
      Housekeeping.deleteReplaced(files, before);
    }
  }

  /** Merges some small segments of the current timeline, if that is due. */
  public void merge(Instant now) throws IOException {
    Housekeeping.merge(restorableFiles(), now);
  }

  private SegmentWriter segment() throws IOException {
    if (pending == null) {
      pending = new SegmentWriter(directory.resolve(SEGMENT_FILE), end);
    }
    return pending;
  }

  private void discard() throws IOException {
    SegmentWriter open = pending;
    pending = null;
    if (open != null) {
      open.close();
    }
  }

  @Override
  public void close() throws IOException {
    try (lock) {
      discard();
    }
  }
}
