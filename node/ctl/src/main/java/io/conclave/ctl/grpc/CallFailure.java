package io.conclave.ctl.grpc;

import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.Status.Code;

/** A failed call. Unless a command handles it, it is printed as etcdctl 3 prints it. */
public final class CallFailure extends Failure {
  private static final long serialVersionUID = 1L;

  static final String DEADLINE_EXCEEDED = EtcdError.DEADLINE_EXCEEDED.message();

  /** The status of a call that was handed back has a text for etcd's client, not for people. */
  private static final String CANNOT_SERVE =
      "the member cannot serve: it has no quorum, is far behind, or its disk is full or hangs;"
          + " run 'conclavectl doctor'";

  private final Code code;
  private final String description;
  private final String detail;

  /**
   * @param detail what happened at the endpoints, printed before the error; may be empty
   */
  CallFailure(int exitStatus, Code code, String description, String detail) {
    super(exitStatus, message(detail, text(code, description)));
    this.code = code;
    this.description = description;
    this.detail = detail;
  }

  public CallFailure(Code code, String description) {
    this(REFUSED, code, description, "");
  }

  /** etcd's client prints its own errors without the gRPC code. */
  private static String text(Code code, String description) {
    if (isHandedBack(code, description)) {
      return CANNOT_SERVE;
    }
    return EtcdError.isOfStore(description) || description.equals(DEADLINE_EXCEEDED)
        ? description
        : new Status(code, description).toGoString();
  }

  public Code code() {
    return code;
  }

  /** Returns the message of the gRPC status, such as {@code etcdserver: permission denied}. */
  public String description() {
    return description;
  }

  /** Returns the error as etcdctl prints it after {@code Error: }. */
  public String text() {
    return text(code, description);
  }

  /**
   * Returns this failure as a command with its own message reports it. A failure to authenticate is
   * the same in all commands.
   *
   * @param format the message, in which {@code %s} is {@link #text}
   */
  public Failure reworded(int exitStatus, String format) {
    return status() == NO_CONNECTION
        ? this
        : new Failure(exitStatus, message(detail, format.formatted(text())));
  }

  /**
   * Adds that a change which was sent may take effect, unless it was refused.
   *
   * @param doubt the words that say so
   */
  CallFailure ofChange(String doubt) {
    boolean isRefusal =
        EtcdError.isOfStore(description)
            && !is(EtcdError.WRITE_TIMED_OUT)
            && !is(EtcdError.STOPPED);
    return !(isTemporary() || code == Code.INTERNAL) || isRefusal || description.endsWith(doubt)
        ? this
        : new CallFailure(status(), code, description, (detail + "\n" + doubt).strip());
  }

  private static String message(String detail, String error) {
    return (detail.isEmpty() ? "" : detail + "\n") + "Error: " + error;
  }

  /** Returns why the endpoints could not be used, one a line; empty if a member responded. */
  public String detail() {
    return detail;
  }

  /** Returns whether the call may succeed later or at another member. */
  public boolean isTemporary() {
    return code == Code.UNAVAILABLE || code == Code.DEADLINE_EXCEEDED;
  }

  /** Returns whether the member has certainly not carried out the call, and others may. */
  public boolean isHandedBack() {
    return isHandedBack(code, description);
  }

  private static boolean isHandedBack(Code code, String description) {
    return code == Code.UNAVAILABLE && description.equals(EtcdError.HANDED_BACK.message());
  }

  /** Returns whether a new token is needed, or a first one after authentication was enabled. */
  public boolean isAboutToken() {
    return is(EtcdError.INVALID_TOKEN)
        || is(EtcdError.USER_EMPTY)
        || is(EtcdError.OLD_AUTH_REVISION);
  }

  public boolean is(EtcdError error) {
    return error.isIn(description);
  }
}
