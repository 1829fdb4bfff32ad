package io.conclave.persistence.disk;

import java.io.IOException;

/**
 * Signals that the files on disk cannot be what this member wrote and acknowledged. The message
 * describes the damage and what to do. The process must not serve from such a directory (exit code
 * 11).
 */
public final class DamagedData extends IOException {
  private static final long serialVersionUID = 1L;

  private static final String ADVICE =
      " Nothing was changed. Acknowledged writes may be missing here, so don't repair the files by"
          + " hand: in a cluster remove this member and add it again with an empty data directory;"
          + " a single member must be restored from a backup, into an empty directory.";

  private final String finding;

  public DamagedData(String finding) {
    this(finding, null);
  }

  public DamagedData(String finding, Throwable cause) {
    super(finding + ADVICE, cause);
    this.finding = finding;
  }

  /** Returns the description of the damage, without the advice. */
  public String finding() {
    return finding;
  }
}
