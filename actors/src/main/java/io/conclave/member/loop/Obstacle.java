package io.conclave.member.loop;

/** The reason why this member cannot serve, although others may. See {@link ObstacleRule}. */
public enum Obstacle {
  NO_LEADER("it has no contact with a leader or a quorum"),
  NO_QUORUM("no quorum stores the leader's entries: check the disks, the network and its MTU"),
  BEHIND("it is far behind its leader"),
  /** The member still follows the log, so its watches get their events. */
  UNHEARD("the leader makes no progress with this member: check its disk, the network and its MTU"),
  DISK_HUNG("its disk hangs"),
  DISK_FULL("the disk is full, so the member stores no writes"),
  /** The member still follows the log, and refuses only the writes that store data. */
  DISK_NEARLY_FULL("its disk is nearly full");

  private final String text;

  Obstacle(String text) {
    this.text = text;
  }

  /** Returns the reason for the log and the probes. */
  public String text() {
    return text;
  }

  /** Whether the member can serve no call that needs a quorum, not even a read. */
  public boolean stopsReads() {
    return this != DISK_NEARLY_FULL;
  }

  /** Whether the member gets no new writes, so that its watches stand still too. */
  public boolean stopsLog() {
    return stopsReads() && this != UNHEARD;
  }

  /** Whether a call that requires a leader gets an error of its own for this. */
  public boolean isOfLeader() {
    return this == NO_LEADER || this == NO_QUORUM;
  }
}
