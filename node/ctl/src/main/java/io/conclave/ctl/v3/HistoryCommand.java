package io.conclave.ctl.v3;

import io.conclave.ctl.history.ChangeListing;
import io.conclave.ctl.history.Moment;
import io.conclave.ctl.history.Scope;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.process.Failure;
import java.io.IOException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code history}. */
@Command(name = "history", description = "list who changed a key or a prefix, and when")
final class HistoryCommand extends PastCommand {
  @Option(names = "--diff", description = "show how each value changed")
  boolean diff;

  @Option(
      names = "--since",
      paramLabel = "REVISION|TIME",
      description = "begin here, such as 1200, 2026-03-01T14:30:00Z, 14:30 or 10m")
  String sinceOrNull;

  @Option(names = "--until", paramLabel = "REVISION|TIME", description = "end here")
  String untilOrNull;

  @Option(names = "--by", paramLabel = "USER", description = "only the changes of this user")
  String userOrNull;

  @Option(
      names = "--action",
      split = ",",
      paramLabel = "ACTION",
      description = "only these of put, delete, expire, revoke and refresh")
  List<String> actions = new ArrayList<>();

  @Option(names = "--limit", paramLabel = "N", description = "at most this many changes")
  long limit;

  @Option(names = "--oldest-first", description = "begin with the oldest change")
  boolean oldestFirst;

  @Override
  void run(Scope scope) throws Failure, StoreFailure, IOException {
    Printer.Format format = printer().format();
    if (format == Printer.Format.FIELDS || format == Printer.Format.PROTOBUF) {
      throw printer().unsupported();
    }
    if (!ChangeListing.ACTIONS.containsAll(actions)) {
      throw Exit.BAD_ARGUMENTS.because(
          "--action takes " + String.join(", ", ChangeListing.ACTIONS));
    }
    if (limit < 0) {
      throw Exit.BAD_ARGUMENTS.because("--limit must not be negative");
    }
    var query =
        new ChangeListing.Query(
            scope,
            optionalMoment("--since", sinceOrNull),
            optionalMoment("--until", untilOrNull),
            Optional.ofNullable(userOrNull),
            Set.copyOf(actions),
            limit,
            oldestFirst,
            diff,
            format == Printer.Format.JSON);
    new ChangeListing(store(), query, ZoneId.systemDefault(), console().out(), console().err())
        .print();
  }

  private static Optional<Moment> optionalMoment(String flag, String textOrNull) throws Failure {
    return textOrNull == null ? Optional.empty() : Optional.of(moment(flag, textOrNull));
  }
}
