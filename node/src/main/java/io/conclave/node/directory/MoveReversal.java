package io.conclave.node.directory;

import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.disk.DataFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/**
 * Returns a directory to the state in which etcd left it. Conclave's data becomes a data directory
 * of its own, {@code member/after-move}. That directory has a temporary name until the last step,
 * and no member starts meanwhile.
 */
public final class MoveReversal {
  private static final String UNFINISHED = DataFile.AFTER_MOVE.fileName + ".tmp";
  private static final Set<String> STAYING =
      Set.of(
          DataFile.LOCK.fileName,
          DataFile.SNAP.fileName,
          DataFile.WAL.fileName,
          DataFile.BEFORE_MOVE.fileName,
          "lost+found");

  private final DataLayout layout;
  private final FileSteps steps;
  private final KeptEtcdFiles etcd;
  private final Path unfinished;

  public MoveReversal(DataLayout layout) {
    this(layout, FileSteps.PLAIN);
  }

  MoveReversal(DataLayout layout, FileSteps steps) {
    this.layout = layout.withNesting(false);
    this.steps = steps;
    this.etcd = new KeptEtcdFiles(layout, steps);
    this.unfinished = this.layout.member().resolve(UNFINISHED);
  }

  /** Refuses the start of a member if the reversal was interrupted. */
  void refuseUnfinished() throws StartRefused {
    if (Files.exists(unfinished)) {
      throw StartRefused.because(
          "the return to etcd's files was interrupted. This command finishes it, and keeps"
              + " Conclave's data in another directory: %s",
          layout.commandToRedo());
    }
  }

  /**
   * Runs or finishes the reversal.
   *
   * @return the new place of Conclave's data; empty if etcd's files were in their place already
   * @throws StartRefused if the member runs, or etcd's files are not kept
   */
  public Optional<DataLayout> run() throws IOException, StartRefused {
    if (!Files.exists(unfinished)) {
      if (!etcd.exist() && !Files.exists(layout.etcdDatabase())) {
        throw StartRefused.because(
            "%s has no files of etcd from before a move in place. To give etcd the current data,"
                + " run: conclavectl backup --for-etcd 3 %s --backup-dir NEW",
            layout.root(), layout.flags());
      }
      new NestedLayout(layout, steps).migrate();
      if (layout.hasMember()) {
        layout.requireNoEtcdFiles();
        if (!layout.etcdLogFiles().isEmpty()) {
          throw StartRefused.because(
              "%s has *.wal files that are not from before the move: move them away first",
              layout.etcdLog());
        }
      }
      if (!etcd.exist()) {
        return Optional.empty();
      }
    }
    FileChannel held = lock();
    try (held) {
      return Optional.of(exchange());
    }
  }

  private FileChannel lock() throws IOException, StartRefused {
    try {
      return MemberFiles.lock(DataFile.LOCK.in(layout.member()));
    } catch (StartRefused locked) {
      throw StartRefused.because("a member runs on %s: stop all members first", layout.root());
    }
  }

  private DataLayout exchange() throws IOException {
    Path target = FileSteps.unused(DataFile.AFTER_MOVE.in(layout.member()).toString());
    Optional<Path> journal = layout.separateJournal().map(wal -> wal.resolve(target.getFileName()));
    if (etcd.exist()) {
      etcd.requireComplete();
      Path member = DataFile.MEMBER.in(unfinished);
      steps.createDirectory(member);
      steps.createFile(DataFile.SNAP.in(member));
      steps.moveInto(member, FileSteps.list(layout.member()).stream().filter(this::moves).toList());
      if (journal.isPresent()) {
        steps.moveInto(journal.get(), MemberFiles.journalFiles(layout.journal()));
        steps.delete(DataFile.LOCK.in(layout.journal()));
      }
      etcd.putBack();
    }
    steps.delete(DataFile.LOCK.in(layout.member()));
    steps.rename(unfinished, target);
    return DataLayout.of(target, journal);
  }

  private boolean moves(Path entry) {
    String name = entry.getFileName().toString();
    return !STAYING.contains(name)
        && !name.startsWith(DataFile.AFTER_MOVE.fileName)
        && !layout.hasLogIn(entry);
  }
}
