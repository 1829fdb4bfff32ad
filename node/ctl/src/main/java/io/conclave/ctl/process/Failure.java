package io.conclave.ctl.process;

import io.conclave.systemd.Service;

/** Ends a command with a message for stderr and an exit status. */
public class Failure extends Exception {
  private static final long serialVersionUID = 1L;

  /** Exit status for bad arguments, and for failures of commands that are not about keys. */
  public static final int REFUSED = 1;

  /** Exit status if no endpoint could be reached at the start. */
  public static final int NO_CONNECTION = 2;

  /** Exit status if a key command failed. */
  public static final int SERVER = 4;

  /** Exit status if no member is healthy, or {@code doctor} has findings. */
  public static final int UNHEALTHY = 5;

  /** Exit status if {@code compare} found differences. */
  public static final int DIFFERENT = 5;

  /** Exit status of a systemd service with an invalid setting: {@code EX_CONFIG} of sysexits.h. */
  private static final int MISCONFIGURED = 78;

  private final int status;

  public Failure(int status, String text) {
    super(text);
    this.status = status;
  }

  /** Creates a failure with the {@code Error:} prefix that key commands use. */
  public static Failure error(int status, String text) {
    return new Failure(status, "Error:  " + text);
  }

  /** Creates a usage error. The text should say what is wrong and how to correct it. */
  public static Failure usage(String text) {
    return new Failure(REFUSED, text);
  }

  /**
   * Returns this failure for a setting that no repetition makes valid. A systemd service exits with
   * a status of its own then, because etcdctl's statuses also stand for problems that pass.
   */
  public Failure ofInvalidSetting() {
    return Service.isThisProcess()
        ? new Failure(MISCONFIGURED, String.valueOf(getMessage()))
        : this;
  }

  public int status() {
    return status;
  }
}
