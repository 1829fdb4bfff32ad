package io.conclave.node.log;

import io.conclave.systemd.Priority;
import io.conclave.systemd.StandardStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The destinations of the log ({@code --log-outputs}), which {@link StartupLog} and the logging
 * library share. A line that an output fails to write goes to stderr instead. If a standard stream
 * leads to systemd's journal, its lines have their priorities. Thread-safe.
 */
public final class LogOutputs {
  private static final String STDERR_NAME = "stderr";
  private static final String FILE_URL = "file://";
  static final Output STDERR = LogOutputs::printToStderr;
  static final Output STDOUT =
      (level, text) ->
          InheritedOutput.OUT.print(
              System.out, StandardStream.OUT.format(Priority.ofLevel(level), text));

  private static volatile LogOutputs current = new LogOutputs(List.of(STDERR), true);

  private final List<Sink> sinks;

  /** Whether the lines arrive where stderr leads, so that a copy would repeat them. */
  private final boolean hasStderr;

  /** One destination. */
  interface Output {
    /**
     * @param text one or more lines, each with its terminator
     */
    void write(char level, String text) throws IOException;
  }

  /** An output that deals with its own failures. */
  interface Sink {
    void write(char level, String text);

    /** Waits until the lines so far are written, or the deadline has come. */
    default void flush(long deadlineNanos) throws InterruptedException {}
  }

  private LogOutputs(List<Output> outputs, boolean hasStderr) {
    this.hasStderr = hasStderr;
    List<Sink> all = new ArrayList<>();
    for (Output output : outputs) {
      // The direct connection to the journal may have replaced stderr.
      boolean fallsBack = !hasStderr || (output instanceof Journal && !outputs.contains(STDERR));
      Sink sink = (level, text) -> write(output, level, text, fallsBack);
      all.add(outputs.size() > 1 ? QueuedOutput.start(sink) : sink);
    }
    this.sinks = List.copyOf(all);
  }

  /** Returns the outputs that consist of one stream, which stands for stderr. */
  static LogOutputs of(PrintStream stderr) {
    return new LogOutputs(List.of((level, text) -> stderr.print(text)), true);
  }

  /**
   * Opens the outputs of these names, or stderr if there are none.
   *
   * @param rotation applies to each file
   * @param unwritable receives the failure of each file that cannot be opened; stderr replaces it
   */
  public static LogOutputs open(
      List<String> names,
      Optional<LogFile.Rotation> rotation,
      StartupLog log,
      Consumer<IOException> unwritable) {
    List<Output> outputs = new ArrayList<>();

    for (String name : names.stream().map(LogOutputs::canonical).distinct().toList()) {
      outputs.add(
          switch (name) {
            case STDERR_NAME -> STDERR;
            case "stdout" -> STDOUT;
            case "systemd/journal" -> journal(Journal.SOCKET, log);
            default -> file(name, rotation, unwritable);
          });
    }

    if (outputs.isEmpty()) {
      outputs.add(STDERR);
    }
    return withoutRepetition(
        outputs, StandardStream.OUT.isJournal(), StandardStream.ERR.isJournal());
  }

  /** Keeps one of the outputs that lead to the journal, and prefers the direct connection. */
  static LogOutputs withoutRepetition(
      List<Output> named, boolean stdoutIsJournal, boolean stderrIsJournal) {
    List<Output> toJournal =
        named.stream()
            .filter(output ->
                output instanceof Journal
                    || (stdoutIsJournal && output.equals(STDOUT))
                    || (stderrIsJournal && output.equals(STDERR)))
            .sorted(Comparator.comparing(output -> !(output instanceof Journal)))
            .toList();
    List<Output> outputs = new ArrayList<>(named.stream().distinct().toList());
    outputs.removeIf(output -> toJournal.indexOf(output) > 0);
    return new LogOutputs(
        outputs, outputs.contains(STDERR) || (stderrIsJournal && !toJournal.isEmpty()));
  }

  /** Writes lines to stderr, whatever the outputs are. */
  public static void printToStderr(char level, String text) {
    InheritedOutput.ERR.print(System.err, StandardStream.ERR.format(Priority.ofLevel(level), text));
  }

  /** Whether one of these outputs is a file. */
  public static boolean namesFile(List<String> names) {
    return names.stream()
        .map(LogOutputs::canonical)
        .anyMatch(name -> !List.of(STDERR_NAME, "stdout", "systemd/journal").contains(name));
  }

  /** Returns the absolute path of an output, which for a standard stream is its device. */
  public static Path fileOf(String name) {
    return switch (canonical(name)) {
      case STDERR_NAME, "stdout" -> Path.of("/dev", canonical(name));
      default -> Path.of(canonical(name)).toAbsolutePath().normalize();
    };
  }

  private static String canonical(String name) {
    return switch (name) {
      case "default", "/dev/stderr" -> STDERR_NAME;
      case "/dev/stdout" -> "stdout";
      default -> name.startsWith(FILE_URL) ? name.substring(FILE_URL.length()) : name;
    };
  }

  private static Output file(
      String name, Optional<LogFile.Rotation> rotation, Consumer<IOException> unwritable) {
    try {
      return new LogFile(path(name), rotation, InstantSource.system());
    } catch (IOException failed) {
      unwritable.accept(failed);
      return STDERR;
    }
  }

  private static Path path(String name) throws IOException {
    try {
      return Path.of(name);
    } catch (InvalidPathException invalid) {
      throw new IOException(invalid.getMessage(), invalid);
    }
  }

  static Output journal(Path socket, StartupLog log) {
    try {
      return new Journal(socket);
    } catch (IOException missing) {
      log.warn(
          "--log-outputs: systemd's journal is not reachable at " + socket + ", so stderr is used");
      return STDERR;
    }
  }

  /** Selects the outputs of the logging library. */
  public static void use(LogOutputs outputs) {
    current = outputs;
  }

  static LogOutputs current() {
    return current;
  }

  boolean hasStderr() {
    return hasStderr;
  }

  synchronized void write(char level, String text) {
    for (Sink sink : sinks) {
      sink.write(level, text);
    }
  }

  private static void write(Output output, char level, String text, boolean fallsBack) {
    try {
      output.write(level, text);
    } catch (IOException | UncheckedIOException unwritable) {
      if (fallsBack) {
        printToStderr(level, text);
      }
    }
  }

  /** Waits until all outputs have their lines, but at most a second. */
  void flush() {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
    try {
      for (Sink sink : sinks) {
        sink.flush(deadline);
      }
    } catch (InterruptedException ending) {
      Thread.currentThread().interrupt();
    }
  }
}
