package io.conclave.ctl.v2;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.ChildProcesses;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Option;
import io.conclave.signal.Signals;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.List;
import java.util.Map;

/** Implements {@code watch} and {@code exec-watch}. */
public final class WatchCommands {
  private static final int CHILDREN_MAX = 256;

  /**
   * Maximum size of a value in an environment variable. Linux allows 128 KiB, including the name.
   */
  private static final int VARIABLE_BYTES_MAX = 131_000;

  private final Arguments arguments;
  private final Console console;

  public WatchCommands(Arguments arguments, Console console) {
    this.arguments = arguments;
    this.console = console;
  }

  /**
   * Prints the next change of a key, or all changes with {@code --forever}. Directories are
   * skipped.
   */
  public void watch() throws Failure {
    var cluster = Watch.connect(arguments, console);
    Signals.on("INT", () -> Runtime.getRuntime().halt(0));
    String key = KeyCommands.key(arguments);
    boolean recursive = arguments.is(Option.RECURSIVE);
    long after = arguments.number(Option.AFTER_INDEX);
    var watch = new Watch(cluster, key, recursive, after == 0 ? 0 : after + 1);
    boolean done = false;
    while (!done) {
      KeyEvent event = watch.next();
      if (!event.isDirectory()) {
        if (recursive) {
          console.line(Bytes.utf8("[" + event.action() + "] " + event.key()));
        }
        event.print(console, arguments.format());
        done = !arguments.is(Option.FOREVER) || console.out().checkError();
      }
    }
  }

  /**
   * Runs a command for each change, without waiting for the one before. Without a {@code --} the
   * last argument is the key. As in etcdctl, {@code --after-index N} begins at N + 2.
   */
  public void exec() throws Failure {
    var children = new ChildProcesses(CHILDREN_MAX);
    var cluster = Watch.connect(arguments, console);
    children.forwardSignals(0);
    List<String> words = arguments.positional();
    int dashes = words.indexOf("--");
    List<String> command =
        dashes < 0
            ? words.subList(0, Math.max(0, words.size() - 1))
            : words.subList(dashes + 1, words.size());
    if (command.isEmpty()) {
      throw Failure.error(Failure.REFUSED, "key and command to exec required");
    }
    String key = dashes < 0 ? words.getLast() : words.getFirst();
    long after = arguments.number(Option.AFTER_INDEX);
    var watch = new Watch(cluster, key, arguments.is(Option.RECURSIVE), after == 0 ? 0 : after + 2);
    try {
      while (true) {
        KeyEvent event = watch.next();
        if (event.isDirectory()) {
          console.err().print("Ignored dir " + event.key() + " change");
        } else {
          start(children, command, event);
        }
      }
    } finally {
      children.stop("TERM");
    }
  }

  private void start(ChildProcesses children, List<String> command, KeyEvent event) throws Failure {
    var builder = ChildProcesses.builder(command);
    builder.redirectOutput(Redirect.INHERIT).redirectError(Redirect.INHERIT);
    builder.redirectInput(Redirect.from(new java.io.File("/dev/null")));
    Map<String, String> variables = builder.environment();
    try {
      variables.put("ETCD_WATCH_ACTION", event.action());
      variables.put("ETCD_WATCH_MODIFIED_INDEX", Long.toString(event.modifiedIndex()));
      variables.put("ETCD_WATCH_KEY", event.key());
      String value = event.node().at("value").text();
      if (Bytes.utf8(value).length() > VARIABLE_BYTES_MAX) {
        throw new IllegalArgumentException("too long");
      }
      variables.put("ETCD_WATCH_VALUE", value);
      children.start(builder);
    } catch (IllegalArgumentException zeroByteOrTooLong) {
      console
          .err()
          .println(
              "Ignored " + event.key() + ": its value can't be passed in an environment variable");
    } catch (IOException unable) {
      console.err().print(unable.getMessage());
      throw new Failure(Failure.REFUSED, "");
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
    }
  }
}
