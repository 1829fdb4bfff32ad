package io.conclave.base;

/** A {@link Value} can't be read from the disk. The message names the file and the remedy. */
public final class UnreadableValue extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private static final int KEY_BYTES_SHOWN = 256;

  /** Why the value can't be read. */
  public enum Reason {
    /** Its file is missing, too short or unreadable, or its checksum does not match. */
    DAMAGED,

    /** It was compacted away while a slow reader still held an old tree. No data is lost. */
    RELEASED
  }

  private final Reason reason;

  public UnreadableValue(Reason reason, String message) {
    super(message, null, false, false);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }

  /** Returns this failure with the key of the value in its message. */
  public UnreadableValue ofKey(Bytes key) {
    String name = key.slice(0, Math.min(key.length(), KEY_BYTES_SHOWN)).utf8();
    return new UnreadableValue(
        reason, "the value of the key \"%s\" can't be read: %s".formatted(name, getMessage()));
  }
}
