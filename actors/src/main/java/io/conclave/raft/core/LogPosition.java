package io.conclave.raft.core;

import static io.conclave.base.Require.require;

/**
 * The term and index of a log entry. Positions are ordered by term, then by index, which is Raft's
 * definition of "more up to date" (§5.4.1).
 */
public record LogPosition(long term, long index) implements Comparable<LogPosition> {
  /** The position before the first entry. */
  public static final LogPosition ORIGIN = new LogPosition(0, 0);

  public LogPosition {
    require(term >= 0 && index >= 0, "negative position: term=%d index=%d", term, index);
  }

  @Override
  public int compareTo(LogPosition other) {
    int byTerm = Long.compare(term, other.term);
    return byTerm != 0 ? byTerm : Long.compare(index, other.index);
  }

  @Override
  public String toString() {
    return term + "/" + index;
  }
}
