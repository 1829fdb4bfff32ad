package io.conclave.metrics;

import java.util.Locale;

/** The kinds of faults that a member heals by itself. Each points to a bug or to bad hardware. */
public enum Repair {
  /** An actor has failed, and its supervisor lets the member continue. */
  RESTARTED_ACTOR,
  /** A damaged value was written again, became readable again, or is no longer needed. */
  REPAIRED_VALUE,
  /** A snapshot was damaged, so the member uses another one. */
  SKIPPED_SNAPSHOT,
  /** Data that differed from that of other members was replaced with theirs. */
  REPLACED_STATE,
  /** The files of a refused member were moved away, so that it can join under a new id. */
  FILES_SET_ASIDE;

  /** Returns the name in metrics and files, which must never change. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
