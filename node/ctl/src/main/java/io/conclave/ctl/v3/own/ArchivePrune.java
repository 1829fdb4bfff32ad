package io.conclave.ctl.v3.own;

import io.conclave.ctl.archive.prune.ManualPruning;
import io.conclave.ctl.archive.prune.Pruner;
import io.conclave.ctl.archive.prune.StoredArchive;
import io.conclave.ctl.archive.read.ScratchDirectory;
import io.conclave.ctl.archive.store.ObjectStore;
import io.conclave.ctl.archive.store.StoreOptions;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.etcd.SnapshotGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code archive prune}. */
@Command(name = "prune", description = "show which files are too old, and with --yes delete them")
final class ArchivePrune extends AdminCommand {
  @Parameters(paramLabel = "DIR", hideParamSyntax = true, description = "the archive, or a copy")
  List<String> arguments = new ArrayList<>();

  @Option(
      names = "--keep",
      paramLabel = "TIME",
      description = "how far back a restore must reach (as in the archiver's last run)")
  @Nullable String keep;

  @Option(
      names = {"--yes", "-y"},
      description = "delete the files")
  boolean yes;

  @Mixin StoreOptions stores = new StoreOptions();

  @Override
  public void run() throws Failure {
    String location = only(arguments, "archive prune needs the directory or target of an archive");
    requireSimpleFormat();
    try (ObjectStore store = stores.open(location);
        var scratch = new ScratchDirectory(Path.of(System.getProperty("java.io.tmpdir")))) {
      var archive = new StoredArchive(store, scratch.path());
      if (archive.inventory.timelines().isEmpty()) {
        throw new IOException("it has no archive; give the directory or target of 'archive run'");
      }
      Pruner local = Pruner.of(Path.of(location), console().err()::println);
      Duration kept = keep == null ? local.lastWanted(archive) : ArchiveRun.period("--keep", keep);
      Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
      printLines(
          "It is now %s. A retention of %s keeps every moment since %s."
              .formatted(now, Pruner.inWords(kept), now.minus(kept)));
      var pruning = new ManualPruning(archive, now.minus(kept), local);
      List<String> plan = pruning.describe();
      plan.forEach(line -> printLines("To delete: " + line));
      console().out().flush();
      if (yes) {
        pruning.apply(kept);
      }
      if (plan.isEmpty()) {
        printLines("No file is old enough to be deleted.");
      } else {
        printLines(yes ? "The files are deleted." : "Nothing was deleted. To delete, add --yes.");
      }
    } catch (IOException failed) {
      throw Exit.IO.because("cannot prune " + location + ": " + SnapshotGroup.reason(failed));
    }
  }
}
