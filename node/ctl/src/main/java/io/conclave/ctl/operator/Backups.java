package io.conclave.ctl.operator;

import io.conclave.client.ClusterClient.Request;
import io.conclave.client.Exchange;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Cluster.ErrorFormat;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Option;
import io.conclave.etcd.EtcdDirectory;
import io.conclave.etcd.EtcdImport;
import io.conclave.etcd.EtcdWriter;
import io.conclave.etcd.EtcdWriter.Version;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.node.bootstrap.DatabaseOrigin;
import io.conclave.node.directory.DataLayout;
import io.conclave.node.directory.MemberFiles;
import io.conclave.node.directory.NestedLayout;
import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.persistence.backup.Progress;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.UnfinishedMark;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Implements {@code backup}. It backs up a member's data directory, as etcdctl does, or a running
 * cluster, once or periodically. A backup is one file, which gets its final name only when it is
 * complete.
 */
public final class Backups {
  private static final Request BACKUP = Request.get("/v2/backup");
  private static final String PREFIX = "conclave-";
  private static final String SUFFIX = ".backup";

  /** Timestamp format of file names, chosen so that names sort chronologically. */
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  private static final Pattern BACKUP_NAME =
      Pattern.compile(Pattern.quote(PREFIX) + "\\d{8}T\\d{6}Z" + Pattern.quote(SUFFIX));

  /** The time for each read. It is long, because a late backup is better than a failed one. */
  private static final Duration READ_TIMEOUT = Duration.ofMinutes(10);

  private static final int BUFFER_BYTES = 256 << 10;
  private static final long READ_BYTES_MAX = 64 << 20;

  private final Arguments arguments;
  private final Console console;

  public Backups(Arguments arguments, Console console) {
    this.arguments = arguments;
    this.console = console;
  }

  public void run() throws Failure {
    checkImportOptions();
    String every = arguments.text(Option.EVERY).orElse("");
    if (!every.isEmpty()) {
      arguments.require(1, "the directory for the backups is missing: backup --every 1h DIRECTORY");
      savePeriodically(path(arguments.positional().getFirst()));
    } else if (arguments.positional().isEmpty()) {
      ofDirectory();
    } else {
      arguments.require(1, "backup takes one FILE");
      Path file = path(arguments.positional().getFirst());
      console.out().println("saved " + save(file) + ": " + file);
    }
  }

  private void checkImportOptions() throws Failure {
    Optional<String> winner = arguments.text(Option.ON_CONFLICT);
    if (winner.filter(store -> !store.matches("v[23]")).isPresent()) {
      throw Failure.usage("--on-conflict takes v2 or v3, not " + winner.get());
    }
    boolean drops = arguments.is(Option.DROP_V3_DATA);
    if (drops && winner.isPresent()) {
      throw Failure.usage("--drop-v3-data leaves no conflicts for --on-conflict: choose one");
    }
    boolean dropsV2 = arguments.is(Option.DROP_V2_DATA);
    if (dropsV2 && (drops || winner.isPresent())) {
      throw Failure.usage("--drop-v2-data excludes --drop-v3-data and --on-conflict: choose one");
    }
    if ((dropsV2 || drops || winner.isPresent() || arguments.is(Option.BUMP_REVISION))
        && !readsEtcd()) {
      String option =
          dropsV2
              ? "--drop-v2-data"
              : drops ? "--drop-v3-data" : winner.isPresent() ? "--on-conflict" : "--bump-revision";
      throw Failure.usage(option + " applies only to the --data-dir of an etcd, with --backup-dir");
    }
  }

  private boolean readsEtcd() {
    return arguments.positional().isEmpty()
        && arguments.text(Option.FOR_ETCD).orElse("").isEmpty()
        && arguments.text(Option.DATA_DIR).map(Backups::path).filter(this::isOfEtcd).isPresent();
  }

  private boolean isOfEtcd(Path data) {
    return Files.isRegularFile(data)
        || EtcdDirectory.at(data, journal()).isPresent()
            && !DataLayout.of(data, journal()).hasMember();
  }

  /** Locates the files of a Conclave member, which may have taken over etcd's directory. */
  private DataLayout layout(String data) throws IOException {
    if (Files.isDirectory(path(data))) {
      EtcdDirectory.requireReadable(path(data));
    }
    DataLayout layout = DataLayout.of(path(data), journal());
    NestedLayout.requireEtcdUnchanged(layout);
    return layout;
  }

