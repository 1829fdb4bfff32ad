package io.conclave.api;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;

/**
 * Counts the store reads of this member, for the statistics (spec v2-cluster §8). Every request to
 * keys, members and auth looks up whether authentication is enabled. As in etcd, that lookup counts
 * as a failed read until authentication has been set up.
 */
public final class ReadCounters {
  private final BooleanSupplier authBegun;
  private final LongAdder success = new LongAdder();
  private final LongAdder fail = new LongAdder();

  /**
   * @param authBegun whether users or roles have ever been changed
   */
  public ReadCounters(BooleanSupplier authBegun) {
    this.authBegun = authBegun;
  }

  /** Counts one lookup of whether authentication is enabled. */
  public void lookUpAuth() {
    (authBegun.getAsBoolean() ? success : fail).increment();
  }

  public void success() {
    success.increment();
  }

  public void fail() {
    fail.increment();
  }

  public long successes() {
    return success.sum();
  }

  public long fails() {
    return fail.sum();
  }
}
