package io.conclave.node;

import io.conclave.signal.Signals;
import java.util.concurrent.TimeUnit;

/**
 * Handles the signals that end this process. The process stops gracefully and then dies of the
 * signal, as etcd does (pkg/osutil): systemd and scripts treat that as a clean end, but exit code
 * 143 as a failure. The first process of a container can't die of a signal, and exits with 0.
 */
final class StopSignals {
  /** Name of the thread that writes the Flight Recorder's recordings at shutdown. */
  private static final String RECORDER = "JFR Shutdown Hook";

  private static final long RECORDER_SECONDS_MAX = 10;

  /** The name of the received signal, or "" if none was received. */
  private static volatile String receivedSignal = "";

  private StopSignals() {}

  /**
   * Installs the handlers. A signal that was ignored when the process began stays ignored (nohup).
   */
  static void install() {
    Signals.TERMINATING.forEach(
        (name, number) -> Signals.onUnlessIgnored(name, () -> stop(name, number)));
  }

  private static void stop(String name, int number) {
    receivedSignal = name;
    System.exit(Signals.EXIT_STATUS_BASE + number);
  }

  /**
   * Kills the process with the received signal, as the last step of the shutdown. Returns if no
   * signal caused the shutdown.
   */
  static void dieOfReceivedSignal() {
    if (receivedSignal.isEmpty()) {
      return;
    }
    try {
      for (Thread other : Thread.getAllStackTraces().keySet()) {
        if (other.getName().equals(RECORDER)) {
          other.join(TimeUnit.SECONDS.toMillis(RECORDER_SECONDS_MAX));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (ProcessHandle.current().pid() == 1) {
      Runtime.getRuntime().halt(0);
    }
    Signals.dieOf(receivedSignal);
  }
}
