package io.conclave.member.recovery;

/**
 * The clients' data in a directory, as a member reports it to a peer that it refuses.
 *
 * @param restoreFlags a digest of the {@code --restore-from} and the token that created the
 *     directory, or 0
 */
public record Holdings(NewestWrite newest, LastChange lastChange, long restoreFlags) {
  /** The last event that changed the data or its cluster. */
  public enum LastChange {
    /** A client's write. This also stands for an unknown event. */
    WRITE,
    RESTORE,
    FORCED_START
  }

  /** Returns the holdings of a directory of which only the newest write is known. */
  public static Holdings of(NewestWrite newest) {
    return new Holdings(newest, LastChange.WRITE, 0);
  }

  /** Whether the directory has data that its flags would not create again. */
  public boolean hasWrites() {
    return newest.exists() && !isOnlyRestoredByFlags();
  }

  /** Whether the flags alone would create the same directory again. */
  public boolean isOnlyRestoredByFlags() {
    return lastChange == LastChange.RESTORE && restoreFlags != 0;
  }

  /**
   * Whether this directory only repeats the restore after which {@code other} has accepted writes.
   *
   * @param haveSameFounders whether both began with the same member ids, and so from the same data
   *     and token. Otherwise the flags must be equal, as after a newer backup has replaced the file
   */
  boolean repeatsRestoreOf(Holdings other, boolean haveSameFounders) {
    return isOnlyRestoredByFlags()
        && other.newest.exists()
        && other.lastChange != LastChange.RESTORE
        && (haveSameFounders || restoreFlags == other.restoreFlags);
  }
}
