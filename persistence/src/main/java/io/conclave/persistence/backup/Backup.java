package io.conclave.persistence.backup;

import io.conclave.base.Bytes;
import io.conclave.base.HeapTooSmall;
import io.conclave.base.MalformedData;
import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.disk.DamagedData;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.NoSpace;
import io.conclave.persistence.journal.JournalFileCheck;
import io.conclave.persistence.journal.JournalFiles;
import io.conclave.persistence.journal.Replay;
import io.conclave.persistence.journal.SegmentReader;
import io.conclave.persistence.snapshot.InPlaceLoader;
import io.conclave.persistence.snapshot.SnapshotDirectory;
import io.conclave.persistence.snapshot.SnapshotFile;
import io.conclave.persistence.snapshot.SnapshotHandle;
import io.conclave.persistence.snapshot.SnapshotName;
import io.conclave.persistence.snapshot.SnapshotOwner;
import io.conclave.persistence.snapshot.SnapshotReader;
import io.conclave.persistence.snapshot.SnapshotWriter;
import io.conclave.raft.codec.EntryCodec;
import io.conclave.raft.core.BootstrapEntry;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalDamage;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.SnapshotMeta;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * A backup of the whole key space, with users, roles, TTLs and indexes, from which a cluster can be
 * restored. A backup is one file in the snapshot format, and belongs to no particular member.
 *
 * @param tree the saved key space
 * @param position the position of {@code tree} in the log of the source cluster
 * @param mark a fingerprint of the backup; all founders of a new cluster must start from the same
 *     one
 * @param endedCluster present if the source cluster ended with this state, so that a new cluster
 *     continues from it: the id of that cluster, or 0 if it had none. Empty for a copy of a cluster
 *     that may have issued later indexes
 * @param keepsRevisions whether it has etcd's v3 data, whose age does not matter. {@code
 *     endedCluster} is then present, and 0 for a snapshot file or a copy of a running etcd
 * @param origin the origin of the source cluster, which a restored cluster inherits
 * @param term the Raft term above which a new cluster continues; at least that of {@code position}.
 *     Founders may differ in it, because their first election exceeds the terms of a majority
 */