  private void ofDirectory() throws Failure {
    String data = arguments.text(Option.DATA_DIR).orElse("");
    String copy = arguments.text(Option.BACKUP_DIR).orElse("");
    String version = arguments.text(Option.FOR_ETCD).orElse("");
    if (!version.isEmpty()) {
      forEtcd(version, data, copy);
      return;
    }
    if (data.isEmpty() || copy.isEmpty()) {
      throw Failure.usage(
          "backup needs a FILE for the keys of a running cluster, or --data-dir and --backup-dir");
    }
    try {
      Backup.refuseExisting(path(copy));
      UnfinishedMark mark = UnfinishedMark.put(path(copy));
      try (mark) {
        if (isOfEtcd(path(data))) {
          ImportOptions options =
              EtcdImport.options(
                      arguments.is(Option.DROP_V3_DATA),
                      arguments.text(Option.ON_CONFLICT),
                      path(copy),
                      console.err()::println)
                  .withDropV2Data(arguments.is(Option.DROP_V2_DATA));
          new EtcdBackups(console)
              .ofEtcd(
                  path(data), journal(), path(copy), options, arguments.is(Option.BUMP_REVISION));
        } else {
          DataLayout layout = layout(data);
          Backup.ofDirectory(layout.home(), layout.separateJournal(), origin(layout), path(copy));
        }
        MemberFiles.keepEtcdOut(path(copy));
        UnfinishedMark.remove(path(copy));
      }
    } catch (IOException failed) {
      throw refused(failed);
    }
  }

  /** A damaged note must neither prevent the rescue of the keys nor open the restored cluster. */
  private ClusterOrigin origin(DataLayout layout) throws IOException {
    try {
      return DatabaseOrigin.stored(layout, Optional.empty());
    } catch (StartRefused damaged) {
      console
          .err()
          .println(
              "The member's file 'origin' is damaged, so only flags choose the conventions after a"
                  + " restore.");
      return new ClusterOrigin(true, true);
    }
  }

  private Optional<Path> journal() {
    return arguments.text(Option.WAL_DIR).filter(given -> !given.isEmpty()).map(Backups::path);
  }

  /**
   * Writes a data directory for etcd, from {@code data} or, if that is empty, from the running
   * cluster.
   */
  private void forEtcd(String version, String data, String copy) throws Failure {
    Version etcd =
        Version.named(version)
            .orElseThrow(() ->
                Failure.usage(
                    "--for-etcd takes 2.3, 3 (for 3.0 to 3.5), 3.6 or 3.7, not " + version));
    if (copy.isEmpty()) {
      throw Failure.usage("--for-etcd needs --backup-dir, the data directory for that etcd");
    }
    try {
      EtcdWriter.refuseExisting(path(copy));
      try (UnfinishedMark mark = UnfinishedMark.put(path(copy))) {
        mark.keepEtcdOut();
        if (data.isEmpty()) {
          ofClusterForEtcd(etcd, path(copy));
        } else {
          DataLayout layout = layout(data);
          new EtcdBackups(console).ofMember(layout.member(), layout.journal(), etcd, path(copy));
        }
      }
    } catch (IOException failed) {
      throw refused(failed);
    }
  }

  /** The downloaded file has a fixed name, so that the next attempt replaces what a kill leaves. */
  private void ofClusterForEtcd(Version etcd, Path copy) throws Failure, IOException {
    Path file = copy.resolve("download.tmp");
    try {
      save(file);
      new EtcdBackups(console).write(Backup.read(file, console.err()::println), false, etcd, copy);
    } finally {
      Files.deleteIfExists(file);
    }
  }

  /** Saves a backup at every interval. A failure is reported, and does not stop later backups. */
  private void savePeriodically(Path directory) throws Failure {
    Duration every = arguments.duration(Option.EVERY, Duration.ZERO);
    long keep = arguments.text(Option.KEEP).isEmpty() ? 0 : arguments.number(Option.KEEP);
    if (!every.isPositive() || keep < 0) {
      throw Failure.usage("--every must be a positive duration, and --keep must not be negative");
    }
    while (!Thread.currentThread().isInterrupted()) {
      Path file = directory.resolve(PREFIX + TIME.format(Instant.now()) + SUFFIX);
      try {
        DurableFiles.createDirectories(directory);
        save(file);
        console.out().println(file);
        console.out().flush();
        deleteOldest(directory, file, keep);
      } catch (IOException failed) {
        console.err().println(refused(failed).getMessage());
      } catch (Failure failed) {
        console.err().println(failed.getMessage().strip());
      }
      Console.pause(every);
    }
  }

