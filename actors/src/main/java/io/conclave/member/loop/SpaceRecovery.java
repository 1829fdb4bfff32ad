package io.conclave.member.loop;

/**
 * Decides when a member with a full disk takes snapshots to get space back. Puts are refused then,
 * so no snapshot would become due, and the journal and the old snapshots would stay.
 */
final class SpaceRecovery {
  /** The journal is deleted only up to the second newest snapshot. */
  private static final int SNAPSHOTS = 2;

  /** A smaller change of the free space or of the store is not worth the snapshots. */
  private static final long STEP_BYTES = 4 << 20;

  private int wanted;

  /** The most room since the last of these snapshots. */
  private long highestRoom = Long.MAX_VALUE;

  /** The size of the store that filled the disk, less what has been recovered since. */
  private long filledBytes;

  /**
   * @param roomBytes the space for more data; negative while the disk is full
   * @param storeBytes the size of the live data and the history
   */
  boolean wantsSnapshot(long roomBytes, long storeBytes) {
    boolean isFilling = roomBytes < 0 && roomBytes + STEP_BYTES < highestRoom;
    boolean hasShrunk = storeBytes < filledBytes - Math.max(STEP_BYTES, filledBytes / 10);
    if ((isFilling && wanted == 0) || hasShrunk) {
      wanted = SNAPSHOTS;
      filledBytes = storeBytes;
    }
    highestRoom = Math.max(highestRoom, roomBytes);
    return wanted > 0;
  }

  /** Records the end of any snapshot. A failed one counts, so that it is not repeated for ever. */
  void snapshotEnded() {
    if (wanted > 0 && --wanted == 0) {
      highestRoom = Long.MIN_VALUE;
    }
  }
}
