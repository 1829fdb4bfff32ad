package io.conclave.node.directory;

import static io.conclave.node.directory.MemberFiles.SEGMENT;
import static io.conclave.node.directory.MemberFiles.hasFormedOrJoined;
import static io.conclave.node.directory.MemberFiles.lock;
import static io.conclave.node.directory.MemberFiles.names;
import static io.conclave.node.directory.MemberFiles.readIdentity;

import io.conclave.base.Bytes;
import io.conclave.metrics.Repair;
import io.conclave.metrics.Repairs;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.UnfinishedMark;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * A member's data directory, locked for this process. Directories have mode 0700, files 0600.
 * {@link DataFile} lists them. A journal outside the data directory has its own lock.
 */
public final class DataDirectory implements AutoCloseable {
  private final DataLayout layout;
  private final Path member;
  private final Path journal;
  private final List<FileChannel> locks;
  private Optional<Identity> identity;

  /** The kind of data in a data directory. */
  public enum Content {
    /** No data that must be preserved: no member has formed or joined a cluster here. */
    NOTHING,
    /** The data of a member that has formed or joined a cluster. */
    MEMBER,
    /** A backup made by {@code conclavectl backup}; the start must specify how to restore it. */
    BACKUP,
    /** The data of an etcd 3 member, which has not been taken over yet. */
    ETCD,
    /** The data of an etcd proxy. */
    PROXY
  }

  private DataDirectory(DataLayout layout, List<FileChannel> locks)
      throws IOException, StartRefused {
    this.layout = layout;
    this.member = layout.member();
    this.journal = layout.journal();
    this.locks = locks;
    this.identity = readIdentity(member);
    if (identity.isPresent()) {
      MemberFiles.refuseAnothersJournal(journal, identity.get());
    }
  }

  /** Locates the files of the member with these settings. */
  public static DataLayout layoutOf(NodeSettings settings) {
    return DataLayout.of(settings.dataDirectory(), settings.journalDirectory());
  }

  /**
   * Determines what the data directory holds, without changing anything.
   *
   * @throws StartRefused if the path is not a readable directory, it holds data of etcd that cannot
   *     be taken over in place or an unfinished restore, or the identity is damaged
   */
  public static Content contentOf(NodeSettings settings) throws StartRefused {
    Path root = settings.dataDirectory();
    Set<String> names = names(root);
    if (names.contains(DataFile.MEMBER.fileName) && names.contains(DataFile.PROXY.fileName)) {
      throw StartRefused.because("invalid datadir. Both member and proxy directories exist.");
    }
    if (UnfinishedMark.keepsEtcdOut(root)) {
      throw unfinished(root);
    }
    Set<String> memberNames = names(DataFile.MEMBER.in(root));
    DataLayout layout = layoutOf(settings);
    new MoveReversal(layout).refuseUnfinished();
    Optional<Identity> identity = readIdentity(layout.member());
    if (layout.isNested()) {
      return hasFormedOrJoined(identity) ? Content.MEMBER : Content.ETCD;
    }
    if (!hasFormedOrJoined(identity)
        && (Files.exists(layout.etcdDatabase()) || new KeptEtcdFiles(layout).exist())) {
      MemberFiles.refuseOccupiedNames(layout);
      return Content.ETCD;
    }
    if (!hasFormedOrJoined(identity) && layout.isTakenOver()) {
      throw lostIdentity(layout);
    }
    boolean isOfEtcd2 =
        !memberNames.contains(DataFile.LOCK.fileName)
            && identity.isEmpty()
            && (memberNames.contains(DataFile.WAL.fileName)
                || Files.isDirectory(layout.etcdSnapshots()));
    boolean isOfEtcd0 = names.contains("conf") && names.contains("log");
    if (isOfEtcd2 || isOfEtcd0) {
      throw StartRefused.because(
          "%s holds data of etcd: leave it there, and start with another --data-dir and"
              + " --restore-from=%s",
          root, root);
    }
    if (names.contains(DataFile.PROXY.fileName)) {
      return Content.PROXY;
    }
    boolean isBackup = memberNames.contains(DataFile.BACKUP.fileName);
    if (!hasFormedOrJoined(identity)
        && !isBackup
        && settings.restoreFrom().isEmpty()
        && !UnfinishedMark.find(root).isEmpty()) {
      throw unfinished(root);
    }
    Path journal = settings.journalDirectory().orElse(root);
    if (names(journal).stream().anyMatch(name -> name.endsWith(".wal"))) {
      throw StartRefused.because(
          "%s holds the log of etcd: leave it there, and choose another --wal-dir", journal);
    }
    if (hasFormedOrJoined(identity)) {
      try {
        layout.requireNoEtcdFiles();
      } catch (IOException e) {
        throw StartRefused.because("%s", StartRefused.problemOf(e));
      }
      return Content.MEMBER;
    }
    return isBackup ? Content.BACKUP : Content.NOTHING;
  }

