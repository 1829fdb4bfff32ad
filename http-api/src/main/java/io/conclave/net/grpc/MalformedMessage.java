package io.conclave.net.grpc;

/** Thrown when a request message cannot be parsed. The reason is sent to the client. */
public final class MalformedMessage extends Exception {
  private static final long serialVersionUID = 1;

  private final boolean isOverBudget;

  MalformedMessage(String reason) {
    this(reason, false);
  }

  private MalformedMessage(String reason, boolean isOverBudget) {
    super(reason, null, false, false);
    this.isOverBudget = isOverBudget;
  }

  static MalformedMessage overBudget() {
    return new MalformedMessage("other large requests hold the memory: try again", true);
  }

  /** Returns the status for the client: {@code invalid}, unless a later attempt may succeed. */
  public Status status(EtcdError invalid) {
    return isOverBudget ? EtcdError.TOO_MANY_REQUESTS.status() : invalid.status(getMessage());
  }
}
