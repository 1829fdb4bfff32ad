package io.conclave.member.agreement;

import io.conclave.keyspace.state.KeySpace;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Does the slow work of an {@link AgreementCheck}, and publishes its results. Every call returns at
 * once. Callbacks run later, on the thread of the member's loop.
 */
public interface AgreementPort {
  CheckSchedule schedule();

  /** Returns the result to start with. An alarm outlasts a restart. */
  Agreement initial();

  /** Computes the {@link StateHash}; the result is empty if that failed. */
  void hash(KeySpace tree, Consumer<OptionalLong> done);

  /** Whether the state that the member starts with is an unconfirmed copy of another member's. */
  boolean isCopy();

  /**
   * Makes the next result of {@link #isCopy} durable. {@code done} learns whether that succeeded.
   */
  void recordCopy(boolean isCopy, Consumer<Boolean> done);

  /** Returns how many election timeouts a snapshot waits for the leader's alarms. */
  default int alarmsWaitTimeouts() {
    return 2;
  }

  /** Keeps the member's files for inspection. {@code done} learns whether that succeeded. */
  void keepFiles(Consumer<Boolean> done);

  void publish(Agreement result);

  /** Reports that a snapshot has replaced a state that was wrong or disputed. */
  default void replaced() {}
}
