package io.conclave.ctl.v3;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.Moment;
import io.conclave.ctl.history.Scope;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.process.Failure;
import io.conclave.go.GoText;
import java.io.IOException;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments and the error handling that {@code history} and {@code undo} share. */
abstract class PastCommand extends V3Command {
  @Parameters(paramLabel = "KEY", hideParamSyntax = true, description = "the key, or the prefix")
  List<Bytes> arguments = new ArrayList<>();

  @Option(
      names = "--prefix",
      preprocessor = AttachedPrefix.class,
      description = "all keys that begin with KEY")
  boolean prefix;

  /** Reads {@code --prefix=P} as {@code --prefix P}. */
  static final class AttachedPrefix implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> words, CommandSpec command, ArgSpec flag, Map<String, Object> info) {
      boolean isPrefix = "=".equals(info.get("separator")) && GoText.bool(words.peek()).isEmpty();
      if (isPrefix) {
        flag.setValue(true);
      }
      return isPrefix;
    }
  }

  /** Checks the flags and does the work. */
  abstract void run(Scope scope) throws Failure, StoreFailure, IOException;

  @Override
  final void run() throws Failure {
    if (arguments.size() != 1 || arguments.getFirst().isEmpty() && !prefix) {
      throw Exit.BAD_ARGUMENTS.because(spec.name() + " needs one key, or --prefix and one prefix");
    }
    if (root().flags().hex) {
      throw Exit.BAD_FEATURE.because(
          spec.name() + " does not support --hex; it always escapes bytes that are not text");
    }
    KeyRange keys = KeyRange.of(arguments, prefix, false);
    try {
      run(
          new Scope(
              arguments.getFirst(), new io.conclave.keyspace.key.KeyRange(keys.key(), keys.end())));
    } catch (StoreFailure failure) {
      throw failure.getCause() instanceof Failure call
          ? call
          : Exit.ERROR.because(failure.getMessage());
    } catch (IOException failure) {
      throw Exit.IO.because(
          ("cannot use the standard input or a temporary file, so nothing was written (%s); to use"
                  + " another directory, set JAVA_OPTS=-Djava.io.tmpdir=DIRECTORY")
              .formatted(failure.getMessage()));
    }
  }

  final Store store() throws Failure {
    return new Store(client()::call);
  }

  static Moment moment(String flag, String text) throws Failure {
    try {
      return Moment.parse(text, ZonedDateTime.now());
    } catch (IllegalArgumentException invalid) {
      throw Exit.BAD_ARGUMENTS.because(flag + ": " + invalid.getMessage());
    }
  }
}
