package io.conclave.node.directory;

import io.conclave.base.Bytes;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.Backup;
import io.conclave.persistence.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * A member's data directory, locked for this process. Directories have mode 0700, files 0600:
 *
 * <pre>
 * DATA-DIR/member/lock         locked while the process runs
 *                 identity     the member that owns the data, see {@link Identity}
 *                 pins         the peers' known identities, see {@link PinFile}
 *                 peer-urls    the members' last known peer URLs, see {@link PeerUrls}
 *                 origin       what decides the TLS rules, see {@link OriginNote}
 *                 journal/     or --wal-dir
 *                 snapshots/
 *                 values/      the files of large values
 *                 damaged-keys the keys whose values are damaged, while there are any
 *                 witness      how far the journal was synced
 *                 takeover     if it took over etcd's directory in place, see {@link TakeoverNote}
 *                 backup.snapshot  in a backup, instead of all others
 *          fixtures/           self-signed certificates, which do not count as content
 *          discovery           where this member has registered, until its cluster has formed
 * </pre>
 *
 * <p>A journal outside the data directory has its own lock, and a file {@code owner} with the
 * incarnation that it belongs to. In a data directory of etcd 3, the paths are those of {@link
 * DataLayout}.
 */
public final class DataDirectory implements AutoCloseable {
  private static final Predicate<String> SEGMENT = Pattern.compile("\\d{10}").asMatchPredicate();
  private static final String WITNESS = "witness";
  private static final String IDENTITY = "identity";
  private static final String LOCK = DataLayout.LOCK;
  private static final String OWNER = "owner";
  private static final Collection<FileChannel> LEFT_OPEN = new ConcurrentLinkedQueue<>();
  private static final String SNAPSHOTS = "snapshots";
  private static final String VALUES = "values";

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

