package io.conclave.member;

/**
 * The reason for which a member's process exits. The numbers are part of the documented interface.
 */
public enum ExitCode {
  /** The member was removed from its cluster. */
  REMOVED(0),
  /**
   * The journal can't be opened now, or needs a later version of the program or a larger heap. The
   * data is intact.
   */
  START_REFUSED(1),
  /** A journal write or sync failed or was rejected: nothing after it may be acknowledged. */
  JOURNAL_FAILED(10),
  /** The data on disk is incomplete or inconsistent. */
  DAMAGED_DATA(11),
  /** The Raft subtree failed too many times in a row. */
  RESTARTS_EXHAUSTED(12),
  /** The member's identity was refused by its cluster. */
  IDENTITY_REFUSED(13);

  private final int number;

  ExitCode(int number) {
    this.number = number;
  }

  public int number() {
    return number;
  }
}
