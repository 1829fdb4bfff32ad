package io.conclave.member.recovery;

/**
 * The newest write of a client that a data directory holds. Directories that have gone different
 * ways use the same terms and indexes for different entries, so writes are ordered by time first.
 *
 * @param wallMillis the time with which the leader stamped the entry
 * @param index the log index of the entry
 */
public record NewestWrite(long wallMillis, long index) {
  /** The directory began empty, and has accepted no write. */
  public static final NewestWrite NONE = new NewestWrite(0, 0);

  /** The directory has data whose age does not matter. */
  public static final NewestWrite SOME = new NewestWrite(0, 1);

  public boolean exists() {
    return index > 0;
  }

  boolean isAfter(NewestWrite other) {
    return wallMillis == other.wallMillis ? index > other.index : wallMillis > other.wallMillis;
  }
}
