package io.conclave.node.log;

import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;

/**
 * The log for the time until startup is certain to proceed. It has the format and the outputs of
 * the later log, but does not load the logging library, so that a refused start takes only a tenth
 * of a second.
 */
public final class StartupLog {
  private static final String LEVELS = "DIWE";

  private final InstantSource clock;
  private final Optional<Logger> hostLogger;
  private LogOutputs outputs;
  private char lowestLevel = 'I';
  private boolean holding;
  private final List<Line> held = new ArrayList<>();
  private final Set<String> ignoredFlags = new TreeSet<>();

  private record Line(Instant time, char level, String text, boolean atAnyLevel) {
    String formatted() {
      return LogFormat.current().line(time, level, "node", text, List.of()) + "\n";
    }
  }

  public StartupLog(PrintStream out, InstantSource clock) {
    this(LogOutputs.of(out), clock, Optional.empty());
  }

  private StartupLog(LogOutputs outputs, InstantSource clock, Optional<Logger> hostLogger) {
    this.outputs = outputs;
    this.clock = clock;
    this.hostLogger = hostLogger;
  }

  /** Returns the log of the server, which writes to stderr until the flags name its outputs. */
  public static StartupLog ofServer() {
    return new StartupLog(LogOutputs.current(), InstantSource.system(), Optional.empty());
  }

  /** Returns the log of an embedded member, which passes its lines to the application's logger. */
  public static StartupLog to(Logger logger) {
    return new StartupLog(LogOutputs.current(), InstantSource.system(), Optional.of(logger));
  }

  /** Holds lines back until {@link #release}, because the flags for the log are not read yet. */
  public synchronized void hold() {
    holding = true;
  }

  /**
   * Writes the held lines, and all later ones, to {@code to}.
   *
   * @param lowest the letter of the lowest level that is written
   */
  public synchronized void release(LogOutputs to, char lowest) {
    outputs = to;
    lowestLevel = lowest;
    release();
  }

  /** Writes the held lines, if there are any, and stops holding lines back. */
  public synchronized void release() {
    holding = false;
    held.forEach(this::write);
    held.clear();
  }

  /** Logs why the start is refused. The line also goes to stderr if the log does not. */
  public synchronized void refusal(String text) {
    release();
    errorAlsoOnStderr(text);
    outputs.flush();
  }

  /** Logs an error that an operator must see even without the log's files. */
  public synchronized void errorAlsoOnStderr(String text) {
    error(text);
    copyToStderr(outputs, clock.instant(), text);
  }

  /** Shows on stderr why the process ends, if the logging library writes the reason elsewhere. */
  public static void copyToStderr(String reason) {
    copyToStderr(LogOutputs.current(), Instant.now(), reason);
  }

  private static void copyToStderr(LogOutputs outputs, Instant time, String text) {
    if (!outputs.hasStderr()) {
      LogOutputs.printToStderr('E', new Line(time, 'E', text, true).formatted());
    }
  }

  public void error(String text) {
    line('E', text, false);
  }

  public void warn(String text) {
    line('W', text, false);
  }

  /** Warns of a flag whose value is invalid, and remembers the flag for {@code doctor}. */
  public synchronized void ignored(String flag, String text) {
    ignoredFlags.add(flag);
    warn(text);
  }

  /** Returns the names of the flags whose values were {@link #ignored}, without dashes. */
  public synchronized List<String> ignoredFlags() {
    return List.copyOf(ignoredFlags);
  }

  /** Logs a warning that {@code --log-level} does not suppress. */
  public void warnAtAnyLevel(String text) {
    line('W', text, true);
  }

  public void info(String text) {
    line('I', text, false);
  }

  private synchronized void line(char level, String text, boolean atAnyLevel) {
    var line = new Line(clock.instant(), level, text, atAnyLevel);
    if (holding) {
      held.add(line);
    } else {
      write(line);
    }
  }

  private void write(Line line) {
    if (hostLogger.isPresent()) {
      switch (line.level) {
        case 'E' -> hostLogger.get().error(line.text);
        case 'W' -> hostLogger.get().warn(line.text);
        default -> hostLogger.get().info(line.text);
      }
    } else if (line.atAnyLevel || LEVELS.indexOf(line.level) >= LEVELS.indexOf(lowestLevel)) {
      outputs.write(line.level, line.formatted());
    }
  }

  /** Returns a log that discards its lines. */
  public static StartupLog silent() {
    return new StartupLog(
        new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8),
        InstantSource.system());
  }
}