  private static StartRefused unfinished(Path root) {
    return StartRefused.because(
        "a restore or backup into %s has not finished: if it was interrupted, repeat it with the"
            + " same command (snapshot restore, backup, or the start with --restore-from). To start"
            + " without its data, delete %s",
        root,
        UnfinishedMark.find(root).stream()
            .map(Path::toString)
            .collect(Collectors.joining(" and ")));
  }

  /** Marks the directory of a member that is about to read its {@code --restore-from}. */
  public static UnfinishedMark markUnfinished(NodeSettings settings) throws StartRefused {
    try {
      return UnfinishedMark.put(settings.dataDirectory());
    } catch (IOException e) {
      throw unwritable(layoutOf(settings), e);
    }
  }

  private static StartRefused lostIdentity(DataLayout layout) {
    return StartRefused.because(
        "%s has only a part of a member's files: put a complete copy in its place, or remove this"
            + " member from the cluster and add it again with an empty data directory",
        layout.member());
  }

  /**
   * Migrates a {@link NestedLayout}, and undoes a move that was interrupted before the member had
   * an identity, so that it can begin again. A start calls this first.
   *
   * @throws StartRefused if a process uses the directory, or it cannot be changed safely
   */
  public static void prepare(DataLayout found, Consumer<String> log) throws StartRefused {
    DataLayout layout = found.withNesting(false);
    new MoveReversal(layout).refuseUnfinished();
    try {
      if (new NestedLayout(layout, FileSteps.PLAIN).migrate()) {
        log.accept("moved the data from %s to %s".formatted(found.member(), layout.member()));
      }
      var etcd = new KeptEtcdFiles(layout);
      if (etcd.exist() && !hasFormedOrJoined(readIdentity(layout.member()))) {
        try (DataDirectory directory = open(layout)) {
          if (!layout.hasMember() && Files.exists(DataFile.WITNESS.in(layout.member()))) {
            throw lostIdentity(layout); // the member has run, so etcd's data is out of date
          }
          etcd.requireComplete();
          directory.discardUnformed();
          etcd.putBack();
        }
      }
    } catch (IOException e) {
      throw StartRefused.because("%s", StartRefused.problemOf(e));
    }
  }

  /**
   * Creates the missing directories and acquires the lock.
   *
   * @throws StartRefused if another process holds the lock, the directory is not writable, the
   *     identity is damaged, or the journal is missing or belongs to another member
   */
  public static DataDirectory open(NodeSettings settings) throws StartRefused {
    return open(layoutOf(settings));
  }

  static DataDirectory open(DataLayout layout) throws StartRefused {
    Path member = layout.member();
    Path journal = layout.journal();
    List<FileChannel> locks = new ArrayList<>();
    try {
      DurableFiles.createDirectories(member);
      locks.add(lock(DataFile.LOCK.in(member)));
      try {
        DurableFiles.createDirectories(journal);
        DurableFiles.createDirectories(DataFile.SNAPSHOTS.in(member));
        if (layout.separateJournal().isPresent()) {
          locks.add(lock(DataFile.LOCK.in(journal)));
        }
        return new DataDirectory(layout, locks);
      } catch (IOException | StartRefused failure) {
        close(locks);
        throw failure;
      }
    } catch (IOException e) {
      throw unwritable(layout, e);
    }
  }

