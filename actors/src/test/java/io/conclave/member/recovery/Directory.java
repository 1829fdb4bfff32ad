package io.conclave.member.recovery;

import io.conclave.member.recovery.DirectoryRules.Evidence;
import io.conclave.member.recovery.Holdings.LastChange;
import java.util.Optional;

/** Typical contents of a data directory, for tables of cases. */
public enum Directory {
  EMPTY(0, 0, LastChange.WRITE, 0),
  OLD(10, 5, LastChange.WRITE, 0),
  NEW(20, 9, LastChange.WRITE, 0),
  /** Its newest write has a later time than that of {@link #NEW}, but the same index. */
  LATER_CLOCK(30, 9, LastChange.WRITE, 0),
  /** Its newest write has the time of that of {@link #NEW}, but a higher index. */
  LONGER_LOG(20, 10, LastChange.WRITE, 0),
  /** {@code --restore-from} has made it. */
  RESTORED(10, 5, LastChange.RESTORE, 7),
  RESTORED_BY_OTHER_FLAGS(10, 5, LastChange.RESTORE, 8),
  /** {@code snapshot restore} has made it. */
  RESTORED_BY_COMMAND(10, 5, LastChange.RESTORE, 0),
  /** It was {@link #RESTORED}, and a client has written since. */
  RESTORED_AND_WRITTEN(20, 9, LastChange.WRITE, 7),
  /** It has the writes of {@link #OLD}, and none since its forced start. */
  FORCED(10, 5, LastChange.FORCED_START, 0),
  /** Its member has reported nothing about it. */
  UNREPORTED(0, 0, LastChange.WRITE, 0);

  private final long wallMillis;
  private final long index;
  private final LastChange lastChange;
  private final long restoreFlags;

  Directory(long wallMillis, long index, LastChange lastChange, long restoreFlags) {
    this.wallMillis = wallMillis;
    this.index = index;
    this.lastChange = lastChange;
    this.restoreFlags = restoreFlags;
  }

  public Holdings holdings() {
    return new Holdings(new NewestWrite(wallMillis, index), lastChange, restoreFlags);
  }

  public Optional<Holdings> reported() {
    return this == UNREPORTED ? Optional.empty() : Optional.of(holdings());
  }

  /** Returns the evidence of a member that has had no leader since it started on this directory. */
  public Evidence justStarted() {
    return new Evidence(holdings(), false, false, Optional.empty());
  }
}
