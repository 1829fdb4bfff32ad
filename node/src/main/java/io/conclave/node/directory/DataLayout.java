package io.conclave.node.directory;

import io.conclave.base.Bytes;
import io.conclave.persistence.disk.DataFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Locates a member's files, and those of an etcd that has used the same directories. The live data
 * is in {@code member}, whichever program wrote it.
 *
 * @param root the value of {@code --data-dir}
 * @param walDirectory the value of {@code --wal-dir}
 * @param isNested whether the directory still has the {@link NestedLayout} of version 1.0.0
 */
public record DataLayout(Path root, Optional<Path> walDirectory, boolean isNested) {
  /** Determines the layout from the files that exist. */
  public static DataLayout of(Path root, Optional<Path> walDirectory) {
    var nested = new DataLayout(root, walDirectory, true);
    return nested.withNesting(
        !Files.exists(DataFile.LOCK.in(DataFile.MEMBER.in(root))) && nested.isTakenOver());
  }

  DataLayout withNesting(boolean nested) {
    return new DataLayout(root, walDirectory, nested);
  }

  /** Returns whether the directory has a member of Conclave. */
  public boolean hasMember() {
    return Files.exists(DataFile.IDENTITY.in(member()));
  }

  /** Returns whether the member began on a directory in etcd's format. */
  public boolean isTakenOver() {
    return Files.exists(DataFile.TAKEOVER.in(member()));
  }

  /** Returns the directory that contains {@link #member}. */
  public Path home() {
    return isNested ? DataFile.NEST.in(root) : root;
  }

  public Path member() {
    return DataFile.MEMBER.in(home());
  }

  public Path journal() {
    return separateJournal().orElse(DataFile.JOURNAL.in(member()));
  }

  /** Returns the journal's directory if {@code --wal-dir} chooses it. */
  public Optional<Path> separateJournal() {
    if (!isNested) {
      return walDirectory;
    }
    return hasLogIn(DataFile.MEMBER.in(root))
        ? Optional.empty()
        : walDirectory.map(DataFile.NEST::in);
  }

  /** Returns whether {@link #etcdLog} is {@code directory} or below it. */
  boolean hasLogIn(Path directory) {
    return etcdLog()
        .toAbsolutePath()
        .normalize()
        .startsWith(directory.toAbsolutePath().normalize());
  }

  Path etcdSnapshots() {
    return DataFile.SNAP.in(DataFile.MEMBER.in(root));
  }

  public Path etcdDatabase() {
    return etcdSnapshots().resolve("db");
  }

  public Path etcdLog() {
    return walDirectory.orElse(DataFile.WAL.in(DataFile.MEMBER.in(root)));
  }

  /** Returns etcd's log files, sorted by name. */
  public List<Path> etcdLogFiles() throws IOException {
    return FileSteps.list(etcdLog()).stream()
        .filter(file -> file.toString().endsWith(".wal"))
        .toList();
  }

  /**
   * Returns a digest of the names, sizes and modification times of etcd's database and newest log
   * file. Times are cut to seconds, which archives preserve.
   */
  public String etcdFilesDigest() throws IOException {
    List<Path> files = new ArrayList<>(List.of(etcdDatabase()));
    etcdLogFiles().reversed().stream().findFirst().ifPresent(files::add);
    var text = new StringBuilder();
    for (Path file : files) {
      long modified = Files.getLastModifiedTime(file).to(TimeUnit.SECONDS);
      text.append("%s %d %d\n".formatted(file.getFileName(), Files.size(file), modified));
    }
    return MoveNote.digest(Bytes.utf8(text.toString()));
  }

  /**
   * Checks that no database of etcd has appeared beside the data of a member.
   *
   * @throws IOException if one has, because either side may then have the newer data
   */
  void requireNoEtcdFiles() throws IOException {
    if (Files.exists(etcdDatabase())) {
      throw new IOException(
          ("%s has files of both Conclave and etcd, so a snapshot was restored into it or etcd has"
                  + " run on it. To continue with Conclave's data, run: %s. To give up Conclave's"
                  + " writes for etcd's data, start every member with an empty --data-dir and"
                  + " --restore-from=%s")
              .formatted(member(), commandToMoveAside(etcdSnapshots()), member()));
    }
  }

  /** Returns the shell command after which the next start takes etcd's files over again. */
  public String commandToRedo() {
    return "conclavectl revert-move " + flags();
  }

  /** Returns the flags that select these directories, quoted for a shell. */
  public String flags() {
    return "--data-dir "
        + quoted(root)
        + walDirectory.map(wal -> " --wal-dir " + quoted(wal)).orElse("");
  }

  static String commandToMoveAside(Path directory) {
    return "mv " + quoted(directory) + " " + quoted(FileSteps.unused(directory + ".old"));
  }

  private static String quoted(Path path) {
    String text = path.toAbsolutePath().toString();
    return text.matches("[\\w/.@%+=:,-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
