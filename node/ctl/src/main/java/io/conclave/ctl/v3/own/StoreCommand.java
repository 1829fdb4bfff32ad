package io.conclave.ctl.v3.own;

import io.conclave.ctl.history.Moment;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.time.LocalZone;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.V3Command;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The error handling and the messages of the commands that work on a {@link Store}. */
abstract class StoreCommand extends V3Command {
  /** The time for which the writes of a plan wait for an unavailable cluster. */
  static final Duration PATIENCE = Duration.ofMinutes(1);

  /** Checks the flags and does the work. */
  abstract void work() throws Failure, StoreFailure, IOException;

  @Override
  public final void run() throws Failure {
    refuseHex(spec.name());
    try {
      work();
    } catch (StoreFailure failure) {
      throw failure.getCause() instanceof Failure call
          ? call
          : Exit.ERROR.because(String.valueOf(failure.getMessage()));
    } catch (IOException failure) {
      throw Exit.IO.because(
          ("cannot use the standard input or a temporary file, so nothing was written (%s); to use"
                  + " another directory, set JAVA_OPTS=-Djava.io.tmpdir=DIRECTORY")
              .formatted(failure.getMessage()));
    }
  }

  /** Prints progress or a warning about the source, in its place among the other lines. */
  final void remark(String line) {
    console().out().flush();
    console().err().println(TerminalText.line(line));
  }

  final void refuseBoth(String one, String other) throws Failure {
    if (isGiven(one) && isGiven(other)) {
      throw Exit.BAD_ARGUMENTS.because(one + " and " + other + " exclude each other; choose one");
    }
  }

  static Optional<Moment> moment(String flag, @Nullable String text) throws Failure {
    try {
      return Optional.ofNullable(text)
          .map(typed ->
              Moment.parse(typed, Instant.now(), LocalZone.forInput(), flag.equals("--until")));
    } catch (IllegalArgumentException invalid) {
      throw Exit.BAD_ARGUMENTS.because(flag + ": " + invalid.getMessage());
    }
  }

  final SuggestedCommand suggested() {
    return new SuggestedCommand(root().flags(), console());
  }
}
