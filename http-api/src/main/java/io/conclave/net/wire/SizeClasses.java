package io.conclave.net.wire;

/**
 * The rule by which small and large reservations share a {@link TransferBudget}. Each class may
 * fill the budget. Together they may exceed it by {@code shareBytes}, so no large reservation
 * blocks a small one. The small ones that pass a large waiter get only what it will not need, so it
 * does not starve.
 *
 * @param shareBytes a reservation is small if it is less than half of this. With 0, none is
 */
record SizeClasses(long bytesMax, long shareBytes) {
  /**
   * The bytes that reservations hold.
   *
   * @param passed the part of {@code small} whose reservations began while a large one waited
   */
  record Held(long small, long passed, long large) {
    static final Held NOTHING = new Held(0, 0, 0);

    long total() {
      return small + large;
    }

    Held plus(Held other) {
      return new Held(small + other.small, passed + other.passed, large + other.large);
    }

    Held minus(Held other) {
      return new Held(small - other.small, passed - other.passed, large - other.large);
    }
  }

  boolean isSmall(long bytes) {
    return bytes < shareBytes / 2;
  }

  /** Returns what one reservation holds. */
  Held of(long bytes, boolean hasPassed) {
    return isSmall(bytes) ? new Held(bytes, hasPassed ? bytes : 0, 0) : new Held(0, 0, bytes);
  }

  /**
   * Returns the bytes that others must release before a reservation fits, which it does if the
   * result is not positive.
   *
   * @param awaited the size of the large reservation whose turn is next, or 0
   */
  long lacking(Held byOthers, Held wanted, long awaited) {
    Held all = byOthers.plus(wanted);
    long bothMax = bytesMax + shareBytes;
    long inClass = (wanted.large > 0 ? all.large : all.small) - bytesMax;
    long lacking = Math.max(inClass, all.total() - bothMax);
    return wanted.passed > 0 ? Math.max(lacking, all.passed + awaited - bothMax) : lacking;
  }
}
