package io.conclave.node.directory;

import static io.conclave.node.directory.DataLayout.commandToMoveAside;

import io.conclave.etcd.EtcdData;
import io.conclave.etcd.EtcdDirectory;
import io.conclave.etcd.EtcdImport;
import io.conclave.etcd.EtcdWriter;
import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.disk.DataFile;
import io.conclave.raft.core.LogPosition;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Migrates a directory that version 1.0.0 took over from etcd or from {@code snapshot restore}.
 * That version left etcd's files in {@code member}, and kept its own in {@code conclave/member} and
 * {@code WAL-DIR/conclave}.
 *
 * <p>The nested files are duplicated, and then {@code member/lock} is created. That file decides
 * which of the two copies counts, also for 1.0.0. So after a crash at any step, both versions find
 * complete data.
 */
public final class NestedLayout {
  private final DataLayout nested;
  private final DataLayout flat;
  private final FileSteps steps;

  NestedLayout(DataLayout layout, FileSteps steps) {
    this.nested = layout.withNesting(true);
    this.flat = layout.withNesting(false);
    this.steps = steps;
  }

  /** Runs or finishes the migration. Returns whether the live data has changed its place. */
  boolean migrate() throws IOException, StartRefused {
    boolean moves = isLive();
    if (moves) {
      FileChannel held = MemberFiles.lock(DataFile.LOCK.in(nested.member()));
      try (held) {
        if (isLive()) { // another process may have held the lock until now
          duplicate();
        }
      }
    }
    if (nested.isTakenOver()) {
      retire();
    }
    return moves;
  }

  private boolean isLive() {
    return DataLayout.of(flat.root(), flat.walDirectory()).isNested();
  }

  private void duplicate() throws IOException, StartRefused {
    Optional<Identity> identity = MemberFiles.readIdentity(nested.member());
    if (identity.isPresent()) {
      MemberFiles.refuseAnothersJournal(nested.journal(), identity.get());
    }
    if (MemberFiles.hasFormedOrJoined(identity)) {
      requireEtcdUnchanged(nested);
    }
    MemberFiles.refuseOccupiedNames(flat);
    Optional<String> owner = MemberFiles.ownerOf(flat.journal());
    if (owner.filter(text -> !text.isEmpty()).isPresent()
        && !owner.equals(identity.map(Identity::incarnation))) {
      throw StartRefused.because(
          "%s and %s hold the journals of different members: check --data-dir and --wal-dir",
          flat.journal(), nested.journal());
    }
    steps.createDirectory(flat.member());
    new KeptEtcdFiles(flat, steps).setAside();
    if (flat.separateJournal().isPresent()) {
      steps.createDirectory(flat.journal());
      for (Path ofEarlierAttempt : MemberFiles.journalFiles(flat.journal())) {
        steps.delete(ofEarlierAttempt);
      }
      duplicateInto(flat.journal(), MemberFiles.journalFiles(nested.journal()));
      duplicateInto(flat.member(), entriesExcept(DataFile.LOCK, DataFile.JOURNAL));
    } else {
      duplicateInto(flat.member(), entriesExcept(DataFile.LOCK));
    }
    steps.createFile(DataFile.LOCK.in(flat.member()));
  }

  private void duplicateInto(Path directory, List<Path> entries) throws IOException {
    for (Path entry : entries) {
      Path target = directory.resolve(entry.getFileName());
      steps.delete(target);
      steps.duplicate(entry, target);
    }
  }

  /** Removes the nested files, which would otherwise return when {@code member} is deleted. */
  private void retire() throws IOException {
    if (!CheckedLines.read(DataFile.IDENTITY.in(nested.member()))
        .equals(CheckedLines.read(DataFile.IDENTITY.in(flat.member())))) {
      // The live data is not their duplicate, so they may be the only copy of other data.
      steps.rename(nested.member(), FileSteps.unused(nested.member() + ".old"));
      return;
    }
    steps.delete(nested.journal());
    for (Path entry : entriesExcept(DataFile.IDENTITY, DataFile.TAKEOVER)) {
      steps.delete(entry);
    }
    steps.delete(DataFile.TAKEOVER.in(nested.member()));
    steps.delete(nested.member());
    nested.home().toFile().delete(); // fails if it is a mount point or has other files
  }

