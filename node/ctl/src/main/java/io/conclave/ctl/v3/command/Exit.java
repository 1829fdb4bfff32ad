package io.conclave.ctl.v3.command;

import io.conclave.ctl.process.Failure;

/** The exit statuses of etcdctl 3. */
public enum Exit {
  ERROR(1),
  BAD_CONNECTION(2),
  INVALID_INPUT(3),
  BAD_FEATURE(4),
  INTERRUPTED(5),
  IO(6),
  /** etcdctl has no such status. */
  DRIFT(7),
  BAD_ARGUMENTS(128);

  private final int status;

  Exit(int status) {
    this.status = status;
  }

  /** Returns a failure that prints {@code Error: } and the text. */
  public Failure because(String text) {
    return new Failure(status, "Error: " + text);
  }

  /** Like {@link #because}, for a setting that is wrong in itself. */
  public Failure invalid(String text) {
    return because(text).ofInvalidSetting();
  }

  /** Returns a failure that prints nothing. */
  public Failure silently() {
    return new Failure(status, "");
  }
}
