package io.conclave.node;

/**
 * Signals that an embedded member has ended. The message gives the reason. If a fatal error ended
 * the member, such as a missing class, that error is the cause.
 */
public final class MemberEnded extends Exception {
  private static final long serialVersionUID = 1L;

  MemberEnded(String reason) {
    super(reason);
  }

  MemberEnded(Throwable fatal) {
    super("a fatal error ended the member: " + fatal, fatal);
  }
}