  private List<Path> entriesExcept(DataFile... files) throws IOException {
    return FileSteps.list(nested.member()).stream()
        .filter(entry -> Stream.of(files).noneMatch(file -> entry.endsWith(file.fileName)))
        .toList();
  }

  /**
   * Checks that etcd's files beside nested data are those that were taken over.
   *
   * @throws IOException if they are not, because either side may then have the newer data
   */
  public static void requireEtcdUnchanged(DataLayout layout) throws IOException {
    if (!layout.isNested() || !Files.exists(layout.etcdDatabase())) {
      return;
    }
    Optional<MoveNote> note = MoveNote.read(layout.member());
    if (note.isPresent()
        && (note.get().etcdFiles().equals(layout.etcdFilesDigest())
            || isPlainCopy(layout, note.get()))) {
      return;
    }
    throw new IOException(
        ("etcd's files in %s have changed since Conclave took them over, so etcd has run on them"
                + " or they were restored. To continue with Conclave's data, run: %s. To give up"
                + " Conclave's writes for etcd's data, run on every member: %s%s")
            .formatted(
                layout.root(),
                commandToMoveAside(layout.etcdSnapshots()),
                commandToMoveAside(layout.home()),
                layout.separateJournal().map(own -> " && " + commandToMoveAside(own)).orElse("")));
  }

  /**
   * Returns whether the whole directory was copied without its modification times, and etcd's log
   * has not grown. The log alone would not show a second restore of the same snapshot.
   */
  private static boolean isPlainCopy(DataLayout layout, MoveNote note) {
    try {
      if (Files.exists(layout.etcdSnapshots().resolve(EtcdWriter.RESTORED))
          || !hasLostItsTimes(layout)) {
        return false;
      }
      EtcdData etcd =
          EtcdDirectory.at(layout.root(), layout.walDirectory())
              .orElseThrow()
              .read(EtcdImport.options(false, Optional.of("v3"), layout.root(), line -> {}));
      LogPosition end = etcd.position();
      LogPosition taken = note.position();
      if (EtcdImport.isFreshRestore(end)) {
        return isSourceOf(note, etcd, PeerUrls.read(layout.member()).orElse(PeerUrls.NONE));
      }
      return end.term() <= taken.term() && end.index() <= taken.index();
    } catch (IOException unreadable) {
      return false; // the operator has to choose
    }
  }

  /**
   * All restores have similar logs, so only the note's token tells them apart. It also covers the
   * founders, which were the members of the restore or came from the flags.
   */
  static boolean isSourceOf(MoveNote note, EtcdData restored, PeerUrls current) {
    return EtcdImport.isFreshRestore(note.position())
        && Stream.of(
                restored.members().stream().map(EtcdData.Member::peerUrls),
                current.byMember().values().stream())
            .map(founders -> joinSorted(founders.map(urls -> joinSorted(urls.stream(), ",")), " "))
            .map(founders -> MoveNote.tokenOf(restored.fingerprint(), founders, note.options()))
            .anyMatch(note.token()::equals);
  }

  private static String joinSorted(Stream<String> texts, String separator) {
    return String.join(separator, texts.sorted().toList());
  }

  /** In the original, the note is older than the identity and than the member's last write. */
  private static boolean hasLostItsTimes(DataLayout layout) throws IOException {
    Path member = layout.member();
    FileTime noted = Files.getLastModifiedTime(DataFile.TAKEOVER.in(member));
    return noted.compareTo(Files.getLastModifiedTime(DataFile.IDENTITY.in(member))) >= 0
        || noted.toMillis() > Backup.ofMember(member, layout.journal()).tree().stamp().wallTime();
  }
}
