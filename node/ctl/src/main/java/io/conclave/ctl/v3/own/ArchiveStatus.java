package io.conclave.ctl.v3.own;

import io.conclave.ctl.archive.copy.CopyState;
import io.conclave.ctl.archive.format.Inventory;
import io.conclave.ctl.archive.format.TimelineId;
import io.conclave.ctl.archive.prune.StoredArchive;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.Coverage;
import io.conclave.ctl.archive.read.FetchedFiles;
import io.conclave.ctl.archive.read.Listing;
import io.conclave.ctl.archive.store.ObjectStore;
import io.conclave.ctl.archive.store.StoreOptions;
import io.conclave.ctl.archive.write.Verifications;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.time.LocalZone;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.etcd.SnapshotGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code archive status}. */
@Command(
    name = "status",
    description = "show the restorable periods, the copy's lag and the last verification")
final class ArchiveStatus extends AdminCommand {
  @Parameters(paramLabel = "DIR", hideParamSyntax = true, description = "the archive, or a copy")
  List<String> arguments = new ArrayList<>();

  @Option(
      names = "--max-age",
      paramLabel = "TIME",
      description = "fail if the archive or its copy ends longer ago than this")
  @Nullable String maxAge;

  @Mixin StoreOptions stores = new StoreOptions();

  @Override
  public void run() throws Failure {
    String location =
        only(arguments, "archive status needs the directory of the archive, or its copy");
    requireSimpleFormat(Printer.Format.JSON);
    Optional<Duration> limit = ArchiveRun.optionalPeriod("--max-age", maxAge);
    try {
      ArchiveReport report = read(location, limit);
      if (printer().format() == Printer.Format.JSON) {
        printLines(report.json());
      } else {
        report.lines(LocalZone.forOutput()).forEach(line -> printLines(TerminalText.line(line)));
      }
      console().out().flush();
      if (!report.problems().isEmpty()) {
        throw Exit.ERROR.because(TerminalText.line(String.join("; ", report.problems())));
      }
    } catch (IOException failed) {
      throw Exit.ERROR.because(String.valueOf(failed.getMessage()));
    }
  }

  private ArchiveReport read(String location, Optional<Duration> limit) throws IOException {
    if (StoreOptions.isPlainDirectory(location)) {
      Path directory = Path.of(location);
      return new ArchiveReport(
          Coverage.of(Archive.open(directory)),
          copyOf(directory),
          Verifications.read(directory),
          true,
          Instant.now(),
          limit);
    }
    try (var copy = new FetchedFiles(stores.open(location))) {
      var none = new Verifications(Optional.empty(), Optional.empty());
      return new ArchiveReport(
          Coverage.of(Archive.open(copy)), Optional.empty(), none, false, Instant.now(), limit);
    }
  }

  /**
   * Lists a directory again. A bucket is left to the archiver, which has its address and rights.
   */
  private Optional<CopyState> copyOf(Path directory) throws IOException {
    Optional<CopyState> saved = CopyState.read(directory);
    if (saved.isEmpty()
        || !saved.get().error().isEmpty()
        || !Path.of(saved.get().target()).isAbsolute()) {
      return saved;
    }
    try (ObjectStore store = stores.open(saved.get().target())) {
      Inventory held = StoredArchive.copyOf(directory, store).inventory;
      CopyState state = saved.get().checked(held);
      TimelineId current = Listing.of(directory).getLast().timeline();
      boolean lacksCurrent = state.error().isEmpty() && held.of(current).bases.isEmpty();
      return Optional.of(lacksCurrent ? state.failing("it lacks timeline " + current) : state);
    } catch (IOException failed) {
      return saved.map(state -> state.failing("cannot list it: " + SnapshotGroup.reason(failed)));
    }
  }
}
