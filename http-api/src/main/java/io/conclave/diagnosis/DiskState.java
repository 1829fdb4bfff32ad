package io.conclave.diagnosis;

import io.conclave.cluster.MemberStatus;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.raft.core.Stall;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** The condition of a member's disk. If several apply, the first one counts. */
public enum DiskState {
  HUNG,
  SLOW,
  FULL,
  HEALTHY,
  /** The member is down, or has no current status. */
  UNKNOWN;

  public static DiskState of(MemberReport member) {
    return member.current().map(DiskState::of).orElse(UNKNOWN);
  }

  public static DiskState of(MemberStatus status) {
    if (Stream.of(Stall.values()).anyMatch(one -> status.get(Figure.ofStall(one)).isPresent())) {
      return HUNG;
    }
    if (slowSyncMicros(status).isPresent()) {
      return SLOW;
    }
    return status.isDiskFull() ? FULL : HEALTHY;
  }

  /** Returns the average duration of a sync; empty if the disk is fast enough. */
  static OptionalLong slowSyncMicros(MemberStatus status) {
    long micros = status.get(Figure.SLOW_SYNC_MICROS).orElse(0);
    return micros > 0 ? OptionalLong.of(micros) : OptionalLong.empty();
  }

  public boolean isSlowOrHung() {
    return this == SLOW || this == HUNG;
  }

  public boolean isFaulty() {
    return isSlowOrHung() || this == FULL;
  }

  /** Returns the state as it is displayed, and as it is written in JSON. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