public record Backup(
    KeySpace tree,
    LogPosition position,
    String mark,
    Optional<Long> endedCluster,
    boolean keepsRevisions,
    ClusterOrigin origin,
    long term) {
  /**
   * The {@link SnapshotOwner#cut} that stands for {@link ClusterOrigin#servedOnlyV3}. Release 1.1.0
   * treats it like 0, whereas an unknown origin code would weaken its TLS rules.
   */
  private static final long ONLY_V3_CUT = -1;

  /**
   * Maximum number of attempts to read the files of a running member, which may change meanwhile.
   */
  private static final int ATTEMPTS = 20;

  /** Creates a backup with the term of its position. */
  public Backup(
      KeySpace tree,
      LogPosition position,
      String mark,
      Optional<Long> endedCluster,
      boolean keepsRevisions,
      ClusterOrigin origin) {
    this(tree, position, mark, endedCluster, keepsRevisions, origin, position.term());
  }

  /** Returns whether a file that begins with {@code head} is meant to be a backup. */
  public static boolean hasMagic(byte[] head) {
    int length = SnapshotFile.BEGIN - 1; // without the version
    return head.length >= length
        && SnapshotFile.magic().limit(length).equals(ByteBuffer.wrap(head, 0, length));
  }

  /**
   * Reads a backup and verifies every byte.
   *
   * @throws IOException with a message that describes what is wrong with the file
   */
  public static Backup read(Path file) throws IOException {
    return read(file, line -> {});
  }

  /** Like {@link #read(Path)}, with a line of progress every few seconds. */
  public static Backup read(Path file, Consumer<String> lines) throws IOException {
    try {
      var progress = new Progress("reading " + file, Files.size(file), lines);
      var loaded =
          InPlaceLoader.load(file, parts -> SnapshotReader.read(file, parts, progress::advanceTo));
      SnapshotFile read = loaded.file();
      LogPosition position = read.meta().position();
      String mark = "%016x%08x".formatted(position.index(), read.offer().crc32c());
      HardState end = read.owner().hardState();
      boolean isOfMember = !read.owner().installed() || read.owner().cut() > 0;
      Optional<Long> ended =
          isOfMember || end.equals(HardState.INITIAL)
              ? Optional.empty()
              : Optional.of(end.vote().value());
      boolean keepsRevisions = ended.isPresent() && end.commit() == 0;
      ClusterOrigin origin =
          ClusterOrigin.ofCode(read.meta().bootstrapHash())
              .orElse(new ClusterOrigin(keepsRevisions, true));
      if (read.owner().cut() == ONLY_V3_CUT) {
        origin = ClusterOrigin.ETCD_3_WITHOUT_V2;
      }
      return new Backup(loaded.tree(), position, mark, ended, keepsRevisions, origin);
    } catch (HeapTooSmall tooLarge) {
      throw new IOException(tooLarge.getMessage(), tooLarge);
    } catch (DamagedData damage) {
      throw new IOException(damage.finding(), damage);
    } catch (MalformedData unreadable) {
      throw new IOException("its tree can't be read: " + unreadable.getMessage(), unreadable);
    }
  }

  /**
   * Verifies the checksums of a backup without loading its tree, so it needs little memory.
   *
   * @throws IOException with a message that describes what is wrong with the file
   */
  public static void verify(Path file, Consumer<String> lines) throws IOException {
    try {
      var progress = new Progress("checking " + file, Files.size(file), lines);
      SnapshotReader.read(file, piece -> {}, progress::advanceTo);
    } catch (DamagedData damage) {
      throw new IOException(damage.finding(), damage);
    }
  }

  /**
   * Wraps a tree for {@link SnapshotWriter}.
   *
   * @param state the hard state to store with the tree. In a backup, {@link HardState#INITIAL}
   *     marks a copy; versions that know no other value treat every backup as a copy
   * @param bootstrapHash in a backup, the {@link ClusterOrigin#code}. No release reads a hash
   *     there, because a restored cluster has a new one
   */
  static SnapshotHandle handle(
      KeySpace tree, LogPosition position, HardState state, long bootstrapHash) {
    var meta = new SnapshotMeta(position, tree.membership(), bootstrapHash, tree.stamp());
    return new SnapshotHandle(
        meta, new SnapshotOwner(0, state, true), SnapshotHandle.Tree.of(tree));
  }

  /**
   * Wraps what a backup {@linkplain KeySpace#exported may contain}, with all facts of its origin.
   */
  static SnapshotHandle handle(
      KeySpace tree, LogPosition position, HardState state, ClusterOrigin origin) {
    var owner = new SnapshotOwner(origin.servedOnlyV3() ? ONLY_V3_CUT : 0, state, true);
    var meta = new SnapshotMeta(position, tree.membership(), origin.code(), tree.stamp());
    return new SnapshotHandle(
        meta, owner, pieces -> SnapshotHandle.Tree.of(tree.exported()).writeTo(pieces));
  }

  static SnapshotWriter.SpaceCheck spaceCheck(Path directory, DiskReserve reserve) {
    return bytes -> {
      if (!reserve.fits(bytes + SnapshotDirectory.MARGIN_BYTES + reserve.reserveBytes())) {
        throw new NoSpace("no space in " + directory);
      }
    };
  }

  private static void write(SnapshotHandle handle, Path target, Consumer<String> progress)
      throws IOException {
    Path directory = target.toAbsolutePath().getParent();
    SnapshotWriter.SpaceCheck space = spaceCheck(directory, DiskReserve.of(directory, 0));
    Progress written = new Progress("writing to " + directory, 0, progress);
    SnapshotWriter.SpaceCheck reporting =
        bytes -> {
          space.require(bytes);
          written.add(bytes);
        };
    SnapshotWriter.save(target, handle, reporting, Optional.empty());
  }

  /**
   * Builds a backup from a member's files without changing them; the member may be running. All log
   * entries are applied, committed or not, because each may have been acknowledged.
   *
   * @param member the {@code member} subdirectory of the data directory
   * @param journal the member's journal directory
   * @throws IOException if there is no data, or it is damaged
   */
  public static Backup ofMember(Path member, Path journal) throws IOException {
    String before = "";
    for (int attempt = 1; ; attempt++) {
      try {
        return readMember(member, journal);
      } catch (HeapTooSmall tooLarge) {
        throw new IOException(tooLarge.getMessage(), tooLarge);
      } catch (IOException | JournalDamage | MalformedData failure) {
        String problem = String.valueOf(failure.getMessage());
        if (attempt == ATTEMPTS || problem.equals(before)) { // the same error twice is permanent
          throw new IOException(
              failure instanceof DamagedData damage ? damage.finding() : problem, failure);
        }
        before = problem;
      }
    }
  }

  /**
   * Copies a member's data into a new data directory, from which a new cluster can start. The
   * member may be running.
   *
   * @param journal the journal directory, if it is outside the data directory
   * @param copy the new data directory; it must not contain a {@code member} directory yet
   * @throws IOException with a one-sentence message for the user
   */
  public static void ofDirectory(
      Path dataDirectory, Optional<Path> journal, ClusterOrigin origin, Path copy)
      throws IOException {
    Path member = DataFile.MEMBER.in(dataDirectory);
    if (Files.notExists(member)) {
      throw new IOException(dataDirectory + " is not the data directory of a member");
    }
    refuseExisting(copy);
    ofMember(member, journal.orElse(DataFile.JOURNAL.in(member)))
        .withOrigin(origin)
        .writeTo(copy, file -> {});
  }

  /** Throws if {@code copy} has a {@code member} directory with data. */
  public static void refuseExisting(Path copy) throws IOException {
    Path target = DataFile.MEMBER.in(copy);
    // A killed attempt leaves this file.
    Path unfinished = target.resolve(DataFile.BACKUP.fileName + SnapshotName.TEMPORARY);
    if (!DurableFiles.list(target).stream().allMatch(unfinished::equals)) {
      throw new IOException(target + " already exists");
    }
  }

  /**
   * Saves this backup as a new data directory, from which a new cluster can start.
   *
   * @param copy the new data directory; it must not contain a {@code member} directory yet
   * @param progress receives a line every few seconds
   * @throws IOException with a one-sentence message for the user
   */
  public void writeTo(Path copy, Consumer<String> progress) throws IOException {
    refuseExisting(copy);
    Path target = DataFile.MEMBER.in(copy);
    DurableFiles.createDirectories(target);
    try {
      write(DataFile.BACKUP.in(target), progress);
    } catch (IOException failed) {
      target.toFile().delete(); // This deletes only an empty directory.
      throw failed;
    }
  }

  private static Backup readMember(Path member, Path journal) throws IOException {
    StoredLog stored = StoredLog.read(member, journal, false);
    RecoveredState state = stored.state();
    LogPosition covered = state.snapshot().map(SnapshotMeta::position).orElse(LogPosition.ORIGIN);
    var applied = new AppliedTree(stored.tree(), covered);
    List<LogEntry> entries =
        state.entries().stream().filter(entry -> entry.index() > covered.index()).toList();
    for (int done = 0; done < entries.size(); ) {
      done += applied.apply(entries.subList(done, entries.size())).outcomes().size();
    }
    if (applied.position().equals(LogPosition.ORIGIN)) {
      throw new IOException(member + " holds no data");
    }
    return new Backup(
        applied.tree(), applied.position(), "", Optional.empty(), false, ClusterOrigin.UNRECORDED);
  }

  /** Returns this backup marked as a copy, whose source cluster may have kept running. */
  public Backup asCopy() {
    return new Backup(tree, position, mark, Optional.empty(), false, origin, term);
  }

  public Backup withTerm(long other) {
    return new Backup(tree, position, mark, endedCluster, keepsRevisions, origin, other);
  }

  public Backup withOrigin(ClusterOrigin other) {
    return new Backup(tree, position, mark, endedCluster, keepsRevisions, other, term);
  }

  /** Describes the backup: {@code 43 keys (index 57, last change 2026-01-31T12:00:00Z)}. */
  public String summary() {
    long keys = tree.storedNodes().count(node -> !node.directory());
    return "%d %s (index %d, last change %s)"
        .formatted(
            keys,
            keys == 1 ? "key" : "keys",
            tree.index(),
            Instant.ofEpochMilli(tree.stamp().wallTime()).truncatedTo(ChronoUnit.SECONDS));
  }

  /** Saves this backup. The file is synced and verified before it is renamed to {@code target}. */
  public void write(Path target, Consumer<String> progress) throws IOException {
    long commit = keepsRevisions ? 0 : position.index(); // the file has no other place for the flag
    HardState end =
        endedCluster
            .map(id -> new HardState(term, new MemberId(id), commit))
            .orElse(HardState.INITIAL);
    write(handle(tree, new LogPosition(term, position.index()), end, origin), target, progress);
  }

  /**
   * Installs this backup as the initial snapshot of one founder of a new cluster.
   *
   * @param founders the new cluster's membership; it must be the same on every founder
   * @param jump it must be the same on every founder
   * @param member the {@code member} subdirectory of the founder's data directory, without
   *     snapshots
   * @param journal the founder's journal directory, which must hold no events
   * @param progress receives a line every few seconds
   */
  public void restore(
      Membership founders, Jump jump, Path member, Path journal, Consumer<String> progress)
      throws IOException {
    if (JournalFileCheck.read(journal, SegmentReader.EventVisitor.NONE).last() > 0) {
      throw new IOException(journal + " holds the journal of another member");
    }
    Path snapshots = DataFile.SNAPSHOTS.in(member);
    KeySpace restored = tree.restoredFor(founders, jump);
    SnapshotHandle handle =
        handle(
            restored,
            position,
            new HardState(term, MemberId.NONE, position.index()),
            BootstrapEntry.hash(restored.membership()));
    if (TreeCodec.separatesValues(restored)) {
      RestoredSnapshot.write(restored, handle, snapshots, progress);
    } else {
      write(handle, SnapshotName.of(handle.meta(), handle.owner()).in(snapshots), progress);
    }
  }

  /**
   * Returns whether a stopped member has stored an entry or received a snapshot since its journal
   * began. If so, it may have helped to commit a write.
   */
  public static boolean hasAdvanced(Path journal) throws IOException {
    AtomicLong votesOnly = new AtomicLong();
    JournalFiles files =
        JournalFileCheck.read(
            journal,
            new Replay(
                1,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                (seq, event) -> {
                  if (EntryCodec.decodeEvent(Bytes.copyOf(event))
                      instanceof JournalEvent.HardStateSaved) {
                    votesOnly.incrementAndGet();
                  }
                }));
    return votesOnly.get() < files.last();
  }
}
