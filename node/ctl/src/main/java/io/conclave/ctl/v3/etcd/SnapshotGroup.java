package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.command.Table;
import io.conclave.etcd.SourceFile;
import io.conclave.etcd.format.Buckets;
import io.conclave.etcd.v3.SnapshotStatus;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code snapshot} and its command {@code status}. */
@Command(
    name = "snapshot",
    description = "save, inspect or restore a snapshot file",
    subcommands = {SnapshotSave.class, SnapshotGroup.Status.class, SnapshotRestore.class})
public final class SnapshotGroup {
  /**
   * Reads a whole snapshot or backup.
   *
   * @param checksSha256 whether the SHA-256 at the end of a snapshot must be right, if there is one
   */
  static SnapshotStatus verify(Path file, boolean checksSha256, Console console) throws Failure {
    kindOf(file, console);
    try (Buckets database = SourceFile.open(file, console.err()::println)) {
      return SnapshotStatus.of(database, checksSha256, console.err()::println);
    } catch (IOException damaged) {
      throw Exit.ERROR.because(damaged.getMessage());
    }
  }

  /** Returns the kind of a file, and refuses it if it begins like neither kind. */
  static SourceFile kindOf(Path file, Console console) throws Failure {
    if (file.endsWith("snap/db") && !Files.isDirectory(file.getParent())) {
      console
          .err()
          .println(
              "A member of Conclave has no snap/db: use a file of 'etcdctl snapshot save'. To back"
                  + " up a stopped member, run 'conclavectl backup --data-dir'.");
    }
    if (Files.notExists(file)) {
      throw Exit.ERROR.because("stat " + file + ": no such file or directory");
    }
    if (Files.isDirectory(file)) {
      throw Exit.ERROR.because("'" + file + "' is a directory: give the name of a snapshot file");
    }
    try {
      return SourceFile.of(file);
    } catch (AccessDeniedException denied) {
      throw Exit.ERROR.because("open " + file + ": " + reason(denied));
    } catch (IOException otherFormat) {
      console.err().println(otherFormat.getMessage());
      throw Exit.ERROR.because("invalid database");
    }
  }

  /** Returns the cause of a failed file operation, without the path. */
  public static String reason(IOException failure) {
    return switch (failure) {
      case NoSuchFileException missing -> "no such file or directory";
      case AccessDeniedException denied -> "permission denied";
      case FileSystemException other when other.getReason() != null ->
          other.getReason().toLowerCase(Locale.ROOT);
      default -> failure.getMessage();
    };
  }

  @Command(
      name = "status",
      description = "verify a file, and print its hash, revision, entries and size")
  public static final class Status extends AdminCommand {
    @Parameters(paramLabel = "FILE", hideParamSyntax = true, description = "a snapshot or a backup")
    List<String> arguments = new ArrayList<>();

    @Override
    public void run() throws Failure {
      Path file =
          SourceFile.locate(
              Path.of(only(arguments, "snapshot status requires exactly one argument")));
      SnapshotStatus status = verify(file, true, console());
      Printer printer = printer();
      printReport(
          new Table("hash", "revision", "total keys", "total size")
              .add(
                  Long.toHexString(status.hash()),
                  status.revision(),
                  status.entries(),
                  Table.size(status.sizeBytes())),
          "{\"hash\":%s,\"revision\":%s,\"totalKey\":%s,\"totalSize\":%s}"
              .formatted(status.hash(), status.revision(), status.entries(), status.sizeBytes()),
          () -> {
            printer.field("Hash", status.hash());
            printer.field("Revision", status.revision());
            printer.field("Keys", status.entries());
            printer.field("Size", status.sizeBytes());
          });
    }
  }
}
