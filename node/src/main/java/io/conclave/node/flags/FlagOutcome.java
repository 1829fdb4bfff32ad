package io.conclave.node.flags;

/** The outcome of a setting. It is the same for a flag, its variable and its key in a file. */
enum FlagOutcome {
  /** The setting is obeyed. A malformed value refuses the start. */
  OBEYED(""),

  /**
   * The setting is obeyed. A malformed value causes a warning and leaves the default, because
   * released versions accepted any value.
   */
  OBEYED_IF_VALID(""),

  /** The setting is accepted, because it tunes a part of etcd that does not exist here. */
  NO_EFFECT("No effect"),

  /**
   * A value other than the default causes a warning. It requests something that Conclave does not
   * do, but restricts no access, and released versions accepted it.
   */
  UNSUPPORTED("No effect, with a warning"),

  /** A value other than the default refuses the start. */
  REFUSED("Refused");

  private final String label;

  FlagOutcome(String label) {
    this.label = label;
  }

  boolean isObeyed() {
    return label.isEmpty();
  }

  /** Returns a flag's description as a sentence that includes this outcome. */
  String describe(String description) {
    return isObeyed() ? description : label + ": " + description + ".";
  }
}
