package io.conclave.ctl.process;

import java.io.PrintStream;

/**
 * Ends a command whose worker thread has died, so that it does not seem to watch or hold a lock.
 */
public final class WorkerFailures implements Thread.UncaughtExceptionHandler {
  private final Thread main = Thread.currentThread();
  private final PrintStream err;

  private WorkerFailures(PrintStream err) {
    this.err = err;
  }

  /** Makes an uncaught exception of any other thread end the process with an error. */
  public static void endProcess(PrintStream err) {
    Thread.setDefaultUncaughtExceptionHandler(new WorkerFailures(err));
  }

  @Override
  public void uncaughtException(Thread thread, Throwable cause) {
    try {
      err.print("Error: the command stops after an internal failure: ");
      cause.printStackTrace(err);
      // A child must not outlive the lock that nobody renews any more.
      ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
    } finally {
      // After the main thread, the JVM exits with an error itself, and runs the shutdown hooks.
      if (!thread.equals(main)) {
        Runtime.getRuntime().halt(Failure.REFUSED);
      }
    }
  }
}
