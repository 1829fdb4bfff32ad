package io.conclave.ctl.v3.own;

import io.conclave.ctl.archive.read.ArchiveFiles;
import io.conclave.ctl.archive.read.LocalFiles;
import io.conclave.ctl.archive.replay.Verification;
import io.conclave.ctl.archive.write.Verifications;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.systemd.Priority;
import io.conclave.systemd.StandardStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code archive verify}. */
@Command(
    name = "verify",
    description = "check every file, and replay each snapshot up to the next one")
final class ArchiveVerify extends AdminCommand {
  @Parameters(paramLabel = "DIR", hideParamSyntax = true, description = "the archive, or a copy")
  List<String> arguments = new ArrayList<>();

  @Mixin(name = ArchiveOptions.NAME)
  ArchiveOptions source = new ArchiveOptions();

  @Override
  public void run() throws Failure {
    String location = only(arguments, "archive verify needs the directory of the archive");
    requireSimpleFormat();
    List<String> problems;
    source.store.reportProgressTo(console().err()::println);
    try (ArchiveFiles files = source.open(location)) {
      problems =
          Verification.problems(files, source.timeline, this::report, console().err()::println);
      // One intact timeline says nothing about the others.
      boolean isConclusive = source.timeline.isEmpty() || !problems.isEmpty();
      if (isConclusive && files instanceof LocalFiles(Path directory)) {
        save(directory, problems);
      }
    } catch (IOException failed) {
      throw Exit.ERROR.because(String.valueOf(failed.getMessage()));
    } catch (OutOfMemoryError full) {
      throw ArchiveGroup.heapTooSmall();
    }
    if (!problems.isEmpty()) {
      problems.forEach(
          line -> console().err().println(StandardStream.ERR.format(Priority.ERROR, line)));
      throw Exit.ERROR.because("the archive has " + TerminalText.count(problems.size(), "problem"));
    }
    report("All files are intact.");
  }

  private static void save(Path directory, List<String> problems) {
    try {
      Verifications.save(directory, problems);
    } catch (IOException readOnly) {
      // A read-only copy can be verified too.
    }
  }

  private void report(String line) {
    printLines(line);
    console().out().flush();
  }
}