  /**
   * Downloads a backup from the cluster.
   *
   * @return a summary of what was saved
   */
  private String save(Path file) throws Failure {
    Cluster cluster = Cluster.connect(arguments, console, ErrorFormat.IN_SHORT);
    cluster.removeDeadline(); // A member may fail late, and the next one must still get its chance.
    Path part = file.resolveSibling(file.getFileName() + ".part");
    try {
      downloadFromAny(cluster, part);
      Backup.verify(part, console.err()::println);
      boolean replaces = Files.exists(file);
      if (replaces && !isBackup(file)) {
        throw new Failure(
            Failure.REFUSED,
            "no backup: " + file + " exists and is not a backup: choose another file name");
      }
      String summary = summary(part);
      DurableFiles.replace(part, file);
      return summary + (replaces ? ", in place of an older backup" : "");
    } catch (IOException failed) {
      throw refused(failed);
    } finally {
      part.toFile().delete();
    }
  }

  /** A member breaks off at a damaged value, so each of the others gets its turn. */
  private void downloadFromAny(Cluster cluster, Path file) throws Failure, IOException {
    List<String> untried = new ArrayList<>(List.of(cluster.list(" ").split(" ", -1)));
    while (true) {
      try {
        download(cluster, file);
        return;
      } catch (BrokenOff brokenOff) {
        boolean isFirstTime = untried.remove(cluster.preferredUrl());
        if (!isFirstTime) {
          throw brokenOff;
        }
        console.err().println(brokenOff.getMessage() + "; trying again");
        // The last member is asked once more, because it then names the damaged file.
        untried.stream().findFirst().ifPresent(cluster::prefer);
      }
    }
  }

  /** The member has not sent the whole backup. */
  private static final class BrokenOff extends IOException {
    private static final long serialVersionUID = 1;

    private BrokenOff(IOException cause) {
      super("the download broke off (" + StartRefused.problemOf(cause) + ")", cause);
    }
  }

  private void download(Cluster cluster, Path file) throws Failure, IOException {
    try (Exchange response = requestBackup(cluster)) {
      if (response.status() != 200) {
        String text = new String(response.body().readNBytes(1000)).strip();
        throw new Failure(Failure.REFUSED, "no backup: " + response.status() + " " + text);
      }
      long size =
          response
              .header("Content-Length")
              .filter(text -> text.matches("\\d{1,18}"))
              .map(Long::parseLong)
              .orElse(0L);
      var progress = new Progress("saving the backup", size, console.err()::println);
      Files.deleteIfExists(file);
      try (FileChannel to = DurableFiles.open(file)) {
        byte[] buffer = new byte[BUFFER_BYTES];
        for (int count; (count = receive(response.body(), buffer)) > 0; progress.add(count)) {
          DurableFiles.writeFully(to, ByteBuffer.wrap(buffer, 0, count));
        }
        to.force(true);
      }
    }
  }

  private static int receive(InputStream body, byte[] buffer) throws BrokenOff {
    try {
      return body.readNBytes(buffer, 0, buffer.length);
    } catch (IOException failed) {
      throw new BrokenOff(failed);
    }
  }

  private static Exchange requestBackup(Cluster cluster) throws Failure {
    try {
      return cluster.open(BACKUP, READ_TIMEOUT, READ_TIMEOUT, false);
    } catch (Failure unavailable) {
      if (cluster.serverError().contains("value file")) { // a quorum would not help
        throw new Failure(unavailable.status(), cluster.serverError());
      }
      throw new Failure(
          unavailable.status(),
          unavailable.getMessage().strip()
              + "\nWithout a quorum, back up from the disk of a member: conclavectl backup"
              + " --data-dir DIRECTORY --backup-dir COPY");
    }
  }

  private boolean isBackup(Path file) {
    try {
      Backup.verify(file, console.err()::println);
      return true;
    } catch (IOException other) {
      return false;
    }
  }

  /** Describes a backup. A large one is not read again; only its size is reported. */
  private static String summary(Path file) throws IOException {
    long bytes = Files.size(file);
    return bytes < READ_BYTES_MAX ? Backup.read(file).summary() : (bytes >> 20) + " MB of keys";
  }

  /**
   * Deletes the oldest backups beyond {@code keep}. Only files named like periodic backups are
   * deleted.
   *
   * @param newest the backup just saved; it is kept even if other files have later timestamps
   * @param keep the number of backups to keep; 0 keeps all
   */
  private static void deleteOldest(Path directory, Path newest, long keep) throws IOException {
    List<Path> backups = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        if (BACKUP_NAME.matcher(file.getFileName().toString()).matches()
            && Files.isRegularFile(file)) {
          backups.add(file);
        }
      }
    }
    backups.remove(newest);
    backups.sort(null);
    backups.add(newest);
    for (int i = 0; keep > 0 && i < backups.size() - keep; i++) {
      Files.deleteIfExists(backups.get(i));
    }
  }

  private static Path path(String name) {
    return Path.of(name).toAbsolutePath();
  }

  private static Failure refused(IOException failed) {
    return new Failure(Failure.REFUSED, "no backup: " + StartRefused.problemOf(failed));
  }
}