  /** Returns whether no start has created the member's directory or a part of its journal. */
  public static boolean isUnused(NodeSettings settings) throws StartRefused {
    DataLayout layout = layoutOf(settings);
    return !Files.exists(layout.member()) && names(layout.journal()).stream().noneMatch(SEGMENT);
  }

  /** Checks that {@link #open} could create the missing directories, but leaves none behind. */
  public static void requireWritable(NodeSettings settings) throws StartRefused {
    DataLayout layout = layoutOf(settings);
    try {
      for (Path directory : List.of(layout.member(), layout.journal())) {
        Files.delete(Files.createTempDirectory(nearestExisting(directory), ".conclave-probe-"));
      }
    } catch (IOException e) {
      throw unwritable(layout, e);
    }
  }

  /** Returns the directory, or else the nearest of its ancestors that exists. */
  public static Path nearestExisting(Path directory) {
    Path existing = directory.toAbsolutePath();
    while (!Files.exists(existing) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    return existing;
  }

  private static StartRefused unwritable(DataLayout layout, IOException failure) {
    return StartRefused.because(
        "cannot write to data directory %s: %s", layout.root(), StartRefused.problemOf(failure));
  }

  /**
   * Checks that no process holds the lock, so that {@link #clear} could start.
   *
   * @throws StartRefused if a process uses the directory
   */
  public static void refuseIfUsed(NodeSettings settings) throws StartRefused {
    Path member = layoutOf(settings).member();
    try {
      lock(DataFile.LOCK.in(member)).close();
    } catch (IOException e) {
      throw StartRefused.because("cannot delete %s: %s", member, StartRefused.problemOf(e));
    }
  }

  /**
   * Deletes all data of a Conclave member. The identity is deleted last, so that the remains after
   * a crash are never mistaken for an empty directory.
   *
   * @throws StartRefused if a process uses the directory, or the journal is outside it
   */
  public static void clear(NodeSettings settings) throws StartRefused {
    Path member = layoutOf(settings).member();
    if (settings.journalDirectory().isPresent()) {
      throw StartRefused.because(
          "-i does not delete a journal outside of the data directory: delete %s and %s yourself",
          member, settings.journalDirectory().get());
    }
    try {
      FileChannel held = lock(DataFile.LOCK.in(member));
      try {
        for (String name : names(member)) {
          if (!name.equals(DataFile.LOCK.fileName) && !name.equals(DataFile.IDENTITY.fileName)) {
            DurableFiles.delete(member.resolve(name));
          }
        }
        DurableFiles.forceDirectory(member);
        Files.deleteIfExists(DataFile.IDENTITY.in(member));
        DurableFiles.forceDirectory(member);
      } finally {
        held.close();
      }
    } catch (IOException e) {
      throw StartRefused.because("cannot delete %s: %s", member, StartRefused.problemOf(e));
    }
  }

  /** Returns the {@code member} subdirectory, whose content belongs to this member alone. */
  public Path member() {
    return member;
  }

  public Path journal() {
    return journal;
  }

  /**
   * Returns the stored identity; empty if {@link #write} has never been called on this directory.
   */
  public Optional<Identity> identity() {
    return identity;
  }

  /**
   * Saves the note of a move and sets etcd's files aside. The identity must follow.
   *
   * @throws IOException if etcd's files have changed since they were read
   */
  public void takeOver(MoveNote note) throws IOException {
    note.write(member);
    if (!note.etcdFiles().equals(layout.etcdFilesDigest())) {
      throw new IOException("etcd has run during the import, and must stay stopped");
    }
    new KeptEtcdFiles(layout).setAside();
  }

  /** Replaces the identity; it is durable when the method returns. */
  public void write(Identity next) throws IOException {
    MemberFiles.keepEtcdOut(layout.root());
    FileSteps.PLAIN.createDirectory(DataFile.WAL.in(member));
    if (!journal.startsWith(member)
        && identity.filter(old -> old.incarnation().equals(next.incarnation())).isEmpty()) {
      DurableFiles.write(DataFile.OWNER.in(journal), Bytes.utf8(next.incarnation()));
    }
    DurableFiles.write(DataFile.IDENTITY.in(member), Bytes.utf8(next.encode()));
    identity = Optional.of(next);
  }

  /** Ends a wait if another volume was mounted, or the files were moved, since {@link #open}. */
  public void refuseIfExchanged() throws StartRefused {
    if (!readIdentity(member).equals(identity)) {
      throw StartRefused.because("%s has changed: start the member again", member);
    }
  }

  /** Refuses a first start if a member has formed or joined a cluster here in the meantime. */
  public void refuseMember() throws StartRefused {
    if (hasFormedOrJoined(identity)) {
      throw StartRefused.because(
          "%s: another process created a member here in the meantime: start again to run that"
              + " member",
          member);
    }
  }

  /**
   * Deletes the leftovers of a start that never formed or joined a cluster, including its identity.
   *
   * @throws StartRefused if there is a journal but no identity, because it may be the only
   *     remaining data of a member; or if a member has formed or joined a cluster here since the
   *     call of {@link #contentOf}, which can be long ago
   */
  public void discardUnformed() throws IOException, StartRefused {
    refuseMember();
    List<String> segments = names(journal).stream().filter(SEGMENT).toList();
    if (identity.isEmpty() && !segments.isEmpty()) {
      throw StartRefused.because(
          "%s holds the journal of another member, but %s has none of that member's other data:"
              + " check --data-dir and --wal-dir. If that member is gone for good, move the"
              + " numbered directories out of the journal directory",
          journal, member);
    }
    for (String segment : segments) {
      DurableFiles.deleteTree(journal.resolve(segment));
    }
    Files.deleteIfExists(DataFile.OWNER.in(journal));
    DurableFiles.forceDirectory(journal);
    Files.deleteIfExists(DataFile.WITNESS.in(member));
    Files.deleteIfExists(DataFile.IDENTITY.in(member));
    DurableFiles.forceDirectory(member);
    identity = Optional.empty();
    DurableFiles.deleteTree(DataFile.SNAPSHOTS.in(member));
    DurableFiles.deleteTree(DataFile.VALUES.in(member)); // of a restore that was killed
    DurableFiles.createDirectories(DataFile.SNAPSHOTS.in(member));
  }

  /**
   * Deletes the data of a stopped member whose cluster has never committed an entry. After a crash
   * meanwhile, the directory counts as one in which no member has formed a cluster.
   */
  public void abandon() throws IOException, StartRefused {
    Identity known = identity.orElseThrow();
    write(
        new Identity(
            known.member(), known.clusterId(), known.incarnation(), known.boot(), false, false));
    for (DataFile file :
        List.of(
            DataFile.PINS,
            DataFile.STARTS,
            DataFile.ANCESTRY,
            DataFile.CONFLICTS,
            DataFile.PEER_URLS,
            DataFile.DAMAGED_KEYS)) {
      Files.deleteIfExists(file.in(member));
    }
    discardUnformed();
  }

  /**
   * Moves the member's files to a subdirectory, which is a data directory of its own that {@code
   * conclavectl backup} can read. A separate journal goes to a subdirectory of that name on its own
   * disk. This object must then be closed.
   */
  public Path setAside() throws IOException {
    Path kept =
        FileSteps.unused(
            layout.root().resolve("removed-" + identity.orElseThrow().member()).toString());
    RepairFile repairs = RepairFile.load(member, new Repairs());
    FileSteps.PLAIN.moveInto(kept, List.of(member));
    FileSteps.PLAIN.moveInto(
        FileSteps.unused(journal.resolve(kept.getFileName()).toString()),
        MemberFiles.journalFiles(journal));
    repairs.add(Repair.FILES_SET_ASIDE, kept.toString());
    return kept;
  }

  /** Releases the locks, as the end of the process also does. */
  @Override
  public void close() throws IOException {
    close(locks);
  }

  private static void close(List<FileChannel> locks) throws IOException {
    for (FileChannel lock : locks) {
      lock.close();
    }
  }
}
