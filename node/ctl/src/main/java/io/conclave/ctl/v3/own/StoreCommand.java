package io.conclave.ctl.v3.own;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.Moment;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.time.LocalZone;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.GlobalFlags;
import io.conclave.ctl.v3.command.V3Command;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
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
    if (root().flags().hex) {
      throw Exit.BAD_FEATURE.because(
          spec.name() + " does not support --hex; it always escapes bytes that are not text");
    }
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
          .map(
              typed ->
                  Moment.parse(typed, Instant.now(), LocalZone.forInput(), flag.equals("--until")));
    } catch (IllegalArgumentException invalid) {
      throw Exit.BAD_ARGUMENTS.because(flag + ": " + invalid.getMessage());
    }
  }

  /**
   * Returns the beginning of a command that reaches the same cluster as the same user. It has the
   * flags that were typed, but no password. Flags from variables must not be repeated.
   */
  final String commandPrefix() {
    GlobalFlags flags = root().flags();
    List<String> words = new ArrayList<>(List.of("conclavectl"));
    repeat("--endpoints", String.join(",", flags.endpoints), words);
    repeat("--discovery-srv", flags.domain, words);
    repeat("--discovery-srv-name", flags.serviceName, words);
    repeat("--cacert", flags.authority, words);
    repeat("--cert", flags.certificate, words);
    repeat("--key", flags.key, words);
    repeat("--user", flags.password.isEmpty() ? flags.user.split(":", 2)[0] : flags.user, words);
    repeat("--insecure-transport", String.valueOf(flags.insecureTransport), words);
    repeat("--insecure-skip-tls-verify", String.valueOf(flags.skipVerify), words);
    return String.join(" ", words);
  }

  private void repeat(String flag, String value, List<String> words) {
    List<String> names = List.of(spec.findOption(flag).names());
    if (root().words().stream().anyMatch(word -> names.contains(word.split("=", 2)[0]))) {
      words.add(flag + "=" + TerminalText.shellWord(Bytes.utf8(value)));
    }
  }
}
