package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.command.Table;
import io.conclave.etcd.SourceFile;
import io.conclave.etcd.format.Buckets;
import io.conclave.etcd.v3.KeysHash;
import io.conclave.etcd.v3.SnapshotStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code etcdutl hashkv}. */
@Command(
    name = "hashkv",
    description = "print a hash of the keys in a file, its revision and the compacted revision")
public final class FileHashCommand extends AdminCommand {
  @Parameters(
      paramLabel = "FILE",
      hideParamSyntax = true,
      description = "a snapshot, a backup, or etcd's member/snap/db")
  List<String> arguments = new ArrayList<>();

  @Option(names = "--rev", paramLabel = "REVISION", description = "hash this revision (newest)")
  long revision;

  @Override
  public void run() throws Failure {
    Path file = SourceFile.locate(Path.of(only(arguments, "hashkv requires exactly one argument")));
    if (revision < 0) {
      throw Exit.BAD_ARGUMENTS.because("--rev must not be negative");
    }
    SnapshotGroup.kindOf(file, console());
    KeysHash keys;
    try (Buckets database = SourceFile.open(file, console().err()::println)) {
      SnapshotStatus.of(database, true, console().err()::println); // This finds any damage.
      keys = KeysHash.of(database, revision);
    } catch (IOException failed) {
      throw Exit.ERROR.because(failed.getMessage());
    }
    Printer printer = printer();
    printReport(
        new Table("hash", "hash revision", "compact revision")
            .add(keys.hash(), keys.revision(), keys.compacted()),
        "{\"hash\":%s,\"hashRevision\":%s,\"compactRevision\":%s}"
            .formatted(keys.hash(), keys.revision(), keys.compacted()),
        () -> {
          printer.field("Hash", keys.hash());
          printer.field("Hash revision", keys.revision());
          printer.field("Compact revision", keys.compacted());
        });
  }
}
