package io.conclave.member.agreement;

import io.conclave.keyspace.state.KeySpace;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Does the slow work of an {@link AgreementCheck}, and publishes its results. Every call returns at
 * once. Callbacks run later, on the thread of the member's loop.
 */
public interface AgreementPort {
  /** The port of a member that takes no part in checks. */
  AgreementPort NONE =
      new AgreementPort() {
        @Override
        public CheckSchedule schedule() {
          return CheckSchedule.NEVER;
        }

        @Override
        public Agreement initial() {
          return Agreement.UNCHECKED;
        }

        @Override
        public void hash(KeySpace tree, Consumer<OptionalLong> done) {}

        @Override
        public void keepFiles(Runnable done) {}

        @Override
        public void publish(Agreement result) {}
      };

  CheckSchedule schedule();

  /** Returns the result to start with. A member that differed still does so after a restart. */
  Agreement initial();

  /** Computes the {@link StateHash}; the result is empty if that failed. */
  void hash(KeySpace tree, Consumer<OptionalLong> done);

  /** Keeps the member's files for inspection. {@code done} also runs if that failed. */
  void keepFiles(Runnable done);

  void publish(Agreement result);
}
