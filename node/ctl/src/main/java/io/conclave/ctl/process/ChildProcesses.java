package io.conclave.ctl.process;

import static java.util.Objects.requireNonNull;

import io.conclave.signal.Signals;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Manages child processes. Termination signals are forwarded to them, and a child that still runs
 * ten seconds after the signal is killed, so that it does not outlive this process.
 */
public final class ChildProcesses {
  private static final int SECONDS_TO_END = 10;

  /** The prefix of the variables in which {@code override} in launch.sh notes the former values. */
  private static final String CALLERS = "CONCLAVE_CALLERS_";

  private final int max;
  private final List<Process> running = new ArrayList<>();

  /**
   * Creates an empty set of children.
   *
   * @param max maximum number running at once; a further start waits for the oldest to exit
   */
  public ChildProcesses(int max) {
    this.max = max;
  }

  /** Prepares a user's command, with the environment that the launcher has got from its caller. */
  public static ProcessBuilder builder(List<String> command) {
    var builder = new ProcessBuilder(command);
    Map<String, String> variables = builder.environment();
    for (String note : List.copyOf(variables.keySet())) {
      if (note.startsWith(CALLERS)) {
        String name = note.substring(CALLERS.length());
        String before = requireNonNull(variables.remove(note));
        variables.compute(name, (unused, own) -> before.isEmpty() ? null : before.substring(1));
      }
    }
    return builder;
  }

  /**
   * Installs handlers that forward termination signals to the children and then exit this process.
   *
   * @param afterInterrupt the exit status after Ctrl-C
   */
  public void forwardSignals(int afterInterrupt) {
    Signals.TERMINATING.forEach((name, number) -> {
      int status = name.equals("INT") ? afterInterrupt : Signals.EXIT_STATUS_BASE + number;
      Signals.on(name, () -> end(name, status));
    });
  }

  /** Starts a child. If the maximum number is running, first waits for the oldest to exit. */
  public Process start(ProcessBuilder command) throws IOException, InterruptedException {
    Process oldest = null;
    synchronized (running) {
      running.removeIf(child -> !child.isAlive());
      oldest = running.size() < max ? null : running.getFirst();
    }
    if (oldest != null) {
      oldest.waitFor();
    }
    synchronized (running) {
      Process child = command.start();
      running.add(child);
      return child;
    }
  }

  /**
   * Sends a signal to the children and waits for them. Those that do not exit in time are killed.
   */
  public void stop(String signal) {
    List<ProcessHandle> all = new ArrayList<>();
    synchronized (running) {
      running.forEach(child -> all.addAll(Signals.withDescendants(child)));
    }
    Signals.send(signal, all);
    awaitEnd(all, TimeUnit.SECONDS.toNanos(SECONDS_TO_END));
  }

  /** Waits up to {@code nanos} for the processes to exit, and kills the rest. */
  public static void awaitEnd(List<ProcessHandle> all, long nanos) {
    long deadlineNanos = System.nanoTime() + nanos;
    for (ProcessHandle one : all) {
      try {
        one.onExit().get(Math.max(0, deadlineNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
      } catch (TimeoutException | ExecutionException late) {
        one.descendants().forEach(ProcessHandle::destroyForcibly);
        one.destroyForcibly();
      } catch (InterruptedException ended) {
        all.forEach(ProcessHandle::destroyForcibly);
        return;
      }
    }
  }

  private void end(String signal, int status) {
    stop(signal);
    Runtime.getRuntime().halt(status);
  }
}
