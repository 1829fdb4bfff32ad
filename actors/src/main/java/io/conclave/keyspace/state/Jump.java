package io.conclave.keyspace.state;

/**
 * How a cluster that may lack writes leaves behind the revisions that clients have seen of them.
 * Revisions and store indexes are one counter. ADR 21 has the reasons.
 */
public sealed interface Jump {
  Jump NONE = new None();
  Jump TO_CLOCK = new ToClock();

  /** No cluster issues more store indexes in a second. */
  long INDEXES_PER_SECOND_MAX = 200_000;

  /** The clock passes this many indexes in a day. */
  long DAY_DISTANCE = 86_400 * INDEXES_PER_SECOND_MAX;

  /**
   * The jump where no clock can be used, as in a file for etcd: about three hours of 10,000 writes
   * a second.
   */
  long FIXED_DISTANCE = 100_000_000;

  /**
   * The start of 2025, at which the clock's index is 0. A later release must never move it forward.
   */
  long EPOCH_MILLIS = 1_735_689_600_000L;

  /** The cluster continues where its data ends. */
  record None() implements Jump {}

  /** The cluster continues at {@link #targetAfter}, by the clock of the member that leads it. */
  record ToClock() implements Jump {}

  /** The cluster skips as many revisions as the operator has chosen. */
  record By(long distance) implements Jump {}

  /**
   * Returns the index that a cluster would have by now, had it written at the highest rate since
   * {@link #EPOCH_MILLIS}. No cluster has reached it, not even one that has jumped before.
   */
  static long indexAt(long wallMillis) {
    return (wallMillis - EPOCH_MILLIS) * (INDEXES_PER_SECOND_MAX / 1000);
  }

  /**
   * Returns the end of a jump, which is normally {@link #indexAt} the present time.
   *
   * <p>Data can still be beyond it, after a wrong clock or a chosen distance. If the clock will
   * soon have passed the data, the jump is short, so that the rule holds again then. Otherwise the
   * clock's index is the distance, so that a later jump from the same data still ends higher.
   *
   * @param passed the highest index that is known to be in use
   */
  static long targetAfter(long passed, long wallMillis) {
    long ofClock = indexAt(wallMillis);
    if (ofClock > passed + 1) {
      return ofClock;
    }
    boolean isFarAhead = passed - ofClock > DAY_DISTANCE;
    return passed + Math.max(isFarAhead ? ofClock : 0, FIXED_DISTANCE);
  }

  /**
   * Returns a Raft term above those of all earlier clusters, which had less than one election a
   * second. Clients such as Patroni refuse a term that has fallen. Founders need not agree on it.
   */
  static long termAt(long wallMillis) {
    return (wallMillis - EPOCH_MILLIS) / 1000;
  }

  /** Describes a jump. Founders derive their ids from the text, so that they must agree. */
  static String describe(Jump jump) {
    return switch (jump) {
      case ToClock clock -> "a jump by the clock";
      case By(long distance) -> "a jump by " + distance;
      case None none -> "no jump";
    };
  }
}
