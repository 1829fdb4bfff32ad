package io.conclave.ctl.process;

import io.conclave.signal.Signals;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The command of {@code conclavectl lock}, in both APIs. It inherits the output. When the lock is
 * lost, or before it can expire, the command and its descendants get SIGTERM and then SIGKILL.
 */
public final class LockedCommand {
  private static final String SETPRIV = "/usr/bin/setpriv";

  /** The time between the two signals if another client may already hold the lock. */
  private static final long GRACE_AFTER_LOSS_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final List<String> words;
  private final LockState lock;
  private final boolean isAsInEtcdctl3;
  private Optional<Process> child = Optional.empty();

  /** The processes that a signal was forwarded to. The lock is held while any of them runs. */
  private volatile List<ProcessHandle> signalled = List.of();

  /**
   * Prepares a command.
   *
   * @param isAsInEtcdctl3 whether the command gets no input, and a missing program is an error of
   *     this process instead of the exit status 127
   */
  public LockedCommand(List<String> words, LockState lock, boolean isAsInEtcdctl3) {
    this.isAsInEtcdctl3 = isAsInEtcdctl3;
    this.words = List.copyOf(words);
    this.lock = lock;
  }

  /**
   * Runs the command and returns its exit status. An interrupt of this thread acts like SIGTERM.
   *
   * @param variables the variables that the command gets in addition to those of this process
   * @throws IOException if the command cannot be started
   * @throws Failure if the lock is lost
   */
  public int run(Map<String, String> variables) throws IOException, Failure {
    List<String> line = new ArrayList<>();
    // setpriv kills the command if this process is killed. It would hide that a program is missing.
    if ((!isAsInEtcdctl3 || isProgram(words.getFirst()))
        && Console.succeeds(SETPRIV, "--pdeathsig", "KILL", "true")) {
      line.addAll(List.of(SETPRIV, "--pdeathsig", "KILL"));
    }
    line.addAll(words);
    var builder = ChildProcesses.builder(line).inheritIO();
    if (isAsInEtcdctl3) {
      builder.redirectInput(new File("/dev/null"));
    }
    builder.environment().putAll(variables);
    Process started = start(builder);
    while (!awaitEnd(started)) {
      if (lock.isLost() || lock.isExpiring()) {
        List<ProcessHandle> all = Signals.withDescendants(started);
        Signals.send("TERM", all);
        long graceNanos = lock.isLost() ? GRACE_AFTER_LOSS_NANOS : Long.MAX_VALUE;
        ChildProcesses.awaitEnd(all, Math.min(graceNanos, lock.nanosUntilKill()));
        throw lock.failure("the command was stopped");
      }
    }
    ChildProcesses.awaitEnd(signalled, lock.nanosUntilKill());
    return started.exitValue();
  }

  /** Forwards a signal to the command and its descendants, or else runs {@code beforeStart}. */
  public synchronized void forward(String signal, Runnable beforeStart) {
    unlessStarted(beforeStart);
    child.ifPresent(started -> {
      signalled = Signals.withDescendants(started);
      Signals.send(signal, signalled);
    });
  }

  /** Runs an action if the command has not started. The command does not start meanwhile. */
  public synchronized void unlessStarted(Runnable action) {
    if (child.isEmpty()) {
      action.run();
    }
  }

  private static boolean isProgram(String name) {
    Stream<File> candidates =
        name.contains("/")
            ? Stream.of(new File(name))
            : Stream.of(System.getenv().getOrDefault("PATH", "").split(":", -1))
                .map(directory -> new File(directory.isEmpty() ? "." : directory, name));
    return candidates.anyMatch(file -> file.isFile() && file.canExecute());
  }

  private synchronized Process start(ProcessBuilder builder) throws IOException, Failure {
    if (lock.isLost() || lock.isExpiring()) {
      throw lock.failure("the command was not started");
    }
    if (Thread.interrupted()) {
      throw new Failure(Failure.REFUSED, "Error: interrupted before the command was started");
    }
    Process started = builder.start();
    child = Optional.of(started);
    return started;
  }

  private boolean awaitEnd(Process started) {
    try {
      return started.waitFor(LockState.PAUSE);
    } catch (InterruptedException interrupted) {
      forward("TERM", () -> {});
      return false;
    }
  }
}
