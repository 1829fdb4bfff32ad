package io.conclave.ctl.v3.own;

import io.conclave.ctl.history.ArchiveHistory;
import io.conclave.ctl.history.ChangeListing;
import io.conclave.ctl.history.Scope;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.time.LocalZone;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.Printer;
import java.io.IOException;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code history}. */
@Command(name = "history", description = "list who changed a key or a prefix, and when")
public final class HistoryCommand extends PastCommand {
  @Option(names = "--diff", description = "show how each value changed")
  boolean diff;

  @Option(names = "--limit", paramLabel = "N", description = "at most this many changes")
  long limit;

  @Option(names = "--oldest-first", description = "begin with the oldest change")
  boolean oldestFirst;

  @Override
  void run(Scope scope) throws Failure, StoreFailure, IOException {
    requireSimpleFormat(Printer.Format.JSON, Printer.Format.TABLE);
    if (limit < 0) {
      throw Exit.BAD_ARGUMENTS.because("--limit must not be negative");
    }
    var query =
        new ChangeListing.Query(
            scope,
            filter(Optional.empty()),
            limit,
            oldestFirst,
            diff,
            printer().format() == Printer.Format.JSON);
    try (Store store = store(console().err()::println)) {
      if (archive != null) {
        store.use(
            ArchiveHistory.toList(
                store,
                openArchive(archive),
                archiveFlags(archive),
                scope,
                query.filter(),
                this::remark));
      }
      new ChangeListing(store, query, LocalZone.forOutput(), console().out(), console().err())
          .print();
    }
  }
}
