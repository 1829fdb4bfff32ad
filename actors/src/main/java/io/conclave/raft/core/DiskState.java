package io.conclave.raft.core;

/**
 * The state of a member's disks. If several states apply, the first one counts.
 *
 * <p>Each observer reports the states that it can measure. The core knows whether it can store
 * entries, and its member also knows the reserve. A member's status shows the duration of its
 * syncs, but does not distinguish {@link #FULL} from {@link #NEARLY_FULL}.
 */
public enum DiskState {
  /** The journal takes no more entries. */
  FULL("full"),
  /** The member has a {@link Stall}. */
  HUNG("hung"),
  /** The disk has only its reserve left, so the member refuses the writes that store data. */
  NEARLY_FULL("full"),
  SLOW("slow"),
  HEALTHY("healthy"),
  /** The member is down, or has sent no current report. */
  UNKNOWN("unknown");

  private final String text;

  DiskState(String text) {
    this.text = text;
  }

  /** Whether the member takes no new data for lack of space. */
  public boolean lacksRoom() {
    return this == FULL || this == NEARLY_FULL;
  }

  /** Whether the disk is known to have a fault. */
  public boolean isFaulty() {
    return this != HEALTHY && this != UNKNOWN;
  }

  /** Returns the state as it is displayed, and as it is written in JSON. */
  public String text() {
    return text;
  }
}
