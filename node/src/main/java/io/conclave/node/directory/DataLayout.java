package io.conclave.node.directory;

import io.conclave.base.Bytes;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Locates a member's files. In a data directory of etcd 3, they are in a subdirectory of their own,
 * so that etcd's files stay as they are:
 *
 * <pre>
 * DATA-DIR/member/snap, wal   etcd's
 *          conclave/member/   Conclave's, see {@link DataDirectory}
 * WAL-DIR/*.wal               etcd's
 *         conclave/           Conclave's journal
 * </pre>
 *
 * @param root the value of {@code --data-dir}
 * @param walDirectory the value of {@code --wal-dir}
 * @param isBesideEtcd whether the directory is or was that of an etcd 3
 */
public record DataLayout(Path root, Optional<Path> walDirectory, boolean isBesideEtcd) {
  /** The name of the lock file, which only a {@code member} directory of Conclave has. */
  static final String LOCK = "lock";

  private static final String OWN = "conclave";
  private static final String MEMBER = "member";

  /** Determines the layout from the files that exist. */
  public static DataLayout of(Path root, Optional<Path> walDirectory) {
    var beside = new DataLayout(root, walDirectory, true);
    boolean isBesideEtcd =
        !Files.exists(root.resolve(MEMBER).resolve(LOCK))
            && (Files.exists(beside.etcdDatabase()) || beside.isTakenOver());
    return new DataLayout(root, walDirectory, isBesideEtcd);
  }

  /** Returns whether Conclave has started on this directory of etcd. */
  public boolean isTakenOver() {
    return isBesideEtcd && Files.exists(member().resolve(TakeoverNote.FILE));
  }

  /** Returns the directory that contains {@link #member}. */
  public Path home() {
    return isBesideEtcd ? root.resolve(OWN) : root;
  }

  public Path member() {
    return home().resolve(MEMBER);
  }

  public Path journal() {
    return separateJournal().orElse(member().resolve("journal"));
  }

  /** Returns the journal's directory if {@code --wal-dir} chooses it. */
  public Optional<Path> separateJournal() {
    if (!isBesideEtcd) {
      return walDirectory;
    }
    Path ofEtcd = root.resolve(MEMBER).toAbsolutePath().normalize();
    return walDirectory
        .filter(wal -> !wal.toAbsolutePath().normalize().startsWith(ofEtcd))
        .map(wal -> wal.resolve(OWN));
  }

  public Path etcdDatabase() {
    return root.resolve(MEMBER).resolve("snap").resolve("db");
  }

  public Path etcdLog() {
    return walDirectory.orElse(root.resolve(MEMBER).resolve("wal"));
  }

  /** Returns etcd's log files, sorted by name. */
  public List<Path> etcdLogFiles() throws IOException {
    List<Path> files = new ArrayList<>();
    if (Files.isDirectory(etcdLog())) {
      try (DirectoryStream<Path> all = Files.newDirectoryStream(etcdLog(), "*.wal")) {
        all.forEach(files::add);
      }
    }
    files.sort(null);
    return files;
  }

  /**
   * Returns a digest of the names, sizes and modification times of etcd's database and newest log
   * file. The content would not do: a second restore of one snapshot writes the same bytes. Times
   * are cut to seconds, which archives preserve.
   */
  public String etcdFilesDigest() throws IOException {
    List<Path> files = new ArrayList<>(List.of(etcdDatabase()));
    etcdLogFiles().reversed().stream().findFirst().ifPresent(files::add);
    var text = new StringBuilder();
    for (Path file : files) {
      long modified = Files.getLastModifiedTime(file).to(TimeUnit.SECONDS);
      text.append("%s %d %d\n".formatted(file.getFileName(), Files.size(file), modified));
    }
    return TakeoverNote.digest(Bytes.utf8(text.toString()));
  }

  /**
   * Checks that etcd's files are unchanged since the takeover, unless they have been removed.
   *
   * @throws IOException if they have changed, because either side may then have the newer data
   */
  public void requireEtcdUnchanged() throws IOException {
    if (!isTakenOver() || !Files.exists(etcdDatabase())) {
      return;
    }
    String digest = etcdFilesDigest();
    if (TakeoverNote.read(member()).filter(note -> note.etcdFiles().equals(digest)).isEmpty()) {
      throw new IOException(
          ("etcd's files in %s have changed since Conclave took them over, so etcd has run on them"
                  + " or they were restored or copied. To continue with etcd's data, run on every"
                  + " member: %s. To continue with Conclave's data, run: %s")
              .formatted(root, commandToRedo(), moveAside(root.resolve(MEMBER))));
    }
  }

  /**
   * Checks that a data directory of Conclave's own has no files of etcd in {@code member}.
   *
   * @throws IOException if it has, because either side may then have the newer data
   */
  public void requireNoEtcdFiles() throws IOException {
    if (!isBesideEtcd && Files.exists(etcdDatabase())) {
      Path snap = etcdDatabase().getParent();
      throw new IOException(
          ("%s has files of both Conclave and etcd, so a snapshot was restored into it or etcd has"
                  + " run on it. To continue with etcd's data, start every member with an empty"
                  + " --data-dir and --restore-from=%s. To continue with Conclave's data, run: %s")
              .formatted(member(), member(), moveAside(snap)));
    }
  }

  /** Returns the shell command after which the next start takes etcd's files over again. */
  public String commandToRedo() {
    return moveAside(home()) + separateJournal().map(own -> " && " + moveAside(own)).orElse("");
  }

  private static String moveAside(Path directory) {
    Path free = Path.of(directory + ".old");
    for (int number = 2; Files.exists(free); number++) {
      free = Path.of(directory + ".old" + number);
    }
    return "mv " + quoted(directory) + " " + quoted(free);
  }

  private static String quoted(Path path) {
    String text = path.toAbsolutePath().toString();
    return text.matches("[\\w/.@%+=:,-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
