package io.conclave.base;

/**
 * Thrown when the cluster uses a format version that this program can't read. The member has to
 * stop before it applies any of that data; its own data is intact. The message tells the operator
 * what to do.
 */
public final class LaterVersion extends MemberUnfit {
  private static final long serialVersionUID = 1;

  /**
   * @param what the kind of data: commands or snapshots
   * @param found the version that the cluster writes
   * @param known the latest version that this program reads
   */
  public LaterVersion(String what, int found, int known) {
    super(
        ("The cluster uses %s of version %d, and this program reads them up to version %d:"
                + " start the member with the version of Conclave that the other members run.")
            .formatted(what, found, known));
  }
}