  private DataDirectory(Path member, Path journal, List<FileChannel> locks)
      throws IOException, StartRefused {
    this.member = member;
    this.journal = journal;
    this.locks = locks;
    this.identity = readIdentity(member);
    if (identity.isPresent()) {
      refuseAnothersJournal(identity.get());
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
   *     be taken over in place or has changed since, or the identity is damaged
   */
  public static Content contentOf(NodeSettings settings) throws StartRefused {
    Path root = settings.dataDirectory();
    Set<String> names = names(root);
    if (names.contains("member") && names.contains("proxy")) {
      throw StartRefused.because("invalid datadir. Both member and proxy directories exist.");
    }
    Set<String> memberNames = names(root.resolve("member"));
    DataLayout layout = layoutOf(settings);
    if (layout.isBesideEtcd()) {
      return contentBesideEtcd(layout);
    }
    boolean isOfEtcd2 =
        !memberNames.contains(LOCK) // only Conclave has it; --wal-dir may be member/wal
            && (memberNames.contains("wal") || memberNames.contains("snap"));
    boolean isOfEtcd0 = names.contains("conf") && names.contains("log");
    if (isOfEtcd2 || isOfEtcd0) {
      throw StartRefused.because(
          "%s holds data of etcd: leave it there, and start with another --data-dir and"
              + " --restore-from=%s",
          root, root);
    }
    if (names.contains("proxy")) {
      return Content.PROXY;
    }
    Path journal = settings.journalDirectory().orElse(root);
    if (names(journal).stream().anyMatch(name -> name.endsWith(".wal"))) {
      throw StartRefused.because(
          "%s holds the log of etcd: leave it there, and choose another --wal-dir", journal);
    }
    Optional<Identity> identity = readIdentity(root.resolve("member"));
    if (hasFormedOrJoined(identity)) {
      try {
        layout.requireNoEtcdFiles();
      } catch (IOException e) {
        throw StartRefused.because("%s", StartRefused.problemOf(e));
      }
      return Content.MEMBER;
    }
    return memberNames.contains(Backup.FILE) ? Content.BACKUP : Content.NOTHING;
  }

  private static Content contentBesideEtcd(DataLayout layout) throws StartRefused {
    if (!hasFormedOrJoined(readIdentity(layout.member()))) {
      return Content.ETCD;
    }
    try {
      layout.requireEtcdUnchanged();
      return Content.MEMBER;
    } catch (IOException e) {
      throw StartRefused.because("%s", StartRefused.problemOf(e));
    }
  }

  private static boolean hasFormedOrJoined(Optional<Identity> identity) {
    return identity.filter(known -> known.formed() || known.joined()).isPresent();
  }

  /**
   * Creates the missing directories and acquires the lock.
   *
   * @throws StartRefused if another process holds the lock, the directory is not writable, the
   *     identity is damaged, or the journal is missing or belongs to another member
   */
  public static DataDirectory open(NodeSettings settings) throws StartRefused {
    Path root = settings.dataDirectory();
    DataLayout layout = layoutOf(settings);
    Path member = layout.member();
    Path journal = layout.journal();
    List<FileChannel> locks = new ArrayList<>();
    try {
      DurableFiles.createDirectories(member);
      locks.add(lock(member.resolve(LOCK)));
      try {
        DurableFiles.createDirectories(journal);
        DurableFiles.createDirectories(member.resolve(SNAPSHOTS));
        if (layout.separateJournal().isPresent()) {
          locks.add(lock(journal.resolve(LOCK)));
        }
        return new DataDirectory(member, journal, locks);
      } catch (IOException | StartRefused failure) {
        close(locks);
        throw failure;
      }
    } catch (IOException e) {
      throw StartRefused.because(
          "cannot write to data directory %s: %s", root, StartRefused.problemOf(e));
    }
  }

  /**
   * Refuses a journal that is missing or belongs to another member. Deleting or continuing another
   * member's journal could lose everything that member has acknowledged.
   */
  private void refuseAnothersJournal(Identity known) throws IOException, StartRefused {
    boolean isEmpty = names(journal).stream().noneMatch(SEGMENT);
    if (isEmpty && known.formed() && known.boot() > 0) { // a restored member starts without one
      throw StartRefused.because(
          "%s holds no journal, though this member has had one: check that its disk is mounted and"
              + " --wal-dir is unchanged. If the journal is lost, restore the whole data directory,"
              + " or remove this member from the cluster and add it again with an empty one",
          journal);
    }
    if (!isEmpty && !owner().map(known.incarnation()::equals).orElse(hasFormedOrJoined(identity))) {
      throw StartRefused.because(
          "%s holds the journal of another member: check --wal-dir", journal);
    }
  }

  /**
   * Returns the incarnation that the journal belongs to, from its owner file or the identity next
   * to it. Empty if the journal was moved out of a data directory, which is possible only for a
   * member that had already formed or joined a cluster.
   */
  private Optional<String> owner() throws IOException {
    Optional<String> noted = CheckedLines.read(journal.resolve(OWNER));
    Path beside = journal.resolveSibling(IDENTITY);
    return noted.isPresent() || !Files.isRegularFile(beside)
        ? noted
        : CheckedLines.read(beside).flatMap(Identity::decode).map(Identity::incarnation);
  }

  /**
   * Checks that no process holds the lock, so that {@link #clear} could start.
   *
   * @throws StartRefused if a process uses the directory
   */
  public static void refuseIfUsed(NodeSettings settings) throws StartRefused {
    Path member = layoutOf(settings).member();
    try {
      lock(member.resolve(LOCK)).close();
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
      FileChannel held = lock(member.resolve(LOCK));
      try {
        for (String name : names(member)) {
          if (!name.equals(LOCK) && !name.equals(IDENTITY)) {
            delete(member.resolve(name));
          }
        }
        DurableFiles.forceDirectory(member);
        Files.deleteIfExists(member.resolve(IDENTITY));
        DurableFiles.forceDirectory(member);
      } finally {
        held.close();
      }
    } catch (IOException e) {
      throw StartRefused.because("cannot delete %s: %s", member, StartRefused.problemOf(e));
    }
  }

  private static void delete(Path entry) throws IOException {
    if (Files.isDirectory(entry)) {
      DurableFiles.deleteTree(entry);
    } else {
      Files.deleteIfExists(entry);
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

  /** Replaces the identity; it is durable when the method returns. */
  public void write(Identity next) throws IOException {
    if (!journal.startsWith(member)
        && identity.filter(old -> old.incarnation().equals(next.incarnation())).isEmpty()) {
      DurableFiles.write(journal.resolve(OWNER), Bytes.utf8(next.incarnation()));
    }
    replace(IDENTITY, Bytes.utf8(next.encode()));
    identity = Optional.of(next);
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
              + " empty the journal directory first",
          journal, member);
    }
    for (String segment : segments) {
      DurableFiles.deleteTree(journal.resolve(segment));
    }
    Files.deleteIfExists(journal.resolve(OWNER));
    DurableFiles.forceDirectory(journal);
    Files.deleteIfExists(member.resolve(WITNESS));
    Files.deleteIfExists(member.resolve(IDENTITY));
    DurableFiles.forceDirectory(member);
    identity = Optional.empty();
    DurableFiles.deleteTree(member.resolve(SNAPSHOTS));
    DurableFiles.deleteTree(member.resolve(VALUES)); // of a restore that was killed
    DurableFiles.createDirectories(member.resolve(SNAPSHOTS));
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
    for (String name : names(member)) {
      Path entry = member.resolve(name);
      if (!Set.of(LOCK, IDENTITY, TakeoverNote.FILE, OriginNote.FILE).contains(name)
          && !entry.equals(journal)) {
        delete(entry);
      }
    }
    discardUnformed();
  }

  /** Atomically and durably replaces a file in the {@code member} directory. */
  void replace(String name, Bytes content) throws IOException {
    DurableFiles.write(member.resolve(name), content);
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

  private static Set<String> names(Path directory) throws StartRefused {
    var names = new HashSet<String>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      entries.forEach(entry -> names.add(entry.getFileName().toString()));
      return names;
    } catch (NoSuchFileException e) {
      return names;
    } catch (AccessDeniedException e) {
      throw StartRefused.because(
          "error listing data dir: %s: %s", directory, StartRefused.problemOf(e));
    } catch (IOException e) { // the path is a file; this is etcd's message
      throw StartRefused.because("error listing data dir: %s", directory);
    }
  }

  private static FileChannel lock(Path path) throws IOException, StartRefused {
    FileChannel channel = DurableFiles.open(path);
    try {
      FileLock taken = channel.tryLock();
      if (taken != null) {
        return channel;
      }
      channel.close();
    } catch (OverlappingFileLockException e) {
      // This process already holds the lock, and closing any channel to the file would release it.
      LEFT_OPEN.add(channel);
    }
    throw StartRefused.because("open wal error: file already locked");
  }

  private static Optional<Identity> readIdentity(Path member) throws StartRefused {
    Path file = member.resolve(IDENTITY);
    Optional<String> text;
    try {
      text = CheckedLines.read(file);
    } catch (IOException e) {
      throw StartRefused.because("cannot read %s: %s", file, StartRefused.reason(e));
    }
    Optional<Identity> identity = text.flatMap(Identity::decode);
    if (text.isPresent() && identity.isEmpty()) {
      throw StartRefused.damaged(file);
    }
    return identity;
  }
}
