package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.process.ChildProcesses;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Words;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Runs the command of {@code watch}, or of {@code lock} under etcd's name. It gets no input. */
final class ChildCommand {
  private ChildCommand() {}

  /**
   * Runs a command and returns its exit status. If this thread is interrupted, the command gets a
   * signal and ten seconds to end.
   *
   * @param signal returns the name of that signal
   */
  static int run(
      List<String> words, Map<String, String> variables, Console console, Supplier<String> signal)
      throws IOException {
    requireText(words);
    var builder =
        ChildProcesses.builder(words)
            .redirectOutput(Redirect.INHERIT)
            .redirectError(Redirect.INHERIT);
    builder.environment().putAll(variables);
    console.out().flush();
    var children = new ChildProcesses(1);
    Process child = null;
    try {
      child = children.start(builder);
      child.getOutputStream().close();
      return child.waitFor();
    } catch (IOException failed) {
      throw notStarted(words, failed);
    } catch (InterruptedException signalled) {
      children.stop(signal.get());
      return child.onExit().join().exitValue();
    }
  }

  /** Refuses words that Java cannot pass to a program unchanged. */
  static void requireText(List<String> words) throws IOException {
    if (words.stream().anyMatch(word -> word.codePoints().anyMatch(Words::isEscape))) {
      throw new IOException("exec: an argument of the command is not UTF-8");
    }
  }

  /** Returns the failure to start a command in the words of etcdctl. */
  static IOException notStarted(List<String> words, IOException failed) {
    String why = String.valueOf(failed.getMessage());
    return new IOException(
        "exec: \""
            + words.getFirst()
            + "\": "
            + (why.contains("No such file") ? "executable file not found in $PATH" : why),
        failed);
  }
}
