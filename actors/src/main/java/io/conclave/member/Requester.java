package io.conclave.member;

import java.util.function.BooleanSupplier;

/**
 * The client behind a request that waits. The member's thread asks both questions.
 *
 * @param hasGone see {@link io.conclave.keyspace.Proposer#isAbandoned}
 * @param repeatsElsewhere see {@link io.conclave.keyspace.Proposer#repeatsElsewhere}
 */
public record Requester(BooleanSupplier hasGone, BooleanSupplier repeatsElsewhere) {
  /** A requester that waits for its result whatever happens. */
  public static final Requester PATIENT = of(() -> false);

  /** Describes a client that may give up, but takes no request back. */
  public static Requester of(BooleanSupplier hasGone) {
    return new Requester(hasGone, () -> false);
  }
}
