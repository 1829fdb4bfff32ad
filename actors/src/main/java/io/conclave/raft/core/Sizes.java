package io.conclave.raft.core;

/**
 * Size limits, in bytes, of everything that carries a command from a client to the disks of all
 * members. A command that fits one stage but not the next would stop the cluster, so {@code
 * SizesTest} checks them against each other.
 */
public final class Sizes {
  /** Maximum size of a key. The cost of an operation can grow with the length of its key. */
  public static final int KEY_MAX = 32 << 10;

  /** Maximum size of a value, or of the HTTP form that holds it. */
  public static final int VALUE_MAX = 10 << 20;

  /**
   * Maximum size of the request line and headers, which may also hold a value; as in Go's server.
   */
  public static final int HEAD_MAX = 1 << 20;

  /** Maximum size of an encoded command. */
  public static final int COMMAND_MAX = KEY_MAX + VALUE_MAX + HEAD_MAX;

  /** Maximum size of a message between members. */
  public static final int MESSAGE_MAX = 12 << 20;

  /**
   * Maximum size of a piece of a split message, and of an unsplit message with entries, on the
   * connection for large messages.
   */
  public static final int PIECE_MAX = 1 << 20;

  /** Maximum size of any other unsplit message. */
  public static final int WHOLE_MAX = 224 << 10;

  /** Size of a snapshot chunk in a transfer. Only the last chunk may be smaller. */
  public static final int SNAPSHOT_CHUNK = 128 << 10;

  /** Maximum size of an Artery frame on the connection for large messages. */
  public static final int LARGE_FRAME = 2 << 20;

  /** Maximum size of an Artery frame on the ordinary connection. */
  public static final int FRAME = 256 << 10;

  /** Maximum size of the entries in one journal event, unless a single entry is larger. */
  public static final int EVENT_MAX = 4 << 20;

  /**
   * Maximum size of one write to the journal. A larger one fails, and a failed write ends the
   * process.
   */
  public static final int JOURNAL_WRITE_MAX = 32 << 20;

  private Sizes() {}
}
