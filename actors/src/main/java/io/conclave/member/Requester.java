package io.conclave.member;

import java.util.function.BooleanSupplier;

/**
 * The client behind a request that waits. The member's thread asks these questions.
 *
 * @param hasGone see {@link io.conclave.keyspace.Proposer#isAbandoned}
 * @param repeatsElsewhere see {@link io.conclave.keyspace.Proposer#repeatsElsewhere}
 * @param movesAfterError see {@link Request.Reader#movesAfterError}
 */
public record Requester(
    BooleanSupplier hasGone, BooleanSupplier repeatsElsewhere, boolean movesAfterError) {
  /** A requester that waits for its result whatever happens. */
  public static final Requester PATIENT = of(() -> false);

  /** A reader that tries another member after an error, but not after its own timeout. */
  public static final Requester MOVING_READER = new Requester(() -> false, () -> false, true);

  /** Describes a client that may give up, but takes no request back. */
  public static Requester of(BooleanSupplier hasGone) {
    return new Requester(hasGone, () -> false, false);
  }
}
