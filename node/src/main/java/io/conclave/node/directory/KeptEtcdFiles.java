package io.conclave.node.directory;

import io.conclave.etcd.EtcdImport;
import io.conclave.persistence.disk.DataFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Keeps etcd's files after a move in place, where neither etcd nor a backup script finds them:
 *
 * <pre>
 * member/before-move/        was member/snap/
 * member/wal/before-move/    has the log files; in the --wal-dir if there is one
 * </pre>
 *
 * <p>No file leaves its directory tree, because {@code member} and the log's directory can be mount
 * points. The database goes first and returns last, so etcd never starts on a part of its log, and
 * both directions can be repeated after a crash. Callers hold the directory's lock.
 */
public final class KeptEtcdFiles {
  private final DataLayout layout;
  private final FileSteps steps;
  private final Path snapshots;
  private final Path log;

  public KeptEtcdFiles(DataLayout layout) {
    this(layout, FileSteps.PLAIN);
  }

  KeptEtcdFiles(DataLayout layout, FileSteps steps) {
    this.layout = layout;
    this.steps = steps;
    this.snapshots = layout.etcdSnapshots().resolveSibling(DataFile.BEFORE_MOVE.fileName);
    this.log = DataFile.BEFORE_MOVE.in(layout.etcdLog());
  }

  public Path database() {
    return snapshots.resolve("db");
  }

  boolean exist() {
    return Files.exists(database());
  }

  /** Returns a sentence for the log that says where the files are kept. */
  public String description() {
    return "etcd's files are kept in %s and %s: delete both when you no longer need to go back"
        .formatted(snapshots, log);
  }

  /** Moves etcd's files out of their places, and makes etcd refuse the directory. */
  void setAside() throws IOException {
    if (Files.isDirectory(layout.etcdSnapshots())) {
      for (Path ofEarlierMove : List.of(snapshots, log)) {
        if (Files.exists(ofEarlierMove)) {
          steps.rename(ofEarlierMove, FileSteps.unused(ofEarlierMove + ".old"));
        }
      }
      steps.rename(layout.etcdSnapshots(), snapshots);
    }
    steps.createFile(layout.etcdSnapshots());
    steps.moveInto(log, layout.etcdLogFiles());
  }

  /** Checks that {@link #putBack} would give a directory on which etcd can run. */
  void requireComplete() throws IOException {
    if (FileSteps.list(log).isEmpty() && layout.etcdLogFiles().isEmpty()) {
      throw new IOException("etcd's log is not in " + log + ": give the --wal-dir of the move");
    }
    if (Files.isDirectory(layout.etcdSnapshots())) {
      throw new IOException(
          "etcd's database is in %s, but another one has taken its place. First run: %s"
              .formatted(snapshots, DataLayout.commandToMoveAside(layout.etcdSnapshots())));
    }
  }

  /** Undoes {@link #setAside}, however far it came. */
  void putBack() throws IOException {
    requireComplete();
    steps.moveInto(layout.etcdLog(), FileSteps.list(log));
    steps.delete(log);
    steps.delete(layout.etcdSnapshots());
    steps.rename(snapshots, layout.etcdSnapshots());
  }

  /**
   * Deletes the files if {@code snapshot restore} wrote them, because there is no etcd to go back
   * to. The cluster must have formed; until then the member may have to import them again.
   */
  public void deleteIfRestored() throws IOException {
    if (MoveNote.read(layout.member())
        .filter(note -> EtcdImport.isFreshRestore(note.position()))
        .isPresent()) {
      for (Path kept : List.of(database(), snapshots, log)) {
        steps.delete(kept);
      }
    }
  }
}
