package io.conclave.node.directory;

import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Inspects, locks and guards the files of a {@link DataDirectory}. It needs none of the server's
 * classes, so {@code conclavectl} can use it too.
 */
public final class MemberFiles {
  static final Predicate<String> SEGMENT = Pattern.compile("\\d{10}").asMatchPredicate();
  private static final Collection<FileChannel> LEFT_OPEN = new ConcurrentLinkedQueue<>();

  private MemberFiles() {}

  /** Makes etcd exit on a data directory, in which it would otherwise found an empty store. */
  public static void keepEtcdOut(Path root) throws IOException {
    FileSteps.PLAIN.createFile(DataFile.SNAP.in(DataFile.MEMBER.in(root)));
  }

  static FileChannel lock(Path path) throws IOException, StartRefused {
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

  static Optional<Identity> readIdentity(Path member) throws StartRefused {
    Path file = DataFile.IDENTITY.in(member);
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

  /** Returns the identity in a {@code member} directory if it has formed or joined a cluster. */
  public static Optional<Identity> formedIdentity(Path member) throws StartRefused {
    Optional<Identity> identity = readIdentity(member);
    return hasFormedOrJoined(identity) ? identity : Optional.empty();
  }

  static boolean hasFormedOrJoined(Optional<Identity> identity) {
    return identity.filter(known -> known.formed() || known.joined()).isPresent();
  }

  /** Refuses a directory of etcd in which the operator's files have names that a member uses. */
  static void refuseOccupiedNames(DataLayout layout) throws StartRefused {
    if (Files.exists(layout.etcdDatabase()) && !Files.exists(DataFile.LOCK.in(layout.member()))) {
      for (DataFile file : List.of(DataFile.SNAPSHOTS, DataFile.VALUES)) {
        Path needed = file.in(layout.member());
        if (!names(needed).isEmpty()) {
          throw StartRefused.because(
              "%s is not a part of etcd's data, and Conclave needs that name. First run: %s",
              needed, DataLayout.commandToMoveAside(needed));
        }
      }
    }
  }

  /**
   * Refuses a journal that is missing or belongs to another member. Deleting or continuing another
   * member's journal could lose everything that member has acknowledged.
   */
  static void refuseAnothersJournal(Path journal, Identity known) throws IOException, StartRefused {
    boolean isEmpty = names(journal).stream().noneMatch(SEGMENT);
    if (isEmpty && known.formed() && known.boot() > 0) { // a restored member starts without one
      throw StartRefused.because(
          "%s holds no journal, though this member has had one: check that its disk is mounted and"
              + " --wal-dir is unchanged. If the journal is lost, remove this member from the"
              + " cluster and add it again with an empty data directory. If no other member is"
              + " left, restore a backup",
          journal);
    }
    if (!isEmpty
        && !ownerOf(journal)
            .map(known.incarnation()::equals)
            .orElse(hasFormedOrJoined(Optional.of(known)))) {
      throw StartRefused.because(
          "%s holds the journal of another member: check --wal-dir", journal);
    }
  }

  /**
   * Returns the incarnation that the journal belongs to, from its owner file or the identity next
   * to it. Empty if the journal was moved out of a data directory, which is possible only for a
   * member that had already formed or joined a cluster.
   */
  static Optional<String> ownerOf(Path journal) throws IOException {
    Optional<String> noted = CheckedLines.read(DataFile.OWNER.in(journal));
    Path beside = journal.resolveSibling(DataFile.IDENTITY.fileName);
    return noted.isPresent() || !Files.isRegularFile(beside)
        ? noted
        : CheckedLines.read(beside).flatMap(Identity::decode).map(Identity::incarnation);
  }

  /** Returns the files of a journal, without its lock and whatever shares its directory. */
  static List<Path> journalFiles(Path journal) throws IOException {
    return FileSteps.list(journal).stream()
        .filter(
            file -> SEGMENT.or(DataFile.OWNER.fileName::equals).test(file.getFileName().toString()))
        .toList();
  }

  static Set<String> names(Path directory) throws StartRefused {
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
}
