package io.conclave.raft.core;

/** The write that a {@linkplain DiskState#HUNG hung} disk has not finished for some time. */
public enum Stall {
  JOURNAL("a write to the journal does not finish: check the disk of --wal-dir or --data-dir"),
  SNAPSHOT("the log is full, and no snapshot gets saved: check the disk of --data-dir");

  private final String message;

  Stall(String message) {
    this.message = message;
  }

  /** Returns the cause and the remedy, for the operator. */
  public String message() {
    return message;
  }
}
